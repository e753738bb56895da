// The dialog of one consumer group: its failing messages, and its workers.
import { run } from './commands.js';
import { AddressedDialog, SteadyList, ask } from './dialogs.js';
import { $, el, keyed, say } from './dom.js';
import { get, post } from './feed.js';
import {
  between, groupPath, idLink, keyLink, sayWithLinks, toBrowse, toLetters, topicAnd, withIds,
} from './links.js';
import { Query } from './query.js';
import { attemptsOf, causeOf, count, dateTime, list, plural, span, waitingOf } from './words.js';

const root = $('#group');
const status = $('.status', root);

/** More would not be read. The node sends those that have been failing longest. */
const FAILING_MAX = 50;

const isPausing = ({ state }) => state === 'pausing' || state === 'paused';

export class GroupDialog {
  dialog = new AddressedDialog(root, 'group');
  query = new Query(() => this.draw(this.model));
  list = new SteadyList($('ol', root), ({ id }) => id, (message) => this.#row(message),
    (li, message, isGone) => this.#update(li, message, isGone));

  constructor() {
    $('.pause', root).addEventListener('click', (event) => this.#pause(event, this.group.paused));
  }

  draw(model) {
    this.model = model;
    const { part, isNew } = this.dialog.follow();
    if (isNew) {
      this.query.forget();
      this.list.clear();
      say(status, '');
    }
    if (!part) return;
    const [topic, name] = topicAnd(part);
    this.path = groupPath(topic, name);
    this.group = model.values.get(`groups/${part}`);
    say($('h2', root), `Consumer group ${name} of ${model.topicName(topic)}`);
    $('.content', root).hidden = !this.group;
    sayWithLinks($('.about', root), this.group ? about(this.group, model)
      : [model.unknown('consumer group')]);
    if (!this.group) return;
    const { problems, notices = [] } = this.group;
    keyed($('.problems', root), [...problems, ...notices], (text) => text,
      (text) => el('li', { class: problems.includes(text) ? null : 'notice' }),
      (li, text) => sayWithLinks(li, withIds(model.readable(causeOf(text)))));
    this.#showFailing();
    this.#showWorkers();
  }

  /** Attempts and errors change without a sign in the stream, so it asks while some fail. */
  #showFailing() {
    const version = this.group.failingMessages && this.model.heardAt;
    const { answer, failure } =
      this.query.get(this.path, version, () => get(`${this.path}/failing?limit=${FAILING_MAX}`));
    const { messages = [], total } = answer ?? {};
    say($('.of-failing', root), failure?.message ?? (!answer ? 'loading…' : !total ? 'none'
      : total > messages.length ? `the oldest ${messages.length} of ${count(total)}`
      : count(total)));
    if (answer) this.list.show(messages);
  }

  #row({ id, type, partitionKey }) {
    const decide = (action) => (event) => this.#decide(event, action, id);
    return el('li', {},
      el('div', {},
        el('span', {}, ...between(' · ', [keyLink(partitionKey), type, idLink(id)])),
        el('strong'), el('small')),
      el('span', { class: 'actions for-admin' },
        el('button', { onclick: decide('retry-now') }, 'Retry now'),
        el('button', { onclick: decide('give-up') }, 'Give up…')));
  }

  #update(li, message, isGone) {
    const { lastError, failingSince, givenUp } = message;
    if (givenUp) for (const button of li.querySelectorAll('button')) button.ariaDisabled = 'true';
    say($('strong', li), lastError ?? 'Its error is not known here.');
    say($('small', li), isGone ? 'It is no longer listed as failing.' : [
      attemptsOf(givenUp ? { attempts: message.attempts } : message, this.model.now),
      givenUp && 'given up, and about to become a dead letter',
      failingSince && `failing since ${dateTime(failingSince)}`,
    ].filter(Boolean).join(' · '));
  }

  #showWorkers() {
    const { group: { workers, workersUnknown, paused }, model } = this;
    say($('.of-workers', root), workersUnknown ? 'Workers are not stored in the database.'
      : workers.length ? '' : 'none on this node, or on a node that it reaches');
    say($('.pause', root), paused ? 'Resume the group' : 'Pause the group');
    keyed($('tbody', root), workers, ({ node, name }) => `${node} ${name}`,
      ({ node }) => el('tr', {}, el('th', { scope: 'row' }), el('td'), el('td', { class: 'number' },
        el('button', {
          class: 'command for-admin',
          onclick: (event) => this.#pause(event, event.target.isPaused, node),
        }))),
      (tr, worker) => {
        const [name, node] = [model.workerName(worker), worker.nodeName ?? model.name(worker.node)];
        const button = $('button', tr);
        say(tr.children[0], name === node ? name : `${name} on ${node}`);
        say(tr.children[1], worker.state);
        Object.assign(button, { isPaused: isPausing(worker), hidden: Boolean(paused) });
        say(button, button.isPaused ? 'Resume' : 'Pause');
      });
  }

  #pause(event, isPaused, worker) {
    const query = worker ? `?${new URLSearchParams({ worker })}` : '';
    this.#run(event, async () => {
      say(status, 'Waiting for the workers…');
      const { workers } = await post(`${this.path}/${isPaused ? 'resume' : 'pause'}${query}`);
      const others = workers.filter(({ node, state }) =>
        (!worker || node === worker) && (state === 'paused') === isPaused);
      return `The ${worker ? 'worker' : 'group'} is marked as ${isPaused ? 'resumed' : 'paused'}.${
        !others.length ? '' : ` ${isPaused ? 'Still paused' : 'Not paused yet'}: ${
          list(others.map((other) => this.model.workerName(other)))}.`}`;
    });
  }

  #decide(event, action, id) {
    const { path } = this;
    this.#run(event, async () => {
      const givesUp = action === 'give-up';
      if (givesUp && !await ask({
        title: 'Give up this message?',
        effect: 'It becomes a dead letter, and the later messages with its key are handled first.',
        button: 'Give up',
      })) return '';
      const { pending } = await post(`${path}/failing/${action}?${new URLSearchParams({ id })}`);
      return pending ? 'The decision is stored, and takes effect when a worker reads it.'
        : givesUp ? 'The message was given up.' : 'The message is being tried again.';
    });
  }

  async #run(event, action) {
    await run(event, action, this.dialog.reporter());
    this.query.refresh();
    this.draw(this.model);
  }
}

function about(group, model) {
  const { topic, name, paused, deadLetters, lagMessages, lagSeconds } = group;
  const waiting = waitingOf(group);
  return between(' · ', [
    [toBrowse(topic), model.topicName(topic)],
    paused && 'paused',
    lagMessages === undefined ? 'unknown lag'
      : lagMessages ? `${waiting}, the oldest for ${span(lagSeconds * 1000)}` : waiting,
    deadLetters ? [toLetters({ topic, name }), plural(deadLetters, 'dead letter')]
      : 'no dead letters',
  ]);
}
