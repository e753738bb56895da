// The addresses of the page's views, and links to them.
import { link } from './address.js';
import { el, keyed } from './dom.js';

/** A view below the dialogs is visible only if they close. */
const NO_DIALOGS = { group: '', letters: '', 'letters-after': '', message: '', value: '' };

export const toFind = (find) => ({ ...NO_DIALOGS, at: 'story', find, text: '', in: '' });
export const toSearch = (text, topic) => ({ ...toFind(''), text, in: topic });

export const toBrowse = (topic, tab) => ({
  ...NO_DIALOGS, at: 'browse', topic, tab,
  subject: '', before: '', from: '', time: '', kind: '', prefix: '', after: '',
});

export const toGroup = ({ topic, name }) => ({ group: `${topic}/${name}` });
export const toLetters = ({ topic, name }) =>
  ({ letters: `${topic}/${name}`, 'letters-after': '' });
export const toMessage = (topic, at) => ({ message: `${topic}/${at}` });

/** Splits the value of such a part. Only the topic can contain slashes. */
export function topicAnd(part) {
  const slash = part.lastIndexOf('/');
  return [part.slice(0, Math.max(0, slash)), part.slice(slash + 1)];
}

export const topicPath = (topic) => `topics/${encodeURIComponent(topic)}`;
export const groupPath = (topic, name) => `${topicPath(topic)}/groups/${encodeURIComponent(name)}`;

/** The node cuts a longer header, and what remains would find nothing. */
const isCut = (text) => text.length >= 1000 && text.endsWith('…');

export const keyLink = (key) => (!key ? null : isCut(key) ? key : link(toFind(key), key));

export const shortId = (id) => id.replace(/^([0-9a-f]{12})[0-9a-f]{52}(:\d+)?$/, '$1…$2');
export const idLink = (id) => link(toFind(id), shortId(id));

/** Shows texts and links in a row. A link is [changes, text]. Unchanged links keep their focus. */
export function sayWithLinks(node, parts) {
  keyed(node, parts.filter(Boolean).map((part, place) => ({ part, place })),
    ({ part, place }) => JSON.stringify([place, part]),
    ({ part }) => (Array.isArray(part) ? link(...part) : el('span', {}, part)));
}

/** Turns the ids of messages in a sentence of the node into links. */
export const withIds = (text) => text.split(/\b([0-9a-f]{64}:\d+)\b/)
  .map((part, place) => (place % 2 ? [toFind(part), part] : part));

/** Puts a separator between the parts that are present. */
export const between = (separator, parts) =>
  parts.filter(Boolean).flatMap((part, place) => (place ? [separator, part] : [part]));
