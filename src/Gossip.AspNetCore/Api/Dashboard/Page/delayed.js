// The delayed messages of a topic, with their due times.
import { Pager, address } from './address.js';
import { $, el, keyed, say } from './dom.js';
import { get } from './feed.js';
import { keyLink, topicPath } from './links.js';
import { Query } from './query.js';
import { dateTime, plural, relative } from './words.js';

const PAGE = 20;

const caveatOf = ({ database }) =>
  (database ? 'Delayed messages in an application’s outbox are not listed.' : '');

export class Delayed {
  constructor(root, redraw, change) {
    Object.assign(this, { root, query: new Query(redraw) });
    this.pager = new Pager(root, 'after', change);
  }

  /** The other tabs show the number too. It is undefined until the node has answered. */
  count(topic, model) {
    const after = address.tab === 'delayed' ? this.pager.start : '';
    const query = new URLSearchParams({ limit: PAGE, ...after && { 'after-id': after } });
    const path = `${topicPath(topic.name)}/delayed?${query}`;
    this.result = this.query.get(path, versionOf(topic, model), () => get(path));
    return this.result.answer?.total;
  }

  draw({ name }, model) {
    const { answer, failure } = this.result;
    const { messages = [], next, total } = answer ?? {};
    showTimers($('table', this.root), messages, model);
    this.pager.show(name, next);
    const amount = total === 0 ? 'No delayed message of this topic was found.'
      : `${plural(total, 'delayed message')}, in the order of their ids.`;
    say($('.status', this.root),
      failure?.message ?? (answer ? `${amount} ${caveatOf(model)}`.trim() : 'Loading…'));
  }
}

/**
 * The topic that holds the delayed messages has the id of their topic in its name. The stream has
 * no sign of a replaced row in an outbox, so the time stands for that.
 */
const versionOf = ({ id }, model) => [
  Math.floor(model.now / (address.tab === 'delayed' ? 5000 : 60_000)),
  ...model.topics.filter(({ name }) => name.endsWith(`/${id}`)).map(({ position }) => position),
  ...model.all('outboxes/').map(({ figures }) => figures.delayed),
].join();

/** Fills a table with delayed messages. Those that a search has found name their topics. */
export function showTimers(table, timers, model) {
  table.hidden = !timers.length;
  keyed($('tbody', table), timers, (timer) => JSON.stringify(timer),
    ({ topic, messageId, dueAt, type, partitionKey, inOutbox }) => el('tr', {},
      el('td', {}, el('time', {}, dateTime(dueAt)), el('small', { class: 'when' })),
      topic && el('td', {}, model.topicName(topic)),
      el('td', {}, type),
      el('td', {}, keyLink(partitionKey)),
      el('td', {}, keyLink(messageId), inOutbox ? el('small', {}, 'in an outbox') : null)),
    (tr, { dueAt }) => say($('.when', tr), relative(dueAt, model.now)));
}
