// What is wrong, in sentences, as a pure function of the model. A finding either recovers
// automatically or needs attention. `commands` name what can be done about it: see commands.js.
import { conditionOf } from './conditions.js';
import { notes, summary } from './database.js';
import { problems } from './problems.js';
import { causeOf, count, list, plural, span, waitingOf } from './words.js';

const LONG = 10 * 60_000;
const MANY = 20;
const GROUPS_MAX = 5;

const UNSENT_SECONDS_MIN = 5;

/** A node that is down comes before the problems of consumers, which it may have caused. */
export function findings(model) {
  const rank = ({ key, level }) => (key === 'silent' ? 0 : level === 'needs' ? 1 : 2);
  const byRank = (a, b) => rank(a) - rank(b);
  if (model.database)
    return [...problems(model), ...firstGroups(model), ...notes(model)].sort(byRank);
  const others = [
    ...unfit(model), ...problems(model),
    ...twins(model), ...firstGroups(model), ...judged(model),
    ...apart(model), ...behind(model), ...blocked(model), ...clock(model), ...unsent(model),
  ];
  return [...unready(model), ...others.sort(byRank)];
}

/** Messages are briefly unsent while they travel, also on a connected site. */
function unsent({ node }) {
  const { messages, ageSeconds } = node.unsent ?? {};
  return !(ageSeconds >= UNSENT_SECONDS_MIN) ? [] : [{
    level: 'recovering',
    key: 'unsent',
    title: `The hub lacks ${plural(messages, 'message')} of this site.`,
    detail: `The oldest is ${span(ageSeconds * 1000)} old. They are sent when the hub is `
      + 'reachable. Until then, only this site has them.',
  }];
}

/** A first catch-up ends by itself. */
const unready = (model) => model.node.notReady.map((reason) => ({
  level: model.node.faults.includes(reason) ? 'needs' : 'recovering',
  key: reason,
  title: 'This node is not ready.',
  detail: model.readable(reason),
}));

/** Topics with the same reason are one finding, unless the node's readiness covers them. */
function unfit(model) {
  const { notReady, faults } = model.node;
  const isStarting = notReady.some((reason) => !faults.includes(reason));
  const withProblem = new Set(model.problems.map(({ topic }) => topic));
  const byReason = new Map();
  for (const topic of model.topics.filter(conditionOf)) {
    if (isStarting && !withProblem.has(topic.name)) continue;
    const key = `${topic.condition} ${topic.conditionReason?.replace(`'${topic.name}'`, '')}`;
    if (!byReason.has(key)) byReason.set(key, []);
    byReason.get(key).push(topic);
  }
  return [...byReason].map(([key, topics]) => {
    const { level, phrase } = conditionOf(topics[0]);
    return {
      level,
      key,
      title: `This node ${phrase} ${list(topics.map(({ name }) => model.topicName(name)))}.`,
      detail: model.readable(topics[0].conditionReason ?? ''),
    };
  });
}

const groups = (model) => model.all('groups/').flatMap((group) => {
  const found = troubleOf(group, model);
  const hasOnlyLetters = found?.isAboutLetters && !group.failingMessages;
  return !found ? [] : {
    ...found,
    key: `group ${group.topic} ${group.name}`,
    title: `Consumer group ${group.name} ${found.phrase}.`,
    commands: [...hasOnlyLetters ? [] : ['group'], ...group.deadLetters ? ['letters'] : []],
    target: group,
  };
}).sort((a, b) => (b.level === 'needs') - (a.level === 'needs'));

