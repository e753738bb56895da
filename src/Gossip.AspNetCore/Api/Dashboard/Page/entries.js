// A sample of the newest entries; they hold still under a pointer. And a line to publish one.
import { link } from './address.js';
import { run } from './commands.js';
import { $, el, keyed, say, set } from './dom.js';
import { post } from './feed.js';
import { toMessage } from './links.js';
import { clock } from './words.js';

const TOPICS = 200;

export class Entries {
  constructor(root) {
    this.root = root;
    this.list = $('ol', root);
    const hold = $('.hold', root);
    hold.addEventListener('click', () => {
      this.held = !this.held;
      set(hold, { 'aria-pressed': String(this.held) });
      say(hold, this.held ? 'Resume' : 'Pause');
    });
    $('form', root).addEventListener('submit', (event) => {
      event.preventDefault();
      const { topic, text } = event.target.elements;
      if (text.value) run(event, () => this.#publish(topic.value, text));
    });
  }

  async #publish(topic, input) {
    const { receipts } = await post(`topics/${encodeURIComponent(topic)}/entries`, input.value);
    input.value = '';
    return `The message is stored in entry ${receipts[0].seq} of this node’s log.`;
  }

  draw(model) {
    const form = $('form', this.root);
    // A latest-value topic deletes messages without a key, so it is the last choice.
    const isLatest = ({ name }) => model.values.has(`latest/${name}`);
    const topics = model.userTopics.filter((topic) => !topic.readOnly)
      .sort((a, b) => isLatest(a) - isLatest(b));
    form.hidden = !model.access.publish || Boolean(model.database) || !topics.length;
    keyed($('select', form), topics.slice(0, TOPICS), (topic) => topic.name,
      (topic) => el('option', { value: topic.name }),
      (option, { name }) => say(option,
        name.includes('@') ? model.topicName(name) : `${name} (public)`));
    if (this.held || this.list.matches(':hover')) return;
    const entries = model.latest('entries/');
    keyed(this.list, entries, (entry) => entry.number, (entry) => el('li', {},
      el('time', {}, clock(entry.time)),
      el('span', { class: 'name', title: entry.topic }, model.topicName(entry.topic)),
      el('span', { class: 'who' }, model.name(entry.author)),
      el('code', {}, entry.payloads
        ? link(toMessage(entry.topic, `${entry.position}.0`), textOf(entry)) : 'no messages'),
      followsGap(entry, entries)
        ? el('small', {}, 'Entries before this one are left out.') : null));
  }
}

function followsGap({ number, topic, position }, entries) {
  const before = entries.find((other) => other.topic === topic && other.number < number);
  return before && position > before.position + 1;
}

function textOf({ payloads, text }) {
  return `${text ?? 'binary'}${payloads > 1 ? `  and ${payloads - 1} more` : ''}`;
}
