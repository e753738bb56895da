// What can be done about withdrawn messages. `target` has their topic and their author.
import { ask } from './dialogs.js';
import { el } from './dom.js';
import { get, post } from './feed.js';
import { plural } from './words.js';

const pathOf = ({ topic, author }, action = '') =>
  `topics/${encodeURIComponent(topic)}/withdrawn${action}?author=${encodeURIComponent(author)}`;

export async function republish(target) {
  const { messages } = await post(pathOf(target, '/republish'));
  return `Published ${plural(messages, 'message')} again.`;
}

/** Saves the same lines that gossip withdrawn export prints. */
export async function download(target) {
  const lines = [];
  for (let next = ''; next !== null;) {
    const page = await get(`${pathOf(target)}&next=${next}`);
    for (const message of page.messages) lines.push(`${JSON.stringify(message)}\n`);
    next = page.next ?? null;
  }
  const href = URL.createObjectURL(new Blob(lines, { type: 'application/x-ndjson' }));
  el('a', { href, download: 'withdrawn.jsonl' }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
  return `Exported ${plural(lines.length, 'message')}.`;
}

export async function discard(target, name, model) {
  if (!await ask({
    title: `Discard the withdrawn messages of ${model.name(target.author)}?`,
    effect: 'This node can then no longer export them or publish them again.',
    button: 'Discard',
  })) return '';
  const { messages } = await post(pathOf(target, '/discard'));
  return `Discarded ${plural(messages, 'message')}.`;
}
