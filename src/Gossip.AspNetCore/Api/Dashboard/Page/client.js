// The dialog that shows one MQTT client. Administrators can disconnect it or delete its session.
import { $, el, say } from './dom.js';
import { get, post } from './feed.js';
import { count, dateTime, span } from './words.js';

const dialog = $('#client');

const actions = {
  disconnect: {
    button: 'Disconnect',
    question: (id) => `Disconnect ${id}?`,
    effect: 'Its will is published, after its delay if it has one. '
      + 'It keeps a persistent session, and can connect again.',
    outcome: ({ wasConnected }) =>
      (wasConnected ? 'The client was disconnected.' : 'The client was not connected.'),
  },
  'delete-session': {
    button: 'Delete session',
    question: (id) => `Delete the session of ${id}?`,
    effect: 'The client is disconnected, and its subscriptions and waiting messages are lost.',
    outcome: () => 'The session was deleted.',
  },
};

const PARTIAL = ' A node is unreachable. The client may be connected there.';

export const nodeOf = ({ node }, model) => (node ? model.name(node) : 'unknown');

export const waitingOf = ({ waiting, mayHaveMoreWaiting }) =>
  (waiting === null ? 'unknown' : `${count(waiting)}${mayHaveMoreWaiting ? '+' : ''}`);

const duration = (seconds) =>
  (seconds === null ? 'unknown' : seconds ? span(seconds * 1000) : 'none');

function subscriptionsOf({ subscriptionCount: total }, subscriptions) {
  if (total === null) return 'unknown';
  const lines = subscriptions.map(({ filter, qos }) => `${filter} (QoS ${qos})`);
  const rest = total - lines.length;
  if (rest > 0) lines.push(`${count(rest)} more, which only the client’s node can show`);
  return lines.join('\n') || 'none';
}

const facts = ({ client, subscriptions }, model) => [
  ['user', client.user || 'anonymous'],
  ['state', client.state],
  [client.state === 'absent' ? 'disconnected' : 'connected', dateTime(client.since)],
  ['node', nodeOf(client, model)],
  ['address', client.address ?? 'unknown'],
  ['protocol', client.protocolVersion ? `MQTT ${client.protocolVersion}` : 'unknown'],
  ['keep-alive', duration(client.keepAliveSeconds)],
  ['session expiry', duration(client.sessionExpirySeconds)],
  ['will', client.willName ?? 'none'],
  ['waiting', waitingOf(client)],
  ['subscriptions', subscriptionsOf(client, subscriptions)],
];

class ClientDialog {
  constructor() {
    for (const name of Object.keys(actions))
      $(`.${name}`, dialog).addEventListener('click', () => this.#run(name));
  }

  /** `client` has the id, the user and the listener's topic. */
  async open(client, model, changed) {
    Object.assign(this, { client, model, changed });
    say($('h2', dialog), `Client ${client.id}`);
    this.#show(null, 'Loading…');
    dialog.showModal();
    await this.#load(client, '');
  }

  /** After an action, the client can be gone, and its outcome is then all there is to say. */
  async #load(client, outcome) {
    const details = await get(`mqtt/client?${new URLSearchParams(client)}`)
      .catch((failure) => ({ failure }));
    if (client !== this.client) return;
    this.#show(details.failure ? null : details, outcome || (details.failure?.message ?? ''));
  }

  #show(details, status) {
    $('dl', dialog).replaceChildren(...(details ? facts(details, this.model) : [])
      .flatMap(([name, value]) => [el('dt', {}, name), el('dd', {}, value)]));
    $('footer', dialog).hidden = !details || !this.model.access.admin;
    $('.disconnect', dialog).hidden = details?.client.state === 'absent';
    say($('.status', dialog), status);
  }

  async #run(name) {
    const { client } = this;
    const action = actions[name];
    if (!await confirm(action, client.id)) return;
    this.#show(null, 'Waiting for the client’s node…');
    const outcome = await post(`mqtt/client/${name}?${new URLSearchParams(client)}`).then(
      (result) => action.outcome(result) + (result.reachedAllNodes ? '' : PARTIAL),
      (failure) => failure.message);
    this.changed();
    await this.#load(client, outcome);
  }
}

function confirm({ button, question, effect }, id) {
  const box = $('#end-client');
  say($('h2', box), question(id));
  say($('p', box), effect);
  say($('.needs', box), button);
  box.returnValue = '';
  box.showModal();
  return new Promise((answer) => box.addEventListener('close',
    () => answer(box.returnValue === 'confirm'), { once: true }));
}

export const clientDialog = new ClientDialog();
