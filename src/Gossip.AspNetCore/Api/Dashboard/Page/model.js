// What the page knows: the node's values, and the lag of each peer over the last two minutes.
import { address as pageAddress } from './address.js';
import { names, shortDid } from './words.js';

const SAMPLES = 120;
const REACH = 300_000;

/** What arrives within so many looks was on its way: without patience every burst flickers. */
const PATIENCE = 4;

const LEAVING = ['leaving', 'exiting', 'down'];

const UNKNOWN_NODE = {
  did: 'self', name: 'this node', notReady: [], faults: [], partitions: [], twins: 0,
};

/** The name of a dead-letter topic contains the group and the id of the source topic. */
const DEAD_LETTERS = /^(?:memory:)?dead-letters\/[^/]+\/[0-9a-f]{64}$/;

const isDeadLetters = ({ name }) => DEAD_LETTERS.test(name);

/** Ordinary topics come first, then the latest values of sites, and then what the node has named. */
const rank = (topic) =>
  (topic.hidden ? 3 : isDeadLetters(topic) ? 2 : topic.name.startsWith('_values/') ? 1 : 0);

export class Model {
  values = new Map();
  access = { publish: false, admin: false };
  lags = new Map();
  runs = new Map();
  written = [];
  met = new Map();
  lostAt = null;

