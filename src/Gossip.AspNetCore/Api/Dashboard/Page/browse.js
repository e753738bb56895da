// The section that looks into one topic, with tabs for its messages, delayed messages and keys.
import { address, go } from './address.js';
import { Delayed } from './delayed.js';
import { $, el, keyed, say, set } from './dom.js';
import { Keys } from './keys.js';
import { toBrowse } from './links.js';
import { Messages } from './messages.js';
import { count } from './words.js';

const TOPICS = 200;

/** An owned topic without messages still has the entries of its policy. */
const freshness = ({ position, newest }) => (position ? newest : 0);

const freshest = (topics) => topics.reduce((a, b) => (freshness(b) > freshness(a) ? b : a));

export class Browse {
  constructor(root) {
    this.root = root;
    this.select = $('select', root);
    const redraw = () => this.draw(this.model);
    const change = (changes) => go({ at: 'browse', topic: this.topic, ...changes });
    this.tabs = {
      messages: new Messages($('#messages'), redraw, change),
      delayed: new Delayed($('#delayed'), redraw, change),
      keys: new Keys($('#keys'), redraw, change),
    };
    this.select.addEventListener('change', () => go(toBrowse(this.select.value, address.tab)));
    for (const button of root.querySelectorAll('[data-tab]'))
      button.addEventListener('click', () => go(toBrowse(this.topic, button.dataset.tab)));
  }

  draw(model) {
    this.model = model;
    this.topic = address.topic ?? defaultTopic(model);
    this.root.hidden = !this.topic;
    const topic = model.values.get(`topics/${this.topic}`);
    const tab = Object.hasOwn(this.tabs, address.tab) ? address.tab : 'messages';
    for (const name of Object.keys(this.tabs)) {
      $(`#${name}`).hidden = name !== tab || !topic;
      set($(`[data-tab=${name}]`, this.root), { 'aria-pressed': String(name === tab) });
    }
    this.tabs.keys.showValue(topic, model);
    if (this.topic) offerTopics(this.select, model, this.topic);
    say($('.unknown', this.root), topic ? '' : model.unknown('topic'));
    if (!topic) return;
    const delayed = this.tabs.delayed.count(topic, model);
    say($('[data-tab=delayed] span', this.root), delayed ? ` (${count(delayed)})` : '');
    this.tabs[tab].draw(topic, model, delayed);
  }
}

/** The choice is kept in the history, so that a reload does not lead to another topic. */
function defaultTopic(model) {
  const topics = model.userTopics.length ? model.userTopics : model.listedTopics;
  const chosen = history.state?.topic;
  if (!topics.length) return undefined;
  if (topics.some(({ name }) => name === chosen)) return chosen;
  history.replaceState({ topic: freshest(topics).name }, '');
  return history.state.topic;
}

/** Topics beyond the first ones are opened from the list of topics. The name '' stands for all. */
export function offerTopics(select, model, chosen, ...first) {
  const listed = model.listedTopics.slice(0, TOPICS).map(({ name }) => name);
  keyed(select, new Set([...first, ...listed, chosen]), (name) => name,
    (name) => el('option', { value: name }),
    (option, name) => say(option, name ? model.topicName(name) : 'all topics'));
  if (select.value !== chosen) select.value = chosen;
}
