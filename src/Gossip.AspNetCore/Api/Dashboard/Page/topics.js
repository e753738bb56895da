// One row a topic: is it the same everywhere, and if not, who lacks how much? A row opens into a
// chart per peer and what else is known.
import { expanded, filter, go, switches } from './address.js';
import { buttons, remediesOf } from './commands.js';
import { conditionOf, levelOf } from './conditions.js';
import { $, el, keyed, say, set } from './dom.js';
import { lagline, redraw } from './lagline.js';
import { laneText } from './lanes.js';
import { toBrowse } from './links.js';
import { mark, remark } from './mark.js';
import { bytes, capital, compact, count, plural, span } from './words.js';

const FIRST = 12;
const MOST = 200;

export class Topics {
  open = switches('open');

  constructor(root) {
    this.root = root;
    this.wanted = filter($('input', root), 'topics');
    $('.more', root).addEventListener('click', () => expanded.flip('topics'));
  }

  /** The topic that was opened last; its lanes are shown. */
  get latest() {
    return this.open.last();
  }

  draw(model) {
    this.model = model;
    const all = expanded.has('topics');
    const wanted = this.wanted().trim().toLowerCase();
    const topics = model.listedTopics;
    const rows = topics
      .filter(({ name }) => `${name} ${model.topicName(name)}`.toLowerCase().includes(wanted))
      .map((topic) => ({ topic, late: model.late(topic) }))
      .sort((a, b) => !conditionOf(a.topic) - !conditionOf(b.topic)
        || size(b.late) - size(a.late));
    keyed($('.rows', this.root), rows.slice(0, all ? MOST : FIRST),
      ({ topic }) => topic.name, (row) => this.#row(row), (li, row) => this.#update(li, row));
    const more = $('.more', this.root);
    more.hidden = rows.length <= FIRST;
    say(more, all ? 'Show fewer'
      : `Show ${Math.min(MOST, rows.length)} of ${count(rows.length)}`);
    $('.nothing', this.root).hidden = topics.length > 0;
    $('.no-match', this.root).hidden = !topics.length || rows.length > 0;
    $('input', this.root).hidden = topics.length < 6 && !wanted;
    const hidden = model.topics.filter((topic) => topic.hidden).length;
    const toggle = $('.internal', this.root);
    toggle.hidden = !hidden;
    say(toggle, `${model.showsHidden ? 'Hide' : 'Show'} ${plural(hidden, 'internal topic')}`);
    const differ = topics.filter((topic) => model.late(topic).length).length;
    say($('.summary', this.root), differ
      ? `${count(differ)} of ${plural(topics.length, 'topic')} not in sync yet`
      : '');
  }

  #row({ topic: { name } }) {
    const toggle = () => this.open.flip(name);
    return el('li', {},
      el('button', { class: 'topic', 'aria-expanded': 'false', onclick: toggle },
        el('span', { class: 'name', title: name }),
        lagline(),
        el('span', { class: 'same' }, mark('well'), el('span')),
        el('span', { class: 'number entries' }),
        el('span', { class: 'number age' })),
      el('div', { class: 'opened', hidden: true },
        el('div', { class: 'multiples' }), el('ul'), el('ul', { class: 'actors' }),
        el('button', { onclick: () => go(toBrowse(name)) }, 'Browse messages')));
  }

