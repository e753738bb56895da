// The MQTT clients of all nodes, a page at a time. The node does the searching and the paging.
import { clientDialog, nodeOf, waitingOf } from './client.js';
import { $, el, keyed, say } from './dom.js';
import { get } from './feed.js';
import { mark, remark } from './mark.js';
import { count, dateTime, plural } from './words.js';

const PAGE = 20;
const REFRESH = 3000;
const TYPING_PAUSE = 250;
const MARKS = { connected: 'well', absent: 'away', unreachable: 'needs' };

/** Only a first page counts the clients, and a later one can stay open for a long time. */
async function readPage(query) {
  const page = await get(`mqtt/clients?${query}`);
  if (!query.get('next')) return page;
  const first = new URLSearchParams({ ...Object.fromEntries(query), next: '', limit: 1 });
  const { total } = await get(`mqtt/clients?${first}`);
  return { ...page, total };
}

export class Clients {
  constructor(root) {
    Object.assign(this, { root, starts: [''], topics: $('[name=topic]', root) });
    const restart = () => this.#load(['']);
    this.topics.addEventListener('change', restart);
    $('[name=state]', root).addEventListener('change', restart);
    $('input', root).addEventListener('input', () => {
      clearTimeout(this.typing);
      this.typing = setTimeout(restart, TYPING_PAUSE);
    });
    $('.previous', root).addEventListener('click', () => this.#load(this.starts.slice(0, -1)));
    $('.next', root).addEventListener('click', () => this.#load([...this.starts, this.next]));
    setInterval(() => {
      const isLive = !document.hidden && !document.body.matches('.lost, .refused');
      if (isLive && !root.hidden && !this.request) this.#load(this.starts);
    }, REFRESH);
  }

  /** A token that is limited to topics cannot list clients. */
  draw(model) {
    this.model = model;
    const listeners = model.isLimited ? [] : model.all('mqtt/');
    keyed(this.topics, listeners, ({ topic }) => topic,
      ({ topic }) => el('option', { value: topic }, model.topicName(topic)));
    this.topics.hidden = listeners.length < 2;
    this.root.hidden = listeners.length === 0;
    if (!this.root.hidden && this.topics.value !== this.topic) this.#load(['']);
  }

  /** `starts` has the place at which each page begins, up to the wanted one. */
  async #load(starts) {
    const { root } = this;
    const [search, state] = [$('input', root).value, $('[name=state]', root).value];
    this.topic = this.topics.value;
    const query = new URLSearchParams(
      { topic: this.topic, search, ...state && { state }, next: starts.at(-1), limit: PAGE });
    const request = (this.request = readPage(query));
    const { clients = [], total, next, failure } = await request.catch((failure) => ({ failure }));
    if (request !== this.request) return;
    this.request = null;
    if (!failure && !clients.length && starts.length > 1) return this.#load(starts.slice(0, -1));
    Object.assign(this, { starts, next });
    keyed($('tbody', root), clients, ({ id, user }) => JSON.stringify([id, user]),
      (client) => this.#row(client), (row, client) => this.#fill(row, client));
    $('table', root).hidden = !clients.length;
    $('.previous', root).disabled = starts.length < 2;
    $('.next', root).disabled = !next;
    const noun = search || state ? 'matching client' : 'client';
    say($('.summary', root), failure ? '' : `${plural(total, noun)} on all nodes`);
    say($('.status', root), failure?.message ?? (clients.length ? '' : 'No clients were found.'));
  }

  #row({ id, user }) {
    const open = () => clientDialog.open(
      { id, user, topic: this.topic }, this.model, () => this.#load(this.starts));
    return el('tr', {},
      el('th', { scope: 'row' }, mark('well'), el('button', { class: 'quiet', onclick: open }, id)),
      ...['wide', null, 'wide', 'wide', 'wide', 'number wide', 'number']
        .map((classes) => el('td', { class: classes })));
  }

  #fill(row, client) {
    const { user, state, address, since, subscriptionCount } = client;
    remark($('.mark', row), MARKS[state]);
    [
      user || '–', state, nodeOf(client, this.model), address ?? 'unknown', dateTime(since),
      subscriptionCount === null ? 'unknown' : count(subscriptionCount), waitingOf(client),
    ].forEach((text, column) => say(row.children[column + 1], text));
  }
}
