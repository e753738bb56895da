// The dialog that shows one MQTT client. Administrators can disconnect it or delete its session.
import { AddressedDialog, ask } from './dialogs.js';
import { $, pairs, say } from './dom.js';
import { get, post } from './feed.js';
import { Query } from './query.js';
import { count, dateTime, span } from './words.js';

const root = $('#client');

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

/** The part `client` of the address is a query with the id, the user and the listener's topic. */
export class ClientDialog {
  dialog = new AddressedDialog(root, 'client');
  query = new Query(() => this.draw(this.model));

  constructor(changed) {
    this.changed = changed;
    for (const name of Object.keys(actions))
      $(`.${name}`, root).addEventListener('click', () => this.#run(name));
  }

  draw(model) {
    this.model = model;
    const { part, isNew } = this.dialog.follow();
    if (isNew) {
      this.query.forget();
      Object.assign(this, { outcome: '', isBusy: false });
    }
    if (!part) return;
    const client = (this.client = new URLSearchParams(part));
    const { answer, failure } =
      this.isBusy ? {} : this.query.get(part, null, () => get(`mqtt/client?${client}`));
    say($('h2', root), `Client ${client.get('id')}`);
    if (answer !== this.details) pairs($('dl', root), answer ? facts(answer, model) : []);
    this.details = answer;
    $('footer', root).hidden = !answer || !model.access.admin;
    $('.disconnect', root).hidden = answer?.client.state === 'absent';
    // After an action, the client can be gone, and its outcome is then all there is to say.
    say($('.status', root), this.outcome || (failure?.message ?? (answer ? '' : 'Loading…')));
  }

  async #run(name) {
    const { client, dialog: { shown } } = this;
    const { button, question, effect, outcome } = actions[name];
    if (!await ask({ title: question(client.get('id')), effect, button })) return;
    this.#tell('Waiting for the client’s node…', true);
    const text = await post(`mqtt/client/${name}?${client}`).then(
      (result) => outcome(result) + (result.reachedAllNodes ? '' : PARTIAL),
      (failure) => failure.message);
    this.changed();
    if (shown === this.dialog.shown) this.#tell(text, false);
  }

  #tell(outcome, isBusy) {
    Object.assign(this, { outcome, isBusy });
    this.query.forget();
    this.draw(this.model);
  }
}
