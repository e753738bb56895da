// Every node: how it stands, what it lacks, and what is held against it. The worst first.
import { expanded, go } from './address.js';
import { $, el, keyed, say, set } from './dom.js';
import { mark, remark, words } from './mark.js';
import { idOf, stateOf } from './picture.js';
import { compact, count, dateTime, span } from './words.js';

const FIRST = 10;
const ORDER = ['needs', 'away', 'recovering', 'well'];

/** The API's value for a partial repair is not a word to show. */
const outcomeOf = ({ outcome }) => (outcome === 'mended in part' ? 'partly repaired' : outcome);

export class Nodes {
  constructor(root) {
    this.root = root;
    $('.more', root).addEventListener('click', () => expanded.flip('nodes'));
  }

  draw(model) {
    this.model = model;
    const all = expanded.has('nodes');
    const rows = model.peers
      .map((peer) => ({ peer, state: stateOf(peer, model) }))
      .sort((a, b) => ORDER.indexOf(a.state) - ORDER.indexOf(b.state)
        || b.peer.reputation.score - a.peer.reputation.score);
    keyed($('tbody', this.root), rows.slice(0, all ? rows.length : FIRST),
      ({ peer }) => idOf(peer), (row) => this.#row(row), (tr, row) => this.#update(tr, row));
    const more = $('.more', this.root);
    more.hidden = rows.length <= FIRST;
    say(more, all ? 'Show fewer' : `Show all ${count(rows.length)}`);
    say($('.summary', this.root), model.sites.length
      ? `${rows.length ? '' : 'none '}other than sites`
      : rows.length ? '' : 'no other node is known');
    $('table', this.root).hidden = !rows.length;
  }

  #row({ peer }) {
    const pick = () => go({ at: 'network', node: idOf(peer) });
    return el('tr', {},
      el('th', { scope: 'row' }, mark('well'), el('button', { class: 'quiet', onclick: pick })),
      el('td'), el('td', { class: 'number' }), el('td', { class: 'wide' }),
      el('td', { class: 'number wide' }), el('td', { class: 'wide against' }));
  }

  #update(row, { peer, state }) {
    const { model } = this;
    const [name, how, lacks, compared, score, against] = row.children;
    const { standing, reasons, blocked } = peer.reputation;
    const round = model.values.get(`rounds/${peer.did}`);
    remark(name.firstChild, state);
    say(name.lastChild, model.name(idOf(peer)));
    say(how, standing !== 'good' ? standing
      : state !== 'away' ? `${words[state]}${peer.viaDatabase ? ', through the database' : ''}`
      : peer.lastSeen ? `${model.absenceOf(peer)} for ${span(model.now - peer.lastSeen)}`
      : 'no connection on record');
    const wasHere = state === 'away' && peer.lastSeen > 0;
    set(how, { title: wasHere && `Last connected at ${dateTime(peer.lastSeen)}` });
    say(lacks, state === 'away' ? '?' : compact(model.lateBy.get(peer.did) ?? 0));
    say(compared, round ? `${span(model.now - round.time)} ago: ${
      round.equal ? 'in sync' : outcomeOf(round)}` : '–');
    say(score, peer.reputation.score);
    say(against, blocked ?? reasons[0]?.evidence ?? 'none');
    set(against, { class: `wide against${blocked || reasons.length ? ' some' : ''}` });
  }
}
