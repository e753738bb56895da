// What can be done about a node or a consumer. Each asks the API, as the command line does.
import { go } from './address.js';
import { ask } from './dialogs.js';
import { post } from './feed.js';
import { $, el, keyed, say } from './dom.js';
import { toGroup, toLetters } from './links.js';
import { discard, download, republish } from './withdrawn.js';
import { plural } from './words.js';

const judge = (peer, what, body) => post(`peers/${encodeURIComponent(peer.did)}/${what}`, body);
const resume = ({ topic, name }, query = '') => post(
  `topics/${encodeURIComponent(topic)}/actors/${encodeURIComponent(name)}/resume${query}`);

/** These change nothing, so everybody gets them. */
const VIEWS = ['group', 'letters', 'export'];

const commands = {
  group: ['Show the group', async (group) => go(toGroup(group))],
  letters: ['Show dead letters', async (group) => go(toLetters(group))],
  sync: ['Sync now', async (peer) => {
    const { results } = await post('sync', peer?.did && JSON.stringify({ peer: peer.did }));
    const sum = (field) => results.reduce((all, result) => all + result[field], 0);
    return !results.length ? 'No peer is connected.'
      : results.every((result) => result.equal) ? 'The shared topics are in sync.'
      : `Sent ${plural(sum('sent'), 'entry', 'entries')} and received ${sum('received')}.`;
  }],
  pardon: ['Pardon', async (peer, name) => {
    await judge(peer, 'pardon');
    return `The penalties of ${name} were cleared.`;
  }],
  block: ['Block…', async (peer, name) => {
    const reason = await ask({
      title: `Block ${name}?`,
      effect: 'This node refuses the peer until you unblock it, even after a restart.',
      button: 'Block',
      field: 'Reason',
    });
    if (!reason) return '';
    await judge(peer, 'block', JSON.stringify({ reason: reason.text || 'no reason given' }));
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
  skip: ['Skip the entry…', async (actor, name, model) => {
    if (!await ask({
      title: `Skip position ${actor.parkedAt} for ${actor.name}?`,
      effect: `It then never handles what failed in that entry of ${model.topicName(actor.topic)}.`,
      button: 'Skip',
    })) return '';
    if (model.values.get(`actors/${actor.topic}/${actor.name}`)?.parkedAt !== actor.parkedAt)
      return `${actor.name} is no longer parked at that position. Nothing was skipped.`;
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

/** An actor that cannot start has no entry to skip. */
export const remediesOf = ({ parkedAt }) => (parkedAt ? ['retry', 'skip'] : ['retry']);

/** Shows a button for each command that the viewer may use. */
export function buttons(box, ids, target, model) {
  box.target = target;
  const allowed = (ids ?? []).filter((id) => model.access.admin || VIEWS.includes(id));
  keyed(box, allowed, (id) => id, (id) => el('button', {
    class: 'command',
    onclick: (event) => run(event, () =>
      commands[id][1](box.target, box.target?.did && model.name(box.target.did), model)),
  }, commands[id][0]));
}

/**
 * Runs the action of a button, and reports how it ended. The second half of a double click is
 * ignored, because the button may mean something else by then. Disabling it would lose the focus.
 */
export async function run({ detail, submitter, currentTarget }, action, report = tell) {
  const button = submitter ?? currentTarget;
  if (detail > 1 || button.ariaBusy || button.ariaDisabled) return;
  button.ariaBusy = 'true';
  report(await action().catch((failure) => failure.message) ?? '');
  button.ariaBusy = null;
}

let hide;

function tell(text) {
  const said = $('#said');
  say(said, text);
  said.hidden = !text;
  clearTimeout(hide);
  hide = setTimeout(() => (said.hidden = true), 6000);
}
