// This node in the middle, its peers around it. Entries run along the lines.
import { address, go } from './address.js';
import { $, keyed, say, set, svg } from './dom.js';
import { kindOf } from './lanes.js';
import { shapes, words } from './mark.js';
import { about, buttons } from './commands.js';
import { compact, dateTime, list, plural, shorten, span } from './words.js';

const still = matchMedia('(prefers-reduced-motion: reduce)');
const CROWD = 14;
/** In pixels: the space between a node and its name, and that between a name and the edge. */
const [LABEL_GAP, EDGE_GAP] = [22, 4];
const ruler = document.createElement('canvas').getContext('2d');
const widthOf = (text) => Math.ceil(ruler.measureText(text).width);
/** In pixels: room for the note "not connected" below a name. */
const MARGIN_MIN = 112;
const WAVE_PAUSE = 1200;
const LANES = 'Thick line: the peer is the first to deliver new entries to this node. Thin line: '
  + 'this node pushes entries to the peer. Dashed line: the peer is only notified, and requests '
  + 'the entries that it lacks.';

export class Picture {
  at = new Map();

  constructor(root) {
    this.root = root;
    this.stage = $('svg', root);
    this.layers = ['links', 'waves', 'nodes'].map((name) => svg('g', { class: name }));
    this.stage.append(...this.layers);
    this.stage.addEventListener('keydown', (event) => this.#walk(event));
    new ResizeObserver(() => this.model && this.draw(this.model)).observe(this.stage);
  }

  draw(model) {
    this.model = model;
    const nodes = [{ ...model.node, isMe: true }, ...model.peers];
    const { width, height } = this.stage.getBoundingClientRect();
    const [links, , circles] = this.layers;
    const { fontWeight, fontSize, fontFamily } = getComputedStyle(circles);
    ruler.font = `${fontWeight} ${fontSize} ${fontFamily}`;
    const widest = Math.max(...nodes.map((node) => widthOf(model.name(idOf(node)))));
    const margin = Math.max(MARGIN_MIN, Math.min(width * 0.3, LABEL_GAP + widest + EDGE_GAP));
    this.labelWidth = margin - LABEL_GAP - EDGE_GAP;
    this.at = layout(nodes, width, height, margin);
    const peers = nodes.slice(1);
    keyed(links, peers, idOf, () => svg('path'), (path, peer) => set(path, {
      d: this.#line(peer),
      class: !model.isConnected(peer) ? 'away'
        : model.lanes ? kindOf(model.lanes.of.get(peer.did))
        : model.lateBy.has(peer.did) ? 'late' : null,
    }));
    say($('h2', this.root), model.lanes
      ? `Replication of ${model.topicName(model.lanes.topic)}`
      : `Connections of this node${model.sites.length ? ', without sites' : ''}`);
    say($('.legend', this.root), model.lanes ? LANES : 'Select a node to see its details.');
    keyed(circles, nodes, idOf, (node) => this.#node(node), (g, node) => this.#update(g, node));
    this.stage.classList.toggle('dense', nodes.length > 2 * CROWD);
    this.#explain(nodes.find((node) => idOf(node) === this.selected));
    this.#flow(model.latest('entries/')[0]);
  }

  get selected() {
    return address.node;
  }

  #line(peer) {
    const [from, to] = [this.at.get(idOf(this.model.node)), this.at.get(idOf(peer))];
    return `M${from.x} ${from.y}L${to.x} ${to.y}`;
  }

  #node(node) {
    return svg('g', {
      role: 'button',
      tabindex: node.isMe ? 0 : -1,
      onclick: () => go({ node: this.selected === idOf(node) ? '' : idOf(node) }),
    }, svg('circle', { r: 16 }), svg('path'), svg('text'), svg('text', { class: 'note' }));
  }

