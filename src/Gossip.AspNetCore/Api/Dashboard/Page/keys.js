// Lists the keys of a topic with their values, a page at a time. A key opens its whole value.
import { Pager, address, link, mirror } from './address.js';
import { AddressedDialog } from './dialogs.js';
import { $, el, keyed, say } from './dom.js';
import { get } from './feed.js';
import { describeLatest, summarizeLatest } from './latest.js';
import { topicPath } from './links.js';
import { showBody } from './payload.js';
import { Query } from './query.js';
import { count, plural } from './words.js';

const PAGE = 20;
const VALUE_LENGTH = 500;
const HOLD = /^entities\/(kv|kv-counter|kv-set|\*)$/;

/** For each kind of key, its entity class, and the text of its value with a remark. */
const kinds = {
  keys: {
    type: 'kv',
    describe: ({ value, concurrent }) => ({
      text: value ?? '',
      remark: concurrent.length ? `and ${plural(concurrent.length, 'concurrent value')}` : '',
    }),
  },
  counters: {
    type: 'kv-counter',
    describe: ({ value }) =>
      ({ text: count(value), remark: Number.isSafeInteger(value) ? '' : 'rounded' }),
  },
  sets: {
    type: 'kv-set',
    describe: ({ members }) =>
      ({ text: members.join(', '), remark: plural(members.length, 'member') }),
  },
};

const STARTS = 'Listing keys starts the key-value store for this topic, as gossip kv does.';

const kindOf = () => (Object.hasOwn(kinds, address.kind) ? address.kind : 'keys');

export class Keys {
  dialog = new AddressedDialog($('#value'), 'value');

  constructor(root, redraw, change) {
    Object.assign(this, {
      root, form: $('form', root), pager: new Pager(root, 'after', change),
      query: new Query(redraw), valueQuery: new Query(redraw),
    });
    this.form.addEventListener('submit', (event) => {
      event.preventDefault();
      const { kind, prefix } = this.form.elements;
      this.requested = `${this.topic} ${kind.value}`;
      this.query.refresh();
      change({ kind: kind.value, prefix: prefix.value, after: '' });
    });
  }

  draw(topic, model) {
    const { root, pager } = this;
    this.topic = topic.name;
    const latest = model.values.get(`latest/${topic.name}`);
    const source = this.#sourceOf(topic, model);
    const prefix = address.prefix ?? '';
    mirror(this.form.elements.kind, kindOf());
    mirror(this.form.elements.prefix, prefix);
    $('.kind', root).hidden = Boolean(latest);
    say($('.summary', root), latest ? summarizeLatest(latest) : '');
    const query = new URLSearchParams({ prefix, 'after-key': pager.start, limit: PAGE });
    const { answer, failure } = source.failure ? source
      : this.query.get(`${source.path}?${query}`, source.version, (isWanted) =>
        (latest ? listLatest(source, query) : listEntities(topic.name, source, query, isWanted)));
    const { rows = [], next } = answer ?? {};
    keyed($('tbody', root), rows, ({ key }) => `${source.path} ${key}`,
      ({ key }) => el('tr', {},
        el('th', { scope: 'row' },
          link({ topic: topic.name, tab: 'keys', kind: address.kind, value: key }, key)),
        el('td', {}, el('span'), el('small'))),
      (tr, { text = '', remark }) => {
        say($('span', tr), text.length > VALUE_LENGTH ? `${text.slice(0, VALUE_LENGTH)}…` : text);
        say($('small', tr), remark);
      });
    $('table', root).hidden = !rows.length;
    pager.show(`${source.path} ${prefix}`, next);
    say($('.status', root),
      failure?.message ?? (!answer ? 'Loading…' : rows.length ? '' : 'No keys were found.'));
  }

  showValue(topic, model) {
    const { root } = this.dialog;
    const { part: key, isNew } = this.dialog.follow();
    if (isNew) this.valueQuery.forget();
    if (!key) return;
    const source =
      topic ? this.#sourceOf(topic, model) : { failure: { message: model.unknown('topic') } };
    const { answer, failure } = source.failure ? source
      : this.valueQuery.get(`${source.path} ${key}`, source.version, () => read(source, key));
    say($('h2', root), `Value of ${key}`);
    say($('.status', root), failure?.message ?? answer?.remark ?? 'Loading…');
    $('pre', root).hidden = !answer;
    if (answer && answer !== this.value) showBody($('pre', root), answer.text, answer.base64);
    this.value = answer;
  }

  /**
   * Latest values are in the node's memory. Other keys need a topic actor, which a request starts.
   * Neither a link nor a user who can only look may cause that.
   */
  #sourceOf({ name, position }, model) {
    const latest = model.values.get(`latest/${name}`);
    if (latest)
      return {
        path: `${topicPath(name)}/latest/values`,
        version: `${position} ${latest.keys} ${latest.liveBytes}`,
        describe: (value) => describeLatest(value, model),
      };
    const { type, describe } = kinds[kindOf()];
    const path = `${topicPath(name)}/${kindOf()}`;
    const actor = model.values.get(`actors/${name}/${type}`);
    if (actor || (model.access.admin && this.requested === `${name} ${kindOf()}`))
      return { path, version: `${position} ${actor?.lag}`, describe };
    const need = model.access.admin ? '' : ' On this page, that needs the scope admin.';
    return { failure: { message: STARTS + need } };
  }
}

async function listLatest({ path, describe }, query) {
  const { values, next } = await get(`${path}?${query}`);
  return { rows: values.map((value) => ({ key: value.key, ...describe(value) })), next };
}

async function listEntities(topic, source, query, isWanted) {
  const { keys = [], next } = await list(topic, `${source.path}?${query}`);
  const rows = [];
  for (const key of keys) {
    if (!isWanted()) break;
    rows.push({ key, ...await read(source, key).catch(({ message }) => ({ remark: message })) });
  }
  return { rows, next };
}

/**
 * Starting the key-value store in an owned topic creates a retention hold. Any key has created one
 * already, so a topic without a hold has no keys, and merely looking must not change its retention.
 */
async function list(topic, path) {
  if (topic.includes('@')) {
    const { subscriptions } = await get(`${topicPath(topic)}/subscriptions`);
    if (!subscriptions.some(({ name }) => HOLD.test(name))) return {};
  }
  return get(path);
}

const read = ({ path, describe }, key) => get(`${path}/${encodeURIComponent(key)}`).then(describe);