  #update(li, { topic, late }) {
    const [button, opened] = li.children;
    const [name, chart, same, entries, age] = button.children;
    const condition = conditionOf(topic);
    say(name, this.model.topicName(topic.name));
    const worst = late.length && this.model.found.find((f) => f.about?.includes(late[0][0]));
    const state = late.length ? worst?.level ?? 'recovering' : 'well';
    redraw(chart, [...this.model.lagsOf(topic).values()]);
    set(li, { class: { well: null, recovering: 'late', needs: 'late stuck' }[state] });
    remark(same.firstChild, condition?.level ?? (topic.peers ? state : 'away'));
    say(same.lastChild, condition ? condition.word
      : !topic.peers ? 'no peer online'
      : !late.length && topic.compared < topic.peers ? 'comparing'
      : !late.length ? `${topic.peers + 1} nodes in sync`
      : `${this.model.name(late[0][0])} −${compact(late[0][1])}${
        late.length > 1 ? `, ${late.length - 1} more` : ''}`);
    say(entries, compact(topic.entries));
    say(age, topic.newest ? span(this.model.now - topic.newest) : '–');
    const isOpen = this.open.has(topic.name);
    set(button, { 'aria-expanded': String(isOpen) });
    opened.hidden = !isOpen;
    if (isOpen) this.#open(opened, topic, new Map(late));
  }

  /** The same chart once per peer, on the same scale, the furthest behind first. */
  #open(box, topic, behind) {
    const [charts, facts, actors] = box.children;
    const order = (did) => behind.get(did) ?? 0;
    const lanes = this.model.lanes?.topic === topic.name ? this.model.lanes.of : new Map();
    const peers = new Set([...behind.keys(), ...lanes.keys()]);
    keyed(charts, [...peers].sort((a, b) => order(b) - order(a)),
      (did) => did,
      () => el('div', {}, el('span'), el('b', { class: 'number' }), lagline(), el('small')),
      (cell, did) => {
        const [name, number, chart, lane] = cell.children;
        const row = this.model.lagsOf(topic).get(did);
        say(name, this.model.name(did));
        say(number, behind.has(did) ? `−${compact(behind.get(did))}` : '');
        set(cell, { class: behind.has(did) ? 'late' : null });
        redraw(chart, row ? [row] : []);
        say(lane, lanes.size ? laneText(lanes.get(did)) : '');
      });
    keyed(facts, this.model.database ? [] : factsOf(topic, this.model),
      (fact) => fact, (fact) => el('li', {}, fact));
    keyed(actors, this.model.all('actors/').filter((actor) => actor.topic === topic.name),
      (actor) => actor.name,
      () => el('li', {}, mark('well'), el('span'), el('span', { class: 'commands' })),
      (li, actor) => {
        const parked = actor.state === 'parked';
        remark(li.firstChild, levelOf(actor));
        const kind = capital(this.model.kindOf(actor));
        say(li.children[1], `${kind} ${actor.name}: ${actor.state}${parked
          ? `: ${actor.lastError}` : actor.lag ? `, lag ${compact(actor.lag)}` : ''}`);
        buttons(li.lastChild, parked ? remediesOf(actor) : [], actor, this.model);
      });
  }
}

const factsOf = (topic, model) => [
  topic.conditionReason && model.readable(topic.conditionReason),
  topic.peers || conditionOf(topic) ? '' : `No connected peer replicates it. On ${
    topic.name.includes('@') ? 'invited' : 'other'} nodes, run: ${topic.joinCommand}`,
  model.topicName(topic.name) === topic.name ? '' : `Its full name is ${topic.name}`,
  `${plural(topic.logs, 'log')}, ${bytes(topic.bytes)}, root ${topic.root.slice(0, 12)}…`,
  topic.scope === 'global' ? '' : `Replicated only within this node's ${topic.scope}`,
  topic.inMemory && 'Its messages are only in memory, and are never written to disk',
  ...(topic.limits ? limitsOf(topic.limits, model) : []),
  topic.lost ? `${plural(topic.lost, 'log')} with entries that no connected peer can serve` : '',
  ...topic.closures.map(({ log, kind, slot }) =>
    `Closed log of ${model.name(log.split('/')[0])}, from entry ${slot}: ${ends[kind]}`),
].filter(Boolean);

const limitsOf = (limits, model) => [
  limits.keepSeconds ? `Keeps entries for ${span(limits.keepSeconds * 1000)} (${limits.keepReason})`
    : limits.keepReason !== 'default' && `No age limit (${limits.keepReason})`,
  limits.bytesMax ? `Keeps at most ${bytes(limits.bytesMax)} (${limits.bytesMaxReason})`
    : limits.bytesMaxReason !== 'default' && `No size limit (${limits.bytesMaxReason})`,
  limits.shorterPeers.length && `Copies on these peers do not count, because they keep less: ${
    limits.shorterPeers.map((did) => model.name(did)).join(', ')}`,
  limits.peersWithoutDisk?.length
    && `Copies on these peers do not count, because they have no lasting disk: ${
      limits.peersWithoutDisk.map((did) => model.name(did)).join(', ')}`,
];

const ends = {
  end: 'its author ended it',
  fork: 'it has two histories, possibly because a data directory was copied',
  rotation: 'its author has a new node key',
};

/** Order by the power of ten only: rows that swap places every second cannot be read. */
const size = ([worst]) => (worst ? 1 + Math.floor(Math.log10(worst[1])) : 0);
