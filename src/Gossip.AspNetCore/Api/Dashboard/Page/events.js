// Some minutes at a glance: how much was written, and who was away how long. Words below it.
import { $, el, keyed, say, set, svg } from './dom.js';
import { mark } from './mark.js';
import { clock, list, span } from './words.js';

const SHOWN = 8;

/** The strip begins where this page was opened, so that it is soon full. */
const [SHORTEST, LONGEST] = [30_000, 300_000];
const TICKS = [10, 20, 30, 60, 120, 180, 240].map((seconds) => seconds * 1000);

/** In pixels: room for a label such as "2 min ago". */
const TICK_WIDTH = 76;

const says = {
  'peer-added': ['well', (e, who) => `${who} connected`],
  'peer-removed': ['away', (e, who) => `${who} disconnected: ${e.reason}`],
  'dial-failed': ['away', (e) => `connecting to ${e.address} failed: ${e.reason}`],
  'partition-suspected': ['recovering', (e, who) => `${who} stopped responding`],
  'partition-healed': ['well', (e, who) => `${who} caught up after ${span(e.seconds * 1000)}`],
  'peer-judged': ['recovering', (e, who) =>
    `${who} is ${e.standing === 'good' ? 'in good standing again' : e.standing}: ${e.reason}`],
  'actor-parked': ['needs', (e) => `${e.actor} was parked at an entry of ${e.topic}: ${e.error}`],
  closed: ['recovering', (e) => `a log of ${e.topic} was closed: ${e.kind}`],
  rotated: ['well', (e) => `${e.author} has a new node key in ${e.topic}`],
  'key-replaced': ['recovering', () => 'this node has a new node key and must be restarted'],
  erased: ['well', (e) => `an entry of ${e.topic} was erased`],
  twin: ['needs', () => 'another process is using this node’s key'],
  attested: ['well', (e) => `${e.author} attested trust in ${e.subject}`],
  'forgetting-suspended': ['recovering', (e) => `retention by age is suspended: ${e.reason}`],
};

export function events(root, model) {
  const chart = $('svg', root);
  const { width } = chart.getBoundingClientRect();
  const { now } = model;
  const reach = Math.min(LONGEST, Math.max(SHORTEST, now - model.opened));
  const x = (time) => ((time - now + reach) / reach) * width;
  bars($('.bars', chart), model.written, x);
  absences($('.spans', chart), model, x, width);
  const ticks = [];
  for (const ago of TICKS) {
    const place = x(now - ago);
    const taken = ticks.length ? x(now - ticks.at(-1)) : width + TICK_WIDTH / 2;
    if (place >= TICK_WIDTH / 2 && taken - place >= TICK_WIDTH) ticks.push(ago);
  }
  keyed($('.ticks', chart), ticks, (ago) => ago,
    (ago) => svg('text', { y: 76, 'text-anchor': 'middle' }, `${span(ago)} ago`),
    (tick, ago) => set(tick, { x: x(now - ago).toFixed(1) }));
  const told = together(model.latest('events/')).slice(0, SHOWN);
  $('.nothing', root).hidden = told.length > 0;
  keyed($('ol', root), told, (e) => `${e.number} ${e.peers}`, (e) => {
    const [level, sentence] = says[e.event] ?? ['well', () => e.event];
    const who = list(e.peers.map((did) => model.name(did)));
    return el('li', {}, mark(e.standing === 'good' ? 'well' : level),
      el('time', {}, clock(e.time)), el('span', {}, sentence(withNames(e, model), who)));
  });
}

const withNames = (event, model) => ({
  ...event,
  topic: event.topic && model.topicName(event.topic),
  author: event.author && model.name(event.author),
  subject: event.subject && model.name(event.subject),
});

function bars(group, written, x) {
  const rate = ({ from, to, entries }) => (1000 * entries) / (to - from);
  const most = Math.max(10, ...written.map(rate));
  keyed(group, written.filter((look) => look.entries), (look) => look.to, () => svg('rect'),
    (bar, look) => {
      const height = Math.max(1, (34 * rate(look)) / most);
      const [left, right] = [x(look.from), x(look.to)];
      set(bar, {
        x: left.toFixed(1), width: Math.max(1, right - left - 1).toFixed(1), y: 62 - height, height,
      });
    });
}

/** From when a peer was last heard until it had caught up, or until now. */
function absences(group, model, x, width) {
  const healed = model.latest('events/').filter((e) => e.event === 'partition-healed')
    .map((e) => ({ did: e.peer, from: e.time - e.seconds * 1000, to: e.time }));
  const silent = model.node.partitions
    .map((p) => ({ did: p.did, from: p.silentSince, to: model.now }));
  const shown = merge([...silent, ...healed].filter((gap) => x(gap.to) > 0));
  keyed(group, shown, (gap) => Math.round(gap.from / 1000),
    () => svg('g', {},
      svg('rect', { y: 4, height: 18, rx: 2 }), svg('text', { y: 17 }), svg('title')),
    (g, gap) => {
      const [bar, label, title] = g.children;
      const [left, right] = [Math.max(0, x(gap.from)), Math.min(width, x(gap.to))];
      const previous = shown[shown.indexOf(gap) - 1];
      const text = `${list([...gap.dids].map((did) => model.name(did)))} unreachable`;
      const needed = text.length * 7 + 12;
      const fits = right - left > needed;
      const fitsBefore = left - (previous ? x(previous.to) : 0) > needed;
      set(bar, { x: left.toFixed(1), width: Math.max(2, right - left).toFixed(1) });
      set(label, {
        x: (fits ? left + 7 : left - 6).toFixed(1), 'text-anchor': fits ? 'start' : 'end',
      });
      say(label, fits || fitsBefore ? text : '');
      say(title, text);
    });
}

/** Absences that overlap share one bar, because their labels would cover each other. */
function merge(gaps) {
  const merged = [];
  for (const { did, from, to } of gaps.sort((a, b) => a.from - b.from)) {
    const last = merged.at(-1);
    if (last && from <= last.to) {
      last.to = Math.max(last.to, to);
      last.dids.add(did);
    } else merged.push({ from, to, dids: new Set([did]) });
  }
  return merged;
}

/** Four nodes that fall silent within three seconds are one event. */
function together(all) {
  const groups = [];
  for (const event of all) {
    const last = groups.at(-1);
    if (event.peer && last?.event === event.event && last.time - event.time < 3000) {
      if (!last.peers.includes(event.peer)) last.peers.push(event.peer);
    } else groups.push({ ...event, peers: event.peer ? [event.peer] : [] });
  }
  return groups;
}
