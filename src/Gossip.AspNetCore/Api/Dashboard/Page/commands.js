// What can be done about a node or a consumer. Each asks the API, as the command line does.
import { post } from './feed.js';
import { $, el, keyed, say } from './dom.js';
import { deadLetters } from './letters.js';
import { discard, download, republish } from './withdrawn.js';
import { plural } from './words.js';

const judge = (peer, what, body) => post(`peers/${encodeURIComponent(peer.did)}/${what}`, body);
const resume = ({ topic, name }, query = '') => post(
  `topics/${encodeURIComponent(topic)}/actors/${encodeURIComponent(name)}/resume${query}`);

/** These change nothing, so everybody gets them. */
const VIEWS = ['letters', 'export'];

const commands = {
  letters: ['Show dead letters', async (group, name, model) => {
    deadLetters.open(group, model);
    return '';
  }],
  sync: ['Sync now', async (peer) => {
    const { results } = await post('sync', peer?.did && JSON.stringify({ peer: peer.did }));
    const sum = (field) => results.reduce((all, result) => all + result[field], 0);
    return !results.length ? 'No peer is connected.'
      : results.every((result) => result.equal) ? 'The nodes are in sync.'
      : `Sent ${plural(sum('sent'), 'entry', 'entries')} and received ${sum('received')}.`;
  }],
  pardon: ['Pardon', async (peer, name) => {
    await judge(peer, 'pardon');
    return `The penalties of ${name} were cleared.`;
  }],
  block: ['Block…', async (peer, name) => {
    const reason = await askReason(name);
    if (reason === null) return '';
    await judge(peer, 'block', JSON.stringify({ reason: reason || 'no reason given' }));
    return `${name} is blocked.`;
  }],
  unblock: ['Unblock', async (peer, name) => {
    await judge(peer, 'unblock');
    return `${name} can connect again.`;
  }],
  retry: ['Retry', async (actor) => {
    await resume(actor);
    return `${actor.name} is retrying.`;
  }],
  skip: ['Skip the entry', async (actor) => {
    await resume(actor, '?skip=true');
    return `${actor.name} continues past the failure at position ${actor.parkedAt}.`;
  }],
  republish: ['Publish again', republish],
  export: ['Export', download],
  discard: ['Discard…', discard],
  clock: ['This clock is right', async () => {
    await post('clock/confirm');
    return 'The node trusts its clock again.';
  }],
};

/** What an operator can do about a peer as it stands. */
export const about = (peer) => !peer.did ? [] : [
  ...(peer.state === 'connected' ? ['sync'] : []),
  ...(peer.reputation.score > 0 || peer.reputation.standing === 'banned' ? ['pardon'] : []),
  peer.reputation.standing === 'blocked' ? 'unblock' : 'block',
];

/** Shows a button for each command that the viewer may use. */
export function buttons(box, ids, target, model) {
  box.target = target;
  const allowed = (ids ?? []).filter((id) => model.access.admin || VIEWS.includes(id));
  keyed(box, allowed, (id) => id, (id) => el('button', {
    class: 'command',
    onclick: (event) => run(event.target, () =>
      commands[id][1](box.target, box.target?.did && model.name(box.target.did), model)),
  }, commands[id][0]));
}

/** Runs an action of a button, and tells how it ended. */
export async function run(button, action) {
  button.disabled = true;
  tell(await action().catch((failure) => failure.message));
  button.disabled = false;
}

let hide;

function tell(text) {
  const said = $('#said');
  say(said, text);
  said.hidden = !text;
  clearTimeout(hide);
  hide = setTimeout(() => (said.hidden = true), 6000);
}

function askReason(name) {
  const dialog = $('#block');
  say($('h2', dialog), `Block ${name}?`);
  $('form', dialog).reset();
  dialog.returnValue = '';
  dialog.showModal();
  return new Promise((answer) => dialog.addEventListener('close', () =>
    answer(dialog.returnValue === 'block' ? $('input', dialog).value : null), { once: true }));
}
