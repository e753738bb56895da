// What will be published later: recurring messages, and the rows of outboxes.
import { $, el, keyed, say, set } from './dom.js';
import { count, dateTime, span } from './words.js';

export const recurring = (root, model) => table(root, model.all('recurring/'),
  ({ topic, id }) => `${topic} ${id}`,
  ({ name, topic, cron, timeZone, lastAt, nextAt, overdue, declaredHere }) => [
    name,
    model.topicName(topic),
    `${cron} (${timeZone})`,
    lastAt ? dateTime(lastAt) : 'never',
    [
      dateTime(nextAt), overdue && 'overdue',
      !declaredHere && !model.database && 'not declared by this node',
    ].filter(Boolean).join(', '),
  ]);

export const outboxes = (root, model) => table(root, model.all('outboxes/'),
  ({ context }) => context,
  ({ context, figures }) => [
    context,
    count(figures.backlog),
    figures.backlog ? span(1000 * figures['age.seconds']) : '–',
    count(figures.delayed),
    count(figures.failing),
    count(figures.published),
  ]);

/** Each cell gets the classes of its heading. A section without rows is hidden. */
export function table(root, items, keyOf, cellsOf) {
  const headings = [...root.querySelectorAll('thead th')];
  const sorted = items.toSorted((a, b) => keyOf(a).localeCompare(keyOf(b)));
  set(root, { hidden: items.length === 0 });
  keyed($('tbody', root), sorted, keyOf,
    () => el('tr', {}, ...headings.map(({ className }) => el('td', { class: className }))),
    (row, item) => cellsOf(item).forEach((text, i) => say(row.children[i], text)));
}