/** The worst state of a group is its title, and the others follow in sentences. */
function troubleOf(group, model) {
  const { problems, notices = [], deadLetters, failingMessages, workers, paused } = group;
  const topic = model.topicName(group.topic);
  const all = [
    problems.length
      && { level: 'needs', phrase: 'has a problem', detail: model.readable(problems.join(' ')) },
    deadLetters && {
      level: 'needs',
      phrase: `has ${plural(deadLetters, 'dead letter')}`,
      detail: `It has given up on messages of ${topic}.`,
      isAboutLetters: true,
    },
    notices.length && {
      phrase: paused ? 'is paused' : workers.length ? 'has paused workers' : 'has no worker',
      detail: [
        group.lagMessages && `It has ${waitingOf(group)} of ${topic}.`, ...notices.map(causeOf),
      ].filter(Boolean).join(' '),
    },
    failingMessages && {
      phrase: `has ${plural(failingMessages, 'failing message')}`,
      detail: `Later messages of ${topic} with the same keys wait.`,
    },
  ].filter(Boolean);
  const [worst, ...others] = all;
  return worst && {
    level: 'recovering',
    ...worst,
    detail: [worst.detail, ...others.map(({ phrase }) => `It ${phrase}.`)].join(' '),
  };
}

/** On a hub, one faulty handler affects a group in the topic of every site. */
function firstGroups(model) {
  const all = groups(model);
  return all.length <= GROUPS_MAX ? all : [...all.slice(0, GROUPS_MAX), {
    level: all[GROUPS_MAX].level,
    key: 'more groups',
    title: `${plural(all.length - GROUPS_MAX, 'more group needs', 'more groups need')} attention.`,
    detail: 'They are listed under Consumers.',
  }];
}

const twins = ({ node }) => node.twins === 0 ? [] : [{
  level: 'needs',
  key: 'twins',
  title: 'Another process is using this node’s key.',
  detail: 'Stop one of them, or give it its own data directory. For details, run gossip status.',
}];

/** A block is the operator's own decision: no finding. */
const judged = (model) => model.peers
  .filter((peer) => ['banned', 'quarantined'].includes(peer.reputation.standing))
  .map((peer) => ({
    level: 'recovering',
    key: peer.did,
    title: `${model.name(peer.did)} is ${peer.reputation.standing}.`,
    detail: peer.reputation.reasons[0]?.evidence ?? '',
    about: [peer.did],
    commands: ['pardon'],
    target: peer,
  }));

/** Who came back stays a finding until a round finds both sides equal. */
function apart(model) {
  const { node, now, lateBy } = model;
  const names = (all) => list(all.map(({ did, address }) => model.name(did ?? address)));
  const silent = model.down;
  const back = node.partitions.filter((p) => p.isBack);
  const since = now - Math.min(...silent.map((p) => p.since));
  const found = [];
  if (silent.length)
    found.push({
      level: since > LONG ? 'needs' : 'recovering',
      key: 'silent',
      about: silent.map((p) => p.did),
      title: `${names(silent)} ${silent.length === 1 ? 'is' : 'are'} unreachable.`,
      detail: `There has been no connection for ${silent.length > 1 ? 'up to ' : ''}${
        span(since)}. Check the process, the machine and the network. A node that returns catches `
        + `up automatically.${removalOf(silent, model)}`,
    });
  if (back.length)
    found.push({
      level: 'recovering',
      key: 'back',
      about: back.map((p) => p.did),
      title: `${names(back)} ${back.length === 1 ? 'is' : 'are'} back and catching up.`,
      detail: `The lag is at most ${plural(
        Math.max(0, ...back.map(({ did }) => lateBy.get(did) ?? 0)), 'entry', 'entries')}.`,
      commands: ['sync'],
    });
  return found;
}

/** A peer chooses its address, so only one that needs no quotes in a shell becomes a command. */
function removalOf(peers, model) {
  const commands = peers
    .filter(({ did }) => did && model.values.get(`node-names/${did}`)?.role !== 'hub')
    .map(({ did, address, isAddressKnown }) =>
      `gossip peers remove ${isAddressKnown && /^\w[\w.:-]*$/.test(address) ? address : did}`);
  return !commands.length ? '' : peers.length === 1 ? ` If it is gone for good, run: ${commands[0]}`
    : ` For each that is gone for good, run its command: ${list(commands)}`;
}

