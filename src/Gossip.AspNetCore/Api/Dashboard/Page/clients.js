// The MQTT clients of all nodes, a page at a time. The node does the searching and the paging.
import { Pager, address, filter, go } from './address.js';
import { ClientDialog, nodeOf, waitingOf } from './client.js';
import { $, el, keyed, say } from './dom.js';
import { get } from './feed.js';
import { mark, remark } from './mark.js';
import { Query } from './query.js';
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
  query = new Query(() => this.draw(this.model));
  dialog = new ClientDialog(() => this.query.refresh());

  constructor(root) {
    const restart = { 'clients-after': '' };
    Object.assign(this, {
      root,
      topics: $('[name=topic]', root),
      pager: new Pager(root, 'clients-after'),
      state: filter($('[name=state]', root), 'state', restart),
      search: filter($('input', root), 'clients', restart),
    });
    this.topics.addEventListener('change', () => go({ listener: this.topics.value, ...restart }));
  }

  /** A token that is limited to topics cannot list clients. */
  draw(model) {
    this.model = model;
    this.dialog.draw(model);
    const listeners = model.isLimited ? [] : model.all('mqtt/');
    keyed(this.topics, listeners, ({ topic }) => topic,
      ({ topic }) => el('option', { value: topic }, model.topicName(topic)));
    this.topics.hidden = listeners.length < 2;
    this.root.hidden = listeners.length === 0;
    if (!this.root.hidden) this.#list(address.listener ?? listeners[0].topic);
  }

  #list(topic) {
    const { root, pager } = this;
    const [search, state] = [this.search(), this.state()];
    if (this.topics.value !== topic) this.topics.value = topic;
    const list = { topic, search, ...state && { state } };
    const query = new URLSearchParams({ ...list, next: pager.start, limit: PAGE });
    const { answer, failure } = this.query.get(
      `${query}`, Math.floor(this.model.heardAt / REFRESH), async (isWanted) => {
        if (search) await new Promise((done) => setTimeout(done, TYPING_PAUSE));
        return isWanted() && readPage(query);
      });
    if (!answer && !failure) return;
    const { clients = [], total, next } = answer ?? {};
    if (answer && !clients.length && pager.start)
      return go({ 'clients-after': pager.previous }, { replace: true });
    keyed($('tbody', root), clients, ({ id, user }) => JSON.stringify([id, user, topic]),
      (client) => this.#row(client, topic), (row, client) => this.#fill(row, client));
    $('table', root).hidden = !clients.length;
    pager.show(JSON.stringify(list), next);
    const noun = search || state ? 'matching client' : 'client';
    say($('.summary', root), failure ? '' : `${plural(total, noun)} on all nodes`);
    say($('.status', root), failure?.message ?? (clients.length ? '' : 'No clients were found.'));
  }

  #row({ id, user }, topic) {
    const open = () => go({ client: `${new URLSearchParams({ id, user, topic })}` });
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
