// Two minutes of lag as a line. Flat is good. The scale is the same everywhere, and logarithmic:
// 3 entries and 900 are both seen, and two charts can be compared.
import { set, svg } from './dom.js';

const HEIGHT = 26;
const TOP = Math.log10(1001);

export const lagline = () => svg('svg', {
  class: 'lagline',
  viewBox: `0 0 119 ${HEIGHT}`,
  preserveAspectRatio: 'none',
  'aria-hidden': 'true',
}, ...['level', 'fill', 'others', 'worst'].map((name) => svg('path', { class: name })));

/** Rows that are not given were flat, and are the line at the bottom. */
export function redraw(chart, rows) {
  const [level, fill, others, worst] = chart.children;
  const [first, ...rest] = rows.toSorted((a, b) => b.at(-1) - a.at(-1));
  set(level, { d: `M0 ${HEIGHT - 1}H119` });
  set(others, { d: rest.map(line).join('') || null });
  set(worst, { d: first ? line(first) : null });
  set(fill, { d: first ? `${line(first)}V${HEIGHT - 1}H0Z` : null });
}

function line(row) {
  let path = '';
  let last = null;
  row.forEach((behind, i) => {
    const high = Math.min(TOP, Math.log10(1 + behind)) / TOP;
    const y = (HEIGHT - 1 - high * (HEIGHT - 4)).toFixed(1);
    if (y === last && row[i + 1] === behind) return;
    path += `${path ? 'L' : 'M'}${i} ${y}`;
    last = y;
  });
  return path;
}
