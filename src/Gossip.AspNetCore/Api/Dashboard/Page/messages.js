// Browses the messages of a topic a page at a time, newest first. A row opens the message.
import { address, go, link, mirror } from './address.js';
import { $, el, keyed } from './dom.js';
import { get } from './feed.js';
import { keyLink, sayWithLinks, toBrowse, toMessage, topicPath } from './links.js';
import { Query } from './query.js';
import { bytes, count, dateTime, plural } from './words.js';

const NEWEST = { before: '', from: '', time: '' };

export class Messages {
  constructor(root, redraw, change) {
    Object.assign(this, { root, form: $('form', root), query: new Query(redraw) });
    const show = (changes) => {
      this.query.refresh();
      change({ ...NEWEST, ...changes });
    };
    this.form.addEventListener('submit', (event) => {
      event.preventDefault();
      const { subject, time } = this.form.elements;
      show({ subject: subject.value.trim(), time: time.value && new Date(time.value).getTime() });
    });
    $('.newest', root).addEventListener('click', () => show({}));
    $('.newer', root).addEventListener('click', () => show({ from: this.page.newer }));
    $('.older', root).addEventListener('click', () => show({ before: this.page.older }));
  }

  draw({ name: topic, position }, model, delayed) {
    const { root } = this;
    const { subject, before, from } = address;
    const time = Number(address.time);
    mirror(this.form.elements.subject, subject);
    mirror(this.form.elements.time, time ? dateTime(time).replace(' ', 'T') : '');
    // The field has whole seconds, and the messages of that second belong on the page.
    const place = from ? { from } : before ? { before } : time ? { time: time + 1000 } : {};
    const query = new URLSearchParams({ ...place, ...subject && { subject } });
    const path = `dashboard/${topicPath(topic)}/messages?${query}`;
    // A page that holds the whole topic follows it. Others stay, so that they can be read.
    const follows = this.page && !this.page.older && !this.page.newer && !subject;
    if (follows || path !== this.query.key) this.version = position;
    const { answer: page, failure } = this.query.get(path, this.version, () => get(path));
    this.page = page;
    // The rows stay while the next page loads, so that the buttons below them do not move.
    if (page || failure || topic !== this.topic) {
      keyed($('ol', root), page?.messages ?? [], (row) => `${topic} ${row.at} ${row.bytes}`,
        (row) => rowOf(row, topic, model));
      $('.columns', root).hidden = !page?.messages.length;
      this.topic = topic;
    }
    const hasGrown = !follows && position > page?.newest;
    $('.newest', root).disabled = !failure && !page?.newer && !hasGrown;
    $('.newer', root).disabled = !page?.newer;
    $('.older', root).disabled = !page?.older;
    sayWithLinks($('.status', root), !page ? [failure?.message ?? 'Loading…'] : [
      statusOf(page, hasGrown),
      ...delayed && !page.messages.length
        ? [' ', [toBrowse(topic, 'delayed'), `It has ${plural(delayed, 'delayed message')}.`]] : [],
    ]);
  }
}

function statusOf({ messages, searched, older, newer }, hasGrown) {
  if (searched)
    return `Found ${plural(messages.length, 'message')} in ${count(searched)} entries. `
      + 'Go to the next page to continue the search.';
  if (messages.length) return hasGrown && !newer ? 'Newer entries have arrived.' : '';
  if (older || newer) return 'There are no further messages.';
  return address.subject ? 'No message has a matching subject.'
    : 'No published message of this topic is stored here.';
}

function rowOf(row, topic, model) {
  const { at, time, author, type, key, subject, bytes: size, text, deletedKey } = row;
  const isErased = size === undefined;
  const view = { topic, ...toMessage(topic, at) };
  const open = ({ target }) => isErased || target.closest('a') || go(view);
  return el('li', { class: `message${isErased ? ' erased' : ''}`, onclick: open },
    el('span', { class: 'at' }, isErased ? at : link(view, at)),
    el('time', {}, dateTime(time)),
    el('span', { class: 'who' }, model.name(author)),
    el('span', { class: 'type' }, type),
    el('span', { class: 'key' }, keyLink(key)),
    el('span', { class: 'subject' }, subject),
    el('code', { class: text ? null : 'nothing' },
      isErased ? 'erased' : deletedKey ? `deletes ${deletedKey}`
        : text === '' ? 'empty' : text ?? 'binary'),
    el('span', { class: 'number' }, isErased ? '' : bytes(size)));
}
