// The dialog that lists a consumer group's dead letters. Administrators can retry or discard them.
import { Pager, go, link } from './address.js';
import { run } from './commands.js';
import { AddressedDialog, SteadyList, ask } from './dialogs.js';
import { $, el, say } from './dom.js';
import { get, post } from './feed.js';
import { between, groupPath, idLink, keyLink, toMessage, topicAnd } from './links.js';
import { Query } from './query.js';
import { dateTime, plural } from './words.js';

const root = $('#letters');
const status = $('.status', root);

const outcomes = {
  retry: ({ sentBack, unavailable, hasMore }, model) => [
    `Sent ${plural(sentBack, 'message')} back to the group.`,
    unavailable && `${plural(unavailable, 'dead letter')} could not be retried here.`,
    unavailable && model.database && 'A running node may be able to do it.',
    hasMore && 'There are more. Retry again when the group has handled these.',
  ].filter(Boolean).join(' '),
  discard: ({ discarded }) => `Discarded ${plural(discarded, 'dead letter')}.`,
};

const effects = {
  retry: 'The group handles their messages again, after any later ones that it has handled.',
  discard: 'A discarded dead letter cannot be retried, on any node. Its message stays in the '
    + 'topic.',
};

export class LettersDialog {
  dialog = new AddressedDialog(root, 'letters', 'letters-after');
  pager = new Pager(root, 'letters-after');
  query = new Query(() => this.draw(this.model));
  list = new SteadyList($('ol', root), ({ id, copy }) => `${id} ${copy.at}`,
    (letter) => this.#row(letter));

  constructor() {
    for (const action of Object.keys(outcomes))
      $(`.${action}`, root).addEventListener('click', (event) => this.#settle(event, action));
  }

  draw(model) {
    this.model = model;
    const { part, isNew } = this.dialog.follow();
    if (isNew) {
      this.query.forget();
      say(status, '');
    }
    if (!part) return;
    const [topic, name] = topicAnd(part);
    const group = model.values.get(`groups/${part}`);
    const { deadLetters = 0, deadLetterTopic } = group ?? {};
    Object.assign(this, { name, deadLetterTopic, path: groupPath(topic, name) });
    const after = encodeURIComponent(this.pager.start || 0);
    const path = `dashboard/${this.path}/dead-letters?after=${after}`;
    const version = `${deadLetters} ${model.values.get(`topics/${deadLetterTopic}`)?.position}`;
    if (path !== this.query.key) this.list.clear();
    const { answer, failure } = group ? this.query.get(path, version, () => get(path))
      : { failure: { message: model.unknown('consumer group') } };
    const { letters, next } = answer ?? {};
    if (letters) this.list.show(letters);
    if (letters?.length === 0 && this.pager.start && !root.querySelector('li'))
      return go({ 'letters-after': this.pager.previous }, { replace: true });
    const total = Math.max(deadLetters, letters?.length ?? 0);
    say($('h2', root), `Dead letters of ${name} in ${model.topicName(topic)}`);
    say($('.summary', root), failure?.message ?? (!letters ? 'Loading…'
      : total ? `The group has given up on ${plural(total, 'message')}.`
      : 'The group has no dead letters.'));
    $('footer .actions', root).hidden = !total;
    $('.pages', root).hidden = !this.pager.start && !next;
    this.pager.show(part, next);
  }

  #row({ id, error, attempts, copy: { at, time, author, type, key, text } }) {
    const settle = (action) => (event) => this.#settle(event, action, id);
    const tried = `${plural(attempts, 'attempt')} on ${this.model.name(author)}`;
    return el('li', {},
      el('div', {},
        el('span', {}, ...between(' · ', [keyLink(key), type, idLink(id)])),
        el('strong', {}, error),
        link(toMessage(this.deadLetterTopic, at),
          el('code', {}, text === '' ? 'empty' : text ?? 'binary')),
        el('small', {}, `${dateTime(time)} · ${tried}`)),
      el('span', { class: 'actions for-admin' },
        el('button', { onclick: settle('retry') }, 'Retry'),
        el('button', { onclick: settle('discard') }, 'Discard…')));
  }

  /** Retries or discards the dead letter with an id, or all of them. */
  async #settle(event, action, id) {
    const path = id ? `${this.path}/dead-letters/${encodeURIComponent(id)}` : this.path;
    const query = action === 'discard' && !id ? '?all=true' : '';
    const button = action === 'retry' ? 'Retry' : 'Discard';
    const title = `${button} ${id ? 'this dead letter' : `all dead letters of ${this.name}`}?`;
    await run(event, async () => {
      const asks = action === 'discard' || !id;
      if (asks && !await ask({ title, button, effect: effects[action] })) return '';
      return outcomes[action](await post(`${path}/${action}${query}`), this.model);
    }, this.dialog.reporter());
    this.query.refresh();
    this.draw(this.model);
  }
}
