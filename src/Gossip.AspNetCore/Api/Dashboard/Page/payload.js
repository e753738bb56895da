// Formats the body of a message for reading.
import { say } from './dom.js';

const TOKENS = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s"{}[\],:]+/g;

/** Deeper levels are not indented further, so that the text grows only by a fixed factor. */
const DEPTH_MAX = 12;

/** Shows a text, or else binary data, and returns the name of its format. */
export function showBody(pre, text, base64) {
  const json = text ? formatJson(text) : null;
  say(pre, json ?? text ?? hexDump(base64, innerWidth < 720 ? 8 : 16));
  pre.className = base64 ? 'hex' : '';
  return json ? 'JSON' : base64 ? 'binary' : 'text';
}

/**
 * Indents an object or an array; returns null for any other text. It changes only white space:
 * parsing and writing the value again would round large numbers and drop repeated names.
 */
function formatJson(text) {
  try {
    if (!/^\s*[{[]/.test(text)) return null;
    JSON.parse(text);
  } catch {
    return null;
  }
  let depth = 0;
  const line = (step) => `\n${'  '.repeat(Math.min(DEPTH_MAX, (depth += step)))}`;
  return text.match(TOKENS).map((token) => {
    switch (token) {
      case '{': case '[': return token + line(1);
      case '}': case ']': return line(-1) + token;
      case ',': return token + line(0);
      case ':': return ': ';
      default: return token;
    }
  }).join('');
}

/** Lines of so many bytes: the offset, the bytes in hexadecimal, and the printable characters. */
function hexDump(base64, width) {
  const hex = (number, digits) => number.toString(16).padStart(digits, '0');
  return atob(base64).match(new RegExp(`[^]{1,${width}}`, 'g')).map((row, number) => [
    hex(number * width, 4),
    [...row].map((byte) => hex(byte.charCodeAt(0), 2)).join(' ').padEnd(3 * width - 1),
    row.replace(/[^ -~]/g, '.'),
  ].join('  ')).join('\n');
}
