// The dialog that shows one message with its headers.
import { link } from './address.js';
import { AddressedDialog } from './dialogs.js';
import { $, pairs, say } from './dom.js';
import { get } from './feed.js';
import { keyLink, toFind, topicAnd, topicPath } from './links.js';
import { showBody } from './payload.js';
import { Query } from './query.js';
import { count, dateTime, plural } from './words.js';

const root = $('#message');

/** The headers whose values the search finds. */
const FOUND = ['partition-key', 'message-id', 'dead-letter-id', 'dead-letter-message-id'];

export class MessageDialog {
  dialog = new AddressedDialog(root, 'message');
  query = new Query(() => this.draw(this.model));

  draw(model) {
    this.model = model;
    const { part, isNew } = this.dialog.follow();
    if (isNew) this.query.forget();
    if (!part) return;
    const [topic, at] = topicAnd(part);
    const { answer, failure } = this.query.get(part, null,
      () => get(`dashboard/${topicPath(topic)}/messages/${encodeURIComponent(at)}`));
    say($('h2', root), `Message ${at} of ${model.topicName(topic)}`);
    $('.content', root).hidden = !answer;
    if (!answer) say($('.status', root), failure?.message ?? 'Loading…');
    else if (answer !== this.message) show(answer, model);
    this.message = answer;
  }
}

function show({ id, time, author, bytes, shown, headers, headerCount, text, base64 }, model) {
  pairs($('.facts', root), [
    ['published', `${dateTime(time)}.${String(Math.abs(time % 1000)).padStart(3, '0')}`],
    ['author', `${model.name(author)} (${author})`],
    ['id', link(toFind(id), id)],
  ]);
  pairs($('.headers', root),
    headers.map(([name, value]) => [name, FOUND.includes(name) ? keyLink(value) : value]));
  say($('.of-headers', root), !headerCount ? 'none'
    : headerCount > headers.length ? `the first ${headers.length} of ${count(headerCount)}` : '');
  const format = showBody($('pre', root), text, base64);
  say($('.of-body', root),
    `${format}, ${shown < bytes ? `the first ${count(shown)} of ` : ''}${plural(bytes, 'byte')}`);
  const isCut = shown < bytes || headerCount > headers.length;
  say($('.status', root), isCut ? `The whole message is at GET /entries/${id.split(':')[0]}` : '');
}