  /** Takes what changed; null is gone. The first changes of a stream replace everything. */
  change(changes, isFirst) {
    const before = isFirst ? null : this.topics;
    if (isFirst) this.values.clear();
    for (const [key, value] of Object.entries(changes)) {
      if (value === null) this.values.delete(key);
      else this.values.set(key, value);
    }
    this.heardAt = performance.now();
    this.lostAt = null;
    // A token that is limited to some topics is told nothing about the node and its peers.
    this.isLimited = !this.values.has('node');
    this.node = this.values.get('node') ?? UNKNOWN_NODE;
    // The page can also show a shared database. Its node is then only a viewer, without peers.
    this.database = this.values.get('database');
    const named = this.all('node-names/');
    const withRole = (wanted) =>
      new Set(named.filter(({ role }) => role === wanted).map(({ did }) => did));
    const removed = withRole('removed');
    const isShown = (peer) =>
      !removed.has(peer.did) || this.isConnected(peer) || peer.reputation.standing !== 'good';
    this.allPeers = this.#peers().filter(isShown).sort((a, b) => a.address.localeCompare(b.address)
      || (a.name ?? a.did ?? '').localeCompare(b.name ?? b.did ?? ''));
    this.problems = this.all('problems/');
    this.sites = this.all('sites/');
    this.siteNodes = withRole('site');
    // Sites have their own table. One is also shown among the peers if it has misbehaved.
    this.peers = this.allPeers
      .filter(({ did, reputation }) => !this.siteNodes.has(did) || reputation.standing !== 'good');
    this.topics = this.all('topics/')
      .sort((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name));
    const met = [...this.met].map(([did, known]) => ({ did, ...known }));
    this.names = names([...met, ...this.peers, this.node, ...named]);
    this.down = this.#down();
    this.#count(before);
    this.#sample();
  }

  get showsHidden() {
    return Boolean(pageAddress.internal);
  }

  /** Internal topics and empty dead-letter topics are listed only on request. */
  get listedTopics() {
    return this.topics.filter(({ name }) => this.isListed(name));
  }

  /** The topics that the user has named. Only these are offered as a default. */
  get userTopics() {
    return this.topics.filter((topic) => !topic.hidden && !isDeadLetters(topic));
  }

  isListed(topic) {
    return this.showsHidden || !this.values.get(`topics/${topic}`)?.hidden;
  }

  all(prefix) {
    return [...this.values].filter(([key]) => key.startsWith(prefix)).map(([, value]) => value);
  }

  /** Newest first. */
  latest(prefix) {
    return [...this.values]
      .filter(([key]) => key.startsWith(prefix))
      .map(([key, value]) => ({ ...value, number: Number(key.slice(prefix.length)) }))
      .sort((a, b) => b.number - a.number);
  }

  /** By the node's clock: a browser's may be wrong. */
  get now() {
    return this.values.get('now').time + performance.now() - this.heardAt;
  }

  name(did) {
    return this.names.get(did) ?? shortDid(did);
  }

  /** A worker without a name of its own has the DID of its node. */
  workerName({ name, node, nodeName }) {
    return name === node ? nodeName ?? this.name(node) : name;
  }

  /** An address can name what is gone, or what was never here. */
  unknown(what) {
    return `This ${what} is not known here${this.isLimited ? ', or the token cannot see it' : ''}.`;
  }

  /** An owned topic keeps its owner, because its label alone would look like a public topic. */
  topicName(name) {
    const { displayName = name, source = name } = this.values.get(`topic-names/${name}`) ?? {};
    const suffix = displayName.includes('@') ? '' : source.replace(/^[^@]*/, '');
    return (displayName + suffix).replace(/@(did:.+)/, (_, owner) => `@${this.name(owner)}`);
  }

  /** Shortens the quoted topics in a sentence of the node. Commands in it keep their DIDs. */
  readable(text) {
    return text.replace(/'([^' ]+)'/g, (quoted, name) =>
      (this.values.has(`topics/${name}`) ? `'${this.topicName(name)}'` : quoted));
  }

  /** An entity class runs in a topic actor, but its users know it as a class. */
  kindOf({ topic, name }) {
    return this.values.has(`entities/${topic}/${name}`) ? 'entity class' : 'topic actor';
  }

  /** Only a peer that should be connected is called unreachable. */
  absenceOf(peer) {
    const isDown = this.down.some((p) => p.did === peer.did && p.address === peer.address);
    return isDown ? 'unreachable' : 'not connected';
  }

  isConnected = (peer) => peer.state === 'connected';

  lagsOf(topic) {
    return this.lags.get(topic.name) ?? new Map();
  }

  /** Peers that lack something of a topic, the furthest behind first. */
  late(topic) {
    return [...this.lagsOf(topic)]
      .map(([did, row]) => [did, row.at(-1)])
      .filter(([, behind]) => behind > 0)
      .sort((a, b) => b[1] - a[1]);
  }

  /**
   * Every other node once. A node forgets the address of who connected to it and has gone; the page
   * remembers it, so that somebody who is cut off keeps name and place.
   */
  #peers() {
    const { node, met } = this;
    const told = this.all('peers/');
    const present = new Set(told.map((peer) => peer.did));
    const silent = node.partitions.filter(({ did }) => !present.has(did))
      .map(({ did, name, address, silentSince }) => ({
        did, name, address, state: 'away', lastSeen: silentSince,
        reputation: { standing: 'good', score: 0, reasons: [] },
      }));
    const peers = new Map();
    const connectedLast = (a, b) => this.isConnected(a) - this.isConnected(b);
    for (const peer of [...told, ...silent].sort(connectedLast)) {
      const known = met.get(peer.did);
      const address = peer.address || known?.address || '';
      const name = this.isConnected(peer) ? peer.name : peer.name ?? known?.name;
      if (peer.did && (address || name)) met.set(peer.did, { address, name });
      peers.set(peer.did ?? address, { ...peer, address, name, isAddressKnown: peer.address });
    }
    return [...peers.values()];
  }

  /**
   * The peers that should be connected and are not, each with the time since when. The node reports
   * a partition only after a threshold, but it knows at once that it is dialing in vain.
   */
  #down() {
    const { time, uptime } = this.values.get('now');
    const silent = new Map(this.node.partitions.filter((p) => !p.isBack)
      .map((p) => [p.did, p.silentSince]));
    const isLost = (member) => member?.goneSince && !LEAVING.includes(member.status);
    const isMissed = (peer) => !['blocked', 'banned'].includes(peer.reputation.standing)
      && (isLost(peer.member)
        || (['dialing', 'waiting'].includes(peer.state) && (peer.lastSeen || peer.lastError)));
    return this.peers
      .filter((peer) => silent.has(peer.did) || (!this.isConnected(peer) && isMissed(peer)))
      .map((peer) => ({
        ...peer,
        since: silent.get(peer.did) || peer.lastSeen || peer.member?.goneSince || time - uptime,
      }));
  }

  /** How many entries were delivered between two looks, for the last minutes. */
  #count(before) {
    const to = this.values.get('now').time;
    this.opened ??= to;
    if (before) {
      const old = new Map(before.map((topic) => [topic.name, topic.delivered]));
      const entries = this.topics.reduce((sum, { name, delivered }) =>
        sum + delivered - (old.get(name) ?? 0), 0);
      this.written.push({ from: this.lookedAt, to, entries });
      this.written = this.written.filter((look) => look.to > to - REACH);
    }
    this.lookedAt = to;
  }

  /** Keeps a row only for peers that were late: what is flat costs nothing. */
  #sample() {
    this.lateBy = new Map();
    const connected = new Set(this.allPeers.filter(this.isConnected).map((peer) => peer.did));
    for (const { name, lags } of this.topics) {
      if (!lags.length && !this.lags.has(name)) continue;
      const [rows, runs] = [this.#of(this.lags, name), this.#of(this.runs, name)];
      const behind = new Map(lags.map((lag) => [lag.did, lag.behind]));
      for (const did of new Set([...rows.keys(), ...runs.keys(), ...behind.keys()])) {
        this.#add(rows, runs, did, behind.get(did) ?? 0);
        if (!connected.has(did) && !this.isLimited) rows.delete(did);
        const late = rows.get(did)?.at(-1) ?? 0;
        if (late) this.lateBy.set(did, (this.lateBy.get(did) ?? 0) + late);
      }
      if (!rows.size && !runs.size) [this.lags, this.runs].forEach((all) => all.delete(name));
    }
  }

  #of(all, name) {
    if (!all.has(name)) all.set(name, new Map());
    return all.get(name);
  }

  #add(rows, runs, did, behind) {
    if (behind === 0) runs.delete(did);
    else runs.set(did, [...(runs.get(did) ?? []), behind].slice(-PATIENCE));
    const run = runs.get(did);
    const lasting = run?.length === PATIENCE ? Math.min(...run) : 0;
    const row = rows.get(did) ?? (lasting ? new Array(SAMPLES).fill(0) : null);
    if (!row) return;
    row.push(lasting);
    row.splice(0, row.length - SAMPLES);
    if (row.some((lag) => lag > 0)) rows.set(did, row);
    else rows.delete(did);
  }
}
