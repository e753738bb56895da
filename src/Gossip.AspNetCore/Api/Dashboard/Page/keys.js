// Lists the keys of a topic with their values, a page at a time.
import { $, el, say } from './dom.js';
import { get } from './feed.js';
import { listLatest, summarizeLatest } from './latest.js';
import { count, plural } from './words.js';

const PAGE = 20;
const VALUE_LENGTH = 500;
const HOLD = /^entities\/(kv|kv-counter|kv-set|\*)$/;

/** For each kind of key, the text of its value and a remark. */
const values = {
  keys: ({ value, concurrent }) => [
    value ?? '',
    concurrent.length ? `and ${plural(concurrent.length, 'concurrent value')}` : '',
  ],
  counters: ({ value }) => [count(value), Number.isSafeInteger(value) ? '' : 'rounded'],
  sets: ({ members }) => [members.join(', '), plural(members.length, 'member')],
};

export class Keys {
  constructor(root) {
    this.root = root;
    this.form = $('form', root);
    this.form.addEventListener('submit', (event) => {
      event.preventDefault();
      const { kind, prefix } = this.form.elements;
      Object.assign(this, { kind: kind.value, prefix: prefix.value });
      this.#load(['']);
    });
    $('.previous', root).addEventListener('click', () => this.#load(this.starts.slice(0, -1)));
    $('.next', root).addEventListener('click', () => this.#load([...this.starts, this.next]));
  }

  /**
   * Latest values are in the node's memory, so they are listed at once. For other topics, the first
   * request makes the node read the whole topic.
   */
  open(topic, model) {
    const isLatest = model.values.has(`latest/${topic}`);
    Object.assign(this, { topic, model, isLatest, request: null, starts: [], next: null });
    $('.kind', this.root).hidden = isLatest;
    this.#show([], 'Listing keys starts the key-value store for this topic, as gossip kv does.');
    this.draw(model);
    if (isLatest) this.form.requestSubmit();
  }

  draw(model) {
    const latest = model.values.get(`latest/${this.topic}`);
    if (Boolean(latest) !== this.isLatest) return this.open(this.topic, model);
    say($('.summary', this.root), latest ? summarizeLatest(latest) : '');
  }

  /** `starts` has the key after which each page begins, up to the wanted one. */
  async #load(starts) {
    const query = new URLSearchParams(
      { prefix: this.prefix, 'after-key': starts.at(-1), limit: PAGE });
    say($('.status', this.root), 'Loading…');
    const request = (this.request = this.isLatest
      ? listLatest(this.topic, query, this.model)
      : listEntities(this.topic, this.kind, query, () => request === this.request));
    const { rows = [], next, failure } = await request.catch((failure) => ({ failure }));
    if (request !== this.request) return;
    Object.assign(this, { starts, next });
    this.#show(rows, failure?.message ?? (rows.length ? '' : 'No keys were found.'));
  }

  #show(rows, status) {
    $('tbody', this.root).replaceChildren(...rows.map(([key, text, remark]) => el('tr', {},
      el('th', { scope: 'row' }, key),
      el('td', {}, text.length > VALUE_LENGTH ? `${text.slice(0, VALUE_LENGTH)}…` : text,
        el('small', {}, remark)))));
    $('table', this.root).hidden = !rows.length;
    $('.previous', this.root).disabled = this.starts.length < 2;
    $('.next', this.root).disabled = !this.next;
    say($('.status', this.root), status);
  }
}

async function listEntities(topic, kind, query, isWanted) {
  const path = `topics/${encodeURIComponent(topic)}/${kind}`;
  const { keys = [], next } = await list(topic, `${path}?${query}`);
  const rows = [];
  for (const key of keys) {
    if (!isWanted()) break;
    rows.push([key, ...await valueOf(path, key, values[kind])]);
  }
  return { rows, next };
}

/**
 * Starting the key-value store in an owned topic creates a retention hold. Any key has created one
 * already, so a topic without a hold has no keys, and merely looking must not change its retention.
 */
async function list(topic, path) {
  if (topic.includes('@')) {
    const { subscriptions } = await get(`topics/${encodeURIComponent(topic)}/subscriptions`);
    if (!subscriptions.some(({ name }) => HOLD.test(name))) return {};
  }
  return get(path);
}

/** A browser would resolve the keys . and .. as parts of the path. */
const valueOf = (path, key, describe) => (/^\.\.?$/.test(key)
  ? ['', 'A browser cannot read this key.']
  : get(`${path}/${encodeURIComponent(key)}`).then(describe, (failure) => ['', failure.message]));