function behind(model) {
  if (model.isLimited) return [];
  const known = new Set(model.node.partitions.map((p) => p.did));
  return [...model.lateBy]
    .filter(([did, entries]) => entries > MANY && !known.has(did) && !model.siteNodes.has(did))
    .map(([did, entries]) => {
      const before = model.topics.reduce((sum, topic) =>
        sum + (model.lagsOf(topic).get(did)?.at(-12) ?? 0), 0);
      const grows = before > 0 && entries > before;
      return {
        level: grows ? 'needs' : 'recovering',
        key: `behind ${did}`,
        about: [did],
        title: `${model.name(did)} ${grows ? 'is falling behind' : 'is behind'}: `
          + `${count(entries)} entries remain.`,
        detail: grows
          ? 'Its lag is growing. Check the network, and its CPU and disk.'
          : 'Missing entries are sent to it automatically.',
        commands: ['sync'],
        target: { did },
      };
    });
}

const blocked = (model) => model.topics.filter((t) => t.blocked > 0).map((topic) => ({
  level: 'recovering',
  key: `blocked ${topic.name}`,
  title: `${plural(topic.blocked, 'entry', 'entries')} of ${model.topicName(topic.name)} ${
    topic.blocked === 1 ? 'is waiting' : 'are waiting'} for an earlier one.`,
  detail: 'This node is requesting the missing entry from its peers.',
  commands: model.isLimited ? [] : ['sync'],
}));

const clock = ({ node }) => node.forgettingSuspended ? [{
  level: 'recovering',
  key: 'clock',
  title: 'Retention by age is suspended.',
  detail: node.forgettingSuspended,
}] : [];

/** The page's first sentence: the worst of it, or that all is well. */
export function verdict(found, model) {
  if (found.length) return { state: found[0].level, ...found[0] };
  return { state: 'well', ...calm(model) };
}

function calm(model) {
  if (model.database) return summary(model.database);
  if (model.isLimited)
    return {
      title: `This token shows ${plural(model.listedTopics.length, 'topic')}.`,
      detail: 'To see the state of the nodes, use a token for all topics.',
    };
  const sites = model.sites.filter(({ state }) => state !== 'removed');
  const online = sites.filter(({ state }) => state === 'connected').length;
  if (sites.length)
    return {
      title: `${count(online)} of ${plural(sites.length, 'site')} ${
        online === 1 ? 'is' : 'are'} connected.`,
      detail: 'A site that is offline keeps its messages, and sends them when it reconnects.',
    };
  const connected = model.peers.filter(model.isConnected);
  const gone = model.peers.filter((peer) => !model.isConnected(peer));
  const shared = model.topics.filter((topic) => topic.peers);
  const absent = `Not connected: ${list(gone.map((p) => model.name(p.did ?? p.address)))}.`;
  if (!connected.length)
    return {
      title: 'This node has no connected peers.',
      detail: `It stores messages until peers connect. ${
        gone.length ? absent : 'To start a peer, run: gossip member'}`,
    };
  const nodes = connected.length + 1;
  const partial = model.userTopics.filter(({ peers }) => peers < connected.length);
  const everywhere = model.userTopics.length - partial.length;
  const detail = [
    `The ${gone.length ? 'connected ' : ''}nodes have ${
      everywhere ? plural(everywhere, 'topic') : 'no application topic'} in common.`,
    partial.length
      && `Not on every node: ${list(partial.map(({ name }) => model.topicName(name)))}.`,
    gone.length ? absent : 'This node reports no problem.',
  ].filter(Boolean).join(' ');
  const hasOwned = model.topics.some(({ name }) => name.includes('@'));
  if (!shared.length)
    return {
      title: `${nodes} nodes are connected.`,
      detail: `They have no topic in common yet. ${hasOwned
        ? 'For an owned topic, the other nodes need an invitation: gossip topics invite TOPIC DID'
        : 'On the other nodes, run: gossip topics join NAME'}`,
    };
  if (shared.some((topic) => topic.compared < topic.peers))
    return { title: `${nodes} nodes are comparing their entries.`, detail };
  if (model.lateBy.size) return { title: 'Entries are being replicated.', detail };
  const all = gone.length ? `The ${nodes} connected nodes` : `All ${nodes} nodes`;
  return { title: `${all} are in sync${partial.length ? ' in their shared topics' : ''}.`, detail };
}
