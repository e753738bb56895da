// The section with the results of a search: messages, and what each group has done with them.
import { address, go, link, mirror } from './address.js';
import { offerTopics } from './browse.js';
import { showTimers } from './delayed.js';
import { $, el, keyed, say } from './dom.js';
import { get } from './feed.js';
import {
  between, idLink, keyLink, sayWithLinks, shortId, toBrowse, toFind, toGroup, toLetters, toMessage,
  toSearch,
} from './links.js';
import { mark, remark } from './mark.js';
import { Query } from './query.js';
import { TextScan } from './scan.js';
import { attemptsOf, bytes, dateTime, plural } from './words.js';

/** A row shows so many characters, and opens the rest. */
const TEXT_LENGTH = 400;

const STATES = {
  // A group also finishes a message that its filter passes over.
  handled: ['well', 'finished'],
  waiting: ['away', 'waiting'],
  behind: ['recovering', 'waiting behind'],
  retrying: ['recovering', 'being retried'],
  'dead-letter': ['needs', 'dead letter'],
  discarded: ['away', 'discarded'],
  lost: ['needs', 'lost'],
};

const GIVEN_UP = ['needs', 'given up, and about to become a dead letter'];

export class Story {
  query = new Query(() => this.draw(this.model));
  scan = new TextScan(() => this.draw(this.model));

  constructor(root, box) {
    Object.assign(this, { root, box, topics: $('select', root) });
    const on = (selector, action) => $(selector, root).addEventListener('click', action);
    box.addEventListener('submit', (event) => {
      event.preventDefault();
      const wanted = box.elements.find.value;
      this.query.refresh();
      if (wanted.trim()) go(toFind(wanted));
    });
    this.topics.addEventListener('change', () => go({ in: this.topics.value }));
    on('.search', () => go(toSearch(address.find, address.in)));
    on('.cancel', () => (this.scan.isRunning ? this.scan.cancel() : this.scan.resume()));
    on('.close', () => go({ at: '', find: '', text: '', in: '' }));
  }

  draw(model) {
    this.model = model;
    const { root, scan } = this;
    const { find, text, in: topic } = address;
    mirror(this.box.elements.find, find ?? text);
    root.hidden = !find && !text;
    scan.follow(find ? undefined : text, topic);
    if (!find) this.query.forget();
    const { messages = [], timers = [], status = '' } =
      find ? this.#find(find, topic) : text ? scan : {};
    say($('h2', root), find ? `Search for “${find}”` : `Messages with “${text ?? ''}”`);
    if (!root.hidden) offerTopics(this.topics, model, topic ?? '', '');
    say($('.status', root), status);
    $('.search', root).hidden = !find;
    $('.cancel', root).hidden = Boolean(find) || scan.isOver;
    say($('.cancel', root), scan.isRunning ? 'Cancel' : 'Continue');
    Object.assign($('progress', root), { hidden: Boolean(find) || scan.isOver, value: scan.share });
    keyed($('ol', root), messages,
      (message) => `${message.topic} ${message.id} ${message.position} ${message.note}`,
      (message) => rowOf(message, model), (li, message) => {
        li.classList.toggle('named', messages.length > 1 && isNamed(message, find));
        showGroups(li, message, model);
      });
    $('h3', root).hidden = !timers.length;
    showTimers($('table', root), timers, model);
  }

  /** The stream has no sign of what a group does with one message, so it asks again and again. */
  #find(q, topic) {
    const path = `find?${new URLSearchParams({ q, ...topic && { topic } })}`;
    const { answer, failure } =
      this.query.get(path, Math.floor(this.model.heardAt / 2000), () => get(path));
    return { ...answer, status: answer ? summaryOf(answer) : failure?.message ?? 'Searching…' };
  }
}

/** An id leads to all messages with the same key, so the one that it names is marked. */
const isNamed = ({ id, messageId }, query) => Boolean(query)
  && [id, id.split(':')[0], messageId].includes(query.trim());

function summaryOf({ matchedBy, key, messages, omitted, timers, omittedTimers, warning }) {
  const how = matchedBy !== 'key' && key ? ` through this id and its partition key, “${key}”` : '';
  return [
    messages.length ? `Found ${plural(messages.length + omitted, 'message')}${how}.`
      : `No ${timers.length ? 'published ' : ''}message with this partition key or id was found.`,
    omitted && `The list leaves out ${plural(omitted, 'older message')}.`,
    omittedTimers && `The list leaves out ${plural(omittedTimers, 'later delayed message')}.`,
    warning,
  ].filter(Boolean).join(' ');
}

function rowOf(message, model) {
  const { topic, id, position, time, author, type, partitionKey, messageId, subject } = message;
  const { data, isCut, note } = message;
  const body = data === undefined ? `binary, ${bytes(message.bytes)}` : data === '' ? 'empty'
    : `${data.slice(0, TEXT_LENGTH)}${isCut || data.length > TEXT_LENGTH ? '…' : ''}`;
  return el('li', {},
    el('div', {},
      el('p', {}, el('time', {}, dateTime(time)), ' ', ...between(' · ', [
        type && el('strong', {}, type), link(toBrowse(topic), model.topicName(topic)), subject,
      ])),
      position ? link(toMessage(topic, `${position}.${id.split(':')[1]}`), el('code', {}, body))
        : el('code', {}, body),
      note && el('p', {}, note),
      el('small', {}, ...between(' · ', [
        partitionKey && el('span', {}, 'key ', keyLink(partitionKey)),
        messageId && el('span', {}, 'message id ', keyLink(messageId)),
        el('span', {}, 'id ', idLink(id)),
        `by ${model.name(author)}`,
      ]))),
    el('ul'));
}

function showGroups(row, { topic, groups }, model) {
  keyed(row.lastChild, groups, ({ name }) => name,
    () => el('li', {}, mark('well'), el('span'), el('small')),
    (li, { name, state, behind, lastError, note, givenUp, paused, ...tries }) => {
      const [level, words] = givenUp ? GIVEN_UP : STATES[state] ?? ['away', state];
      remark(li.firstChild, level);
      sayWithLinks(li.children[1], [
        [toGroup({ topic, name }), name], ': ',
        state === 'dead-letter' ? [toLetters({ topic, name }), words] : words,
        ...state === 'behind' ? [' ', behind ? [toFind(behind), shortId(behind)] : 'another'] : [],
        tries.attempts && `, ${attemptsOf(tries, model.now)}`,
        paused && ', and the group is paused',
      ]);
      say(li.lastChild, [lastError, note].filter(Boolean).join('\n'));
    });
}
