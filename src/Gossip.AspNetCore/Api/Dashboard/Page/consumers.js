// Subscriptions, other readers, groups and topic actors with their lag, those in trouble first.
import { expanded, link } from './address.js';
import { levelOf } from './conditions.js';
import { $, el, keyed, say } from './dom.js';
import { between, sayWithLinks, toBrowse, toGroup, toLetters, withIds } from './links.js';
import { mark, remark } from './mark.js';
import { compact, count, list, plural, span } from './words.js';

const FIRST = 10;
const MOST = 200;

/** Adds the figures of a consumer's lag to its row. They are missing while the store fails. */
const withLag = (toRow) => (consumer) => ({
  ...toRow(consumer),
  lag: consumer.lagMessages, seconds: consumer.lagSeconds, isEstimate: consumer.lagIsEstimate,
});

const ofReader = ({ id, kind, topic, name, fault }) => ({
  id, kind, topic, name,
  level: fault ? 'needs' : 'well',
  state: fault ? 'stuck' : 'reading',
  note: fault,
});

const ofSubscription = ({ topic, name, reader, blockedAt }) => ({
  kind: 'subscription', topic, name,
  level: blockedAt ? 'needs' : reader ? 'well' : 'away',
  state: blockedAt ? `waits at the unreadable message ${blockedAt}`
    : reader ? 'being read' : 'no reader',
});

function ofGroup(group, model) {
  const { topic, name, workers, workersUnknown, paused, problems, failingMessages } = group;
  const { deadLetters, lostEntries, duplicates } = group;
  const names = workers.map((worker) =>
    model.workerName(worker) + (worker.state === 'paused' && !paused ? ' (paused)' : ''));
  return {
    kind: 'group', topic, name,
    level: problems.length || deadLetters ? 'needs' : failingMessages || paused ? 'recovering'
      : workers.length ? 'well' : 'away',
    state: between('; ', [
      paused && 'paused',
      workers.length ? `${plural(workers.length, 'worker')}: ${list(names)}`
        : workersUnknown ? 'workers unknown' : 'no workers',
      failingMessages && [toGroup(group), plural(failingMessages, 'failing message')],
      deadLetters && [toLetters(group), plural(deadLetters, 'dead letter')],
      lostEntries && plural(lostEntries, 'lost entry', 'lost entries'),
      duplicates && plural(duplicates, 'duplicate'),
    ]),
    note: problems.join(' '),
  };
}

const ofActor = (actor, model) => ({
  kind: model.kindOf(actor), topic: actor.topic, name: actor.name,
  level: levelOf(actor),
  state: actor.parkedAt ? `parked at position ${actor.parkedAt}` : actor.state,
  note: actor.state === 'parked' ? actor.lastError : '',
});

/** By the power of ten, from 10 on: rows that swap places every second cannot be read. */
const size = ({ lag = 0 }) => Math.floor(Math.log10(Math.max(1, lag)));

export class Consumers {
  constructor(root) {
    this.root = root;
    $('.more', root).addEventListener('click', () => expanded.flip('consumers'));
  }

  draw(model) {
    const all = expanded.has('consumers');
    const rows = [
      ...model.all('subscriptions/').map(withLag(ofSubscription)),
      ...model.all('readers/').map(withLag(ofReader)),
      ...model.all('groups/').map(withLag((group) => ofGroup(group, model))),
      ...model.all('actors/').map(withLag((actor) => ofActor(actor, model))),
    ].filter(({ topic, level }) => level === 'needs' || model.isListed(topic))
      .filter(({ kind }) => kind === 'group' || !model.database);
    rows.sort((a, b) => (b.level === 'needs') - (a.level === 'needs') || size(b) - size(a)
      || a.topic.localeCompare(b.topic) || a.name.localeCompare(b.name));
    $('table', this.root).hidden = !rows.length;
    $('.nothing', this.root).hidden = rows.length > 0;
    const more = $('.more', this.root);
    more.hidden = rows.length <= FIRST;
    say(more, all ? 'Show fewer'
      : `Show ${Math.min(MOST, rows.length)} of ${count(rows.length)}`);
    say($('.summary', this.root), all && rows.length > MOST
      ? `${MOST} of ${count(rows.length)}` : '');
    keyed($('tbody', this.root), rows.slice(0, all ? MOST : FIRST),
      ({ kind, topic, name, id }) => JSON.stringify([kind, topic, name, id]), make,
      (tr, row) => update(tr, row, model));
  }
}

const make = ({ kind, topic, name }) => el('tr', {},
  el('th', { scope: 'row' }, mark('well'),
    kind === 'group' ? link(toGroup({ topic, name }), name) : el('span', {}, name)),
  el('td', { class: 'kind' }, kind), el('td', { class: 'of', title: topic }),
  el('td', { class: 'state' }, el('span'), el('small')),
  el('td', { class: 'number' }, el('span'), el('small')));

function update(tr, { topic, level, state, note, lag, seconds, isEstimate }, model) {
  const [name, , of, how, number] = tr.children;
  sayWithLinks(of, [[toBrowse(topic), model.topicName(topic)]]);
  remark(name.firstChild, level);
  sayWithLinks(how.firstChild, Array.isArray(state) ? state : [state]);
  sayWithLinks(how.lastChild, withIds(model.readable(note ?? '')));
  say(number.firstChild, lag === undefined ? 'unknown' : `${isEstimate ? '~' : ''}${compact(lag)}`);
  say(number.lastChild, lag ? ` oldest ${span(seconds * 1000)}` : '');
}
