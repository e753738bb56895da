// Subscriptions, consumer groups and topic actors with their lag, those in trouble first.
import { $, el, keyed, say } from './dom.js';
import { mark, remark } from './mark.js';
import { compact, count, list, plural } from './words.js';

const FIRST = 10;
const MOST = 200;

const ofSubscription = ({ topic, name, lag, reader, blockedAt }) => ({
  kind: 'subscription', topic, name, lag,
  level: blockedAt ? 'needs' : reader ? 'well' : 'away',
  state: blockedAt ? `waits at the unreadable message ${blockedAt}`
    : reader ? 'being read' : 'no reader',
});

function ofGroup(group, model) {
  const { topic, name, lag, workers, problems, deadLetters, lostEntries, duplicates } = group;
  const names = workers.map(({ name, node }) => (name === node ? model.name(node) : name));
  return {
    kind: 'group', topic, name, lag,
    level: problems.length || deadLetters ? 'needs' : workers.length ? 'well' : 'away',
    state: [
      workers.length ? `${plural(workers.length, 'worker')}: ${list(names)}` : 'no workers',
      deadLetters && plural(deadLetters, 'dead letter'),
      lostEntries && plural(lostEntries, 'lost entry', 'lost entries'),
      duplicates && plural(duplicates, 'duplicate'),
    ].filter(Boolean).join('; '),
    note: problems.join(' '),
  };
}

const ofActor = (actor) => ({
  kind: 'topic actor', topic: actor.topic, name: actor.name, lag: actor.lag,
  level: { parked: 'needs', restarting: 'recovering' }[actor.state] ?? 'well',
  state: actor.parkedAt ? `parked at position ${actor.parkedAt}` : actor.state,
  note: actor.state === 'parked' ? actor.lastError : '',
});

/** By the power of ten, from 10 on: rows that swap places every second cannot be read. */
const size = ({ lag }) => Math.floor(Math.log10(Math.max(1, lag)));

export class Consumers {
  constructor(root) {
    this.root = root;
    $('.more', root).addEventListener('click', () => {
      this.all = !this.all;
      this.draw(this.model);
    });
  }

  draw(model) {
    this.model = model;
    const rows = [
      ...model.all('subscriptions/').map(ofSubscription),
      ...model.all('groups/').map((group) => ofGroup(group, model)),
      ...model.all('actors/').map(ofActor),
    ].sort((a, b) => (b.level === 'needs') - (a.level === 'needs') || size(b) - size(a)
      || a.topic.localeCompare(b.topic) || a.name.localeCompare(b.name));
    $('table', this.root).hidden = !rows.length;
    $('.nothing', this.root).hidden = rows.length > 0;
    const more = $('.more', this.root);
    more.hidden = rows.length <= FIRST;
    say(more, this.all ? 'Show fewer'
      : `Show ${Math.min(MOST, rows.length)} of ${count(rows.length)}`);
    say($('.summary', this.root), this.all && rows.length > MOST
      ? `${MOST} of ${count(rows.length)}` : '');
    keyed($('tbody', this.root), rows.slice(0, this.all ? MOST : FIRST),
      ({ kind, topic, name }) => JSON.stringify([kind, topic, name]), make, update);
  }
}

const make = ({ kind, topic, name }) => el('tr', {},
  el('th', { scope: 'row' }, mark('well'), el('span', {}, name)),
  el('td', { class: 'kind' }, kind), el('td', { class: 'of' }, topic),
  el('td', { class: 'state' }, el('span'), el('small')), el('td', { class: 'number' }));

function update(tr, { level, state, note, lag }) {
  const [name, , , how, number] = tr.children;
  remark(name.firstChild, level);
  say(how.firstChild, state);
  say(how.lastChild, note ?? '');
  say(number, compact(lag));
}