  #update(group, node) {
    const { model } = this;
    const state = node.isMe ? 'well' : stateOf(node, model);
    const { x, y, side } = this.at.get(idOf(node));
    const name = model.name(idOf(node));
    const late = model.lateBy.get(node.did);
    const absence = state === 'away' ? model.absenceOf(node) : '';
    const [, shape, label, note] = group.children;
    set(group, {
      transform: `translate(${x} ${y})`,
      class: `${state}${node.isMe ? ' me' : ''}${this.selected === idOf(node) ? ' picked' : ''}`,
      'aria-label': `${name}: ${node.isMe ? 'this node' : absence || words[state]}`,
      'aria-pressed': String(this.selected === idOf(node)),
    });
    set(shape, { d: shapes[state] });
    const anchor = { x: side * LABEL_GAP, 'text-anchor': ['end', 'middle', 'start'][side + 1] };
    const above = !side && y < this.at.middle;
    set(label, { ...anchor, y: side ? 5 : above ? -19 : 36 });
    set(note, { ...anchor, y: side ? 21 : above ? -34 : 51 });
    say(label, shortenToWidth(name, this.labelWidth));
    say(note, late ? `−${compact(late)}` : absence);
  }

  #explain(node) {
    const panel = $('.chosen', this.root);
    panel.hidden = !node;
    $('.legend', this.root).hidden = !panel.hidden;
    if (!node) return;
    say($('strong', panel), this.model.name(idOf(node)));
    say($('code', panel), node.did ?? node.address);
    say($('p', panel), node.isMe ? 'This is the node that serves this page.'
      : sentences(node, this.model).join(' '));
    buttons($('.commands', panel), node.isMe ? ['sync'] : about(node), node.isMe ? null : node,
      this.model);
  }

  /** From its author to this node, or from here to everybody: one wave at a time. */
  #flow(entry) {
    const rested = performance.now() - (this.flowed ?? 0) > WAVE_PAUSE;
    const isNew = entry && this.newest !== undefined && entry.number !== this.newest;
    this.newest = entry?.number ?? 0;
    if (!isNew || !rested || still.matches || document.hidden) return;
    this.flowed = performance.now();
    const { node, peers } = this.model;
    const mine = entry.author === node.did;
    for (const peer of peers.filter(this.model.isConnected)) {
      if (!mine && peer.did !== entry.author) continue;
      const path = svg('path', { d: this.#line(peer), pathLength: 1 });
      const dash = mine ? [0.25, -1] : [-1, 0.25];
      this.layers[1].append(path);
      path.animate({ strokeDashoffset: dash }, { duration: 700, easing: 'steps(20)' })
        .finished.then(() => path.remove());
    }
  }

  #walk(event) {
    const all = [...this.layers[2].children];
    const at = all.indexOf(event.target);
    const step = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 }[event.key];
    if (at < 0 || !(step || ['Enter', ' '].includes(event.key))) return;
    event.preventDefault();
    if (!step) return event.target.dispatchEvent(new MouseEvent('click'));
    const next = all[(at + step + all.length) % all.length];
    set(event.target, { tabindex: -1 });
    set(next, { tabindex: 0 });
    next.focus();
  }
}

export const idOf = (node) => node.did ?? node.address;

/** The state of a peer, as every part of the page shows it. */
export function stateOf(peer, model) {
  if (!model.isConnected(peer)) return 'away';
  return model.found.find((finding) => finding.about?.includes(peer.did))?.level ?? 'well';
}

function shortenToWidth(name, width) {
  let letters = name.length;
  while (letters > 2 && widthOf(shorten(name, letters)) > width) letters -= 1;
  return shorten(name, letters);
}

const sentences = (peer, model) => [
  model.isConnected(peer) ? `Connected for ${span(model.now - peer.lastSeen)}.`
    : peer.lastSeen ? `It was last connected at ${dateTime(peer.lastSeen)}.`
    : 'This node has no record of a connection to it.',
  peer.address && `Its address is ${peer.address}.`,
  ...model.isConnected(peer) ? replication(peer, model) : [peer.lastError],
].filter(Boolean);

/** A node compares only the topics that both have, and knows only what the peer has told it. */
function replication({ did }, model) {
  const roleIn = ({ name }) => model.values.get(`carriers/${name}`)?.[did];
  const nameOf = ({ name }) => model.topicName(name);
  const shared = model.topics.filter((topic) => roleIn(topic) !== undefined);
  const missing = model.userTopics.filter((topic) => roleIn(topic) === undefined);
  const unchecked = shared.filter((topic) => roleIn(topic) === false);
  const lags = shared.flatMap((topic) => topic.lags.filter((lag) => lag.did === did)
    .map(({ behind }) => `${compact(behind)} in ${nameOf(topic)}`));
  return [
    missing.length && `It does not replicate ${plural(missing.length, 'topic')} with this node: ${
      list(missing.map(nameOf))}.`,
    unchecked.length && `It has not been compared yet in ${list(unchecked.map(nameOf))}.`,
    lags.length ? `Its lag is ${list(lags)}.`
      : shared.length && !unchecked.length && 'It has no lag in the topics that both have.',
  ];
}

/**
 * An ellipse, in up to three rings when it gets crowded. Its lowest place stays free: there stands
 * the name of the node in the middle.
 */
function layout([me, ...peers], width, height, margin) {
  const middle = height / 2;
  const places = new Map([[idOf(me), { x: width / 2, y: middle, side: 0 }]]);
  places.middle = middle;
  const rings = Math.min(3, Math.ceil(peers.length / CROWD));
  peers.forEach((peer, i) => {
    const angle = peers.length < 2 ? 0 : ((i + 0.5) / peers.length) * 2 * Math.PI + Math.PI / 2;
    const far = 1 - ((i % rings) / rings) * 0.6;
    const [x, y] = [Math.cos(angle) * far, Math.sin(angle) * far];
    places.set(idOf(peer), {
      x: Math.round(width / 2 + x * (width / 2 - margin)),
      y: Math.round(middle + y * (middle - 50)),
      side: Math.abs(x) < 0.25 ? 0 : Math.sign(x),
    });
  });
  return places;
}
