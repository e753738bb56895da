// The dialog that lists a consumer group's dead letters. Administrators can retry or discard them.
import { showMessage } from './detail.js';
import { $, el, keyed, say } from './dom.js';
import { get, post } from './feed.js';
import { dateTime, plural } from './words.js';

const dialog = $('#letters');

const outcomes = {
  retry: ({ sentBack, unavailable, hasMore }) => [
    `Sent ${plural(sentBack, 'message')} back to the group.`,
    unavailable && `This node does not have ${plural(unavailable, 'message')}.`,
    hasMore && 'There are more. Retry again when the group has handled these.',
  ].filter(Boolean).join(' '),
  discard: ({ discarded }) => `Discarded ${plural(discarded, 'dead letter')}.`,
};

class DeadLetters {
  constructor() {
    const on = (button, action) => $(button, dialog).addEventListener('click', action);
    on('.previous', () => this.#load(this.starts.slice(0, -1)));
    on('.next', () => this.#load([...this.starts, this.next]));
    on('.retry', () => this.#settle('retry'));
    on('.discard', () => this.#settle('discard'));
  }

  open(group, model) {
    Object.assign(this, { group, model, starts: [0], next: null, letters: null });
    this.path = `topics/${encodeURIComponent(group.topic)}/groups/`
      + encodeURIComponent(group.name);
    say($('h2', dialog), `Dead letters of ${group.name} in ${model.topicName(group.topic)}`);
    say($('.status', dialog), '');
    dialog.showModal();
    this.draw(model);
  }

  /** Loads the page again when the group's dead letters have changed. */
  draw(model) {
    if (!dialog.open) return;
    const { topic, name, deadLetterTopic } = this.group;
    this.total = model.values.get(`groups/${topic}/${name}`)?.deadLetters ?? 0;
    const version = `${this.total} ${model.values.get(`topics/${deadLetterTopic}`)?.position}`;
    if (!this.request && (version !== this.version || !this.letters)) {
      this.version = version;
      this.#load(this.starts);
    }
    this.#show();
  }

  /** `starts` has the position after which each page begins, up to the wanted one. */
  async #load(starts) {
    const { path } = this;
    const request = (this.request = get(`dashboard/${path}/dead-letters?after=${starts.at(-1)}`));
    const { letters, next, failure } = await request.catch((failure) => ({ failure }));
    if (request !== this.request) return;
    this.request = null;
    if (path !== this.path) return;
    if (failure) return say($('.status', dialog), failure.message);
    if (!letters.length && starts.length > 1) return this.#load(starts.slice(0, -1));
    Object.assign(this, { starts, letters, next });
    this.#show();
  }

  #show() {
    const { letters, model } = this;
    const total = Math.max(this.total, letters?.length ?? 0);
    say($('.summary', dialog), !letters ? 'Loading…'
      : letters.length ? `The group has given up on ${plural(total, 'message')}.`
      : 'The group has no dead letters.');
    keyed($('ol', dialog), letters ?? [], ({ id, copy }) => `${id} ${copy.at}`,
      (letter) => this.#row(letter));
    for (const box of dialog.querySelectorAll('fieldset')) {
      box.hidden = !model.access.admin || !letters?.length;
      box.disabled = Boolean(this.isBusy);
    }
    $('.pages', dialog).hidden = this.starts.length < 2 && !this.next;
    $('.previous', dialog).disabled = this.starts.length < 2;
    $('.next', dialog).disabled = !this.next;
  }

  #row({ id, error, attempts, copy: { at, time, author, type, text } }) {
    const { model } = this;
    const open = () => showMessage(this.group.deadLetterTopic, at, model);
    const facts = [type, dateTime(time), `${plural(attempts, 'attempt')} on ${model.name(author)}`];
    return el('li', {},
      el('div', {},
        el('strong', {}, error),
        el('button', { class: 'quiet', onclick: open },
          el('code', {}, text === '' ? 'empty' : text ?? 'binary')),
        el('small', {}, facts.filter(Boolean).join(' · '))),
      el('fieldset', {},
        el('button', { onclick: () => this.#settle('retry', id) }, 'Retry'),
        el('button', { onclick: () => this.#settle('discard', id) }, 'Discard…')));
  }

  /** Retries or discards the dead letter with an id, or all of them. */
  async #settle(action, id) {
    const what = id ? 'this dead letter' : `all dead letters of ${this.group.name}`;
    if (action === 'discard' && !await confirmDiscard(what)) return;
    const path = id ? `${this.path}/dead-letters/${encodeURIComponent(id)}` : this.path;
    const query = action === 'discard' && !id ? '?all=true' : '';
    this.isBusy = true;
    this.#show();
    say($('.status', dialog),
      await post(`${path}/${action}${query}`)
        .then(outcomes[action], (failure) => failure.message));
    await this.#load(this.starts);
    this.isBusy = false;
    this.#show();
  }
}

function confirmDiscard(what) {
  const question = $('#discard');
  say($('h2', question), `Discard ${what}?`);
  question.returnValue = '';
  question.showModal();
  return new Promise((answer) => question.addEventListener('close',
    () => answer(question.returnValue === 'discard'), { once: true }));
}

export const deadLetters = new DeadLetters();
