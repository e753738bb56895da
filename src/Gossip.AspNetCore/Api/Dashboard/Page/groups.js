// Consumer groups, with the figures of "gossip group list". Hidden while there are none.
import { $, el, keyed, say } from './dom.js';
import { compact, count, list } from './words.js';

const SHOWN = 50;

export function groups(root, model) {
  const rows = model.all('groups/')
    .sort((a, b) => a.topic.localeCompare(b.topic) || a.name.localeCompare(b.name));
  root.hidden = !rows.length;
  say($('.summary', root), rows.length > SHOWN
    ? `${SHOWN} of ${count(rows.length)}; gossip group list shows all` : '');
  keyed($('tbody', root), rows.slice(0, SHOWN), (group) => `${group.topic}/${group.name}`,
    (group) => el('tr', {},
      el('th', { scope: 'row' }, group.name), el('td', {}, group.topic),
      el('td', {}, el('span'), el('small')), el('td', { class: 'number' }),
      el('td', { class: 'number wide' }), el('td', { class: 'number wide' }),
      el('td', { class: 'number' })),
    (tr, group) => {
      const [, , workers, ...figures] = tr.children;
      const names = group.workers.map(({ name, node }) => (name === node ? model.name(node) : name));
      say(workers.firstChild, list(names) || 'none');
      say(workers.lastChild, group.problems.join(' '));
      [group.lag, group.duplicates, group.lostEntries, group.deadLetters]
        .forEach((figure, column) => say(figures[column], compact(figure)));
    });
}
