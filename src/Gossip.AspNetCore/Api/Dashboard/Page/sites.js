// The sites of a hub. Those that may need attention come first, and a search finds any other.
import { expanded, filter, link } from './address.js';
import { $, el, keyed, say, set } from './dom.js';
import { toBrowse } from './links.js';
import { mark, remark } from './mark.js';
import { compact, count, dateTime, span } from './words.js';

const FIRST = 12;

/** In the order of the rows. Only a site that is overdue is a problem. */
const STATES = {
  overdue: { level: 'needs', label: 'offline too long' },
  offline: { level: 'away', label: 'offline' },
  connected: { level: 'well', label: 'connected' },
  new: { level: 'away', label: 'not yet connected' },
  removed: { level: 'away', label: 'removed' },
};
const ORDER = Object.keys(STATES);

const byName = new Intl.Collator('en', { numeric: true }).compare;

/** Compares by the power of ten, so that rows do not swap places every second. */
const waiting = ({ lag = 0, backlog = 0 }) => Math.floor(Math.log10(Math.max(1, lag, backlog)));

const byUrgency = (a, b) => (b.state === 'overdue') - (a.state === 'overdue')
  || waiting(b) - waiting(a)
  || ORDER.indexOf(a.state) - ORDER.indexOf(b.state)
  || a.lastConnected - b.lastConnected
  || byName(a.name, b.name);

export class Sites {
  constructor(root) {
    this.root = root;
    this.wanted = filter($('input', root), 'sites');
    $('.more', root).addEventListener('click', () => expanded.flip('sites'));
  }

  draw(model) {
    const all = expanded.has('sites');
    this.root.hidden = !model.sites.length;
    const wanted = this.wanted().trim().toLowerCase();
    const rows = model.sites.filter((site) => matches(site, wanted)).sort(byUrgency);
    keyed($('tbody', this.root), all ? rows : rows.slice(0, FIRST),
      (site) => site.topic, (site) => this.#row(site), (tr, site) => update(tr, site, model.now));
    const more = $('.more', this.root);
    more.hidden = rows.length <= FIRST;
    say(more, all ? 'Show fewer' : `Show all ${count(rows.length)}`);
    $('.nothing', this.root).hidden = rows.length > 0;
    say($('.summary', this.root), summary(model.sites));
  }

  #row({ name, topic }) {
    return el('tr', {},
      el('th', { scope: 'row' }, mark('away'), link(toBrowse(topic), name)),
      el('td', { class: 'state wide' }), el('td', { class: 'seen' }),
      el('td', { class: 'sent wide' }), el('td', { class: 'number wide' }),
      el('td', { class: 'number backlog' }));
  }
}

const matches = ({ name, state, nodes }, wanted) => name.toLowerCase().includes(wanted)
  || state === wanted || nodes.some((did) => did.toLowerCase() === wanted);

const summary = (sites) => ORDER
  .map((state) => [sites.filter((site) => site.state === state).length, STATES[state].label])
  .filter(([number]) => number > 0)
  .map(([number, label]) => `${count(number)} ${label}`)
  .join(', ');

function update(tr, site, now) {
  const [name, state, seen, sent, lag, backlog] = tr.children;
  remark(name.firstChild, STATES[site.state].level);
  say(state, STATES[site.state].label);
  showTime(seen, site.lastConnected, now, site.state === 'connected' ? 'now' : '–');
  showTime(sent, site.lastMessage, now, '–');
  say(lag, site.lag === undefined ? '–' : compact(site.lag));
  say(backlog, site.backlog === undefined ? '–' : compact(site.backlog));
}

function showTime(cell, time, now, otherwise) {
  say(cell, time ? `${span(now - time)} ago` : otherwise);
  set(cell, { title: time > 0 && dateTime(time) });
}
