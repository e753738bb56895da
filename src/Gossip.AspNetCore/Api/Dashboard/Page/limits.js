// How full is what can get full? The fullest first, and what was reached before the rest.
import { $, el, keyed, say, set } from './dom.js';
import { bytes, count, plural } from './words.js';

const SHOWN = 8;

export function limits(root, model) {
  const rows = model.all('limits/')
    .filter((row) => row.max > 0)
    .sort((a, b) => (b.rejected > 0) - (a.rejected > 0) || share(b) - share(a))
    .slice(0, SHOWN);
  keyed($('ul', root), rows, (row) => row.limit, (row) => el('li', {},
    el('span', {}, row.limit.replaceAll('-', ' ')),
    el('meter', { max: 1, high: 0.8, 'aria-label': row.limit }),
    el('span', { class: 'number' }),
    el('small')),
  (li, row) => {
    const [, meter, use, note] = li.children;
    const as = /bytes|credit|queue|received/.test(row.limit) ? bytes : count;
    meter.value = row.use / row.max;
    say(use, `${as(row.use)} of ${as(row.max)}`);
    say(note, row.rejected
      ? `reached ${plural(row.rejected, 'time')}; raise ${row.option}`
      : row.option);
    set(li, { class: row.rejected || share(row) > 8 ? 'high' : null });
  });
}

/** In tenths: rows that swap places every second cannot be read. */
const share = (row) => Math.floor((10 * row.use) / row.max);
