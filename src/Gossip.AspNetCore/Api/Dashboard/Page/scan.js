// A search for a text. The node reads a bounded part for each request, and this asks for the next.
import { get } from './feed.js';
import { count, plural } from './words.js';

/** It pauses after so many more results, because a common text would fill the page for ever. */
const RESULTS = 100;

export class TextScan {
  constructor(redraw) {
    this.redraw = redraw;
  }

  /** Starts over if the text or the topic is another. Without a text, it only stops. */
  follow(text, topic) {
    if (this.messages && text === this.text && topic === this.topic) return;
    this.running?.abort();
    Object.assign(this, {
      text, topic, messages: [], scanned: 0, total: 0, cursor: null, isOver: false, running: null,
    });
    if (text) this.#run();
  }

  get isRunning() {
    return Boolean(this.running);
  }

  get share() {
    return this.total ? Math.min(1, this.scanned / this.total) : 0;
  }

  get status() {
    const found = plural(this.messages.length, 'message');
    const progress = `Found ${found} in ${count(this.scanned)} of ${count(this.total)} entries.`;
    if (this.isRunning) return this.total ? `Searching… ${progress}` : 'Searching…';
    if (!this.isOver) return this.total ? `${this.reason} ${progress}` : this.reason;
    return `The search is complete. ${this.messages.length
      ? `Found ${found}. For current states, open a key or an id.`
      : 'No message with this text was found.'}`;
  }

  cancel() {
    this.running.abort();
    this.#stop('The search was canceled.');
  }

  resume() {
    this.#run();
    this.redraw();
  }

  async #run() {
    const { signal } = (this.running = new AbortController());
    const enough = this.messages.length + RESULTS;
    while (!this.isOver && this.messages.length < enough) {
      const { text, topic, cursor } = this;
      const query = new URLSearchParams({ text, ...topic && { topic }, ...cursor && { cursor } });
      const { messages, scanned, total, next, failure } =
        await get(`search?${query}`, signal).catch((failure) => ({ failure }));
      if (signal.aborted) return;
      if (failure) return this.#stop(failure.message);
      this.messages.push(...messages);
      Object.assign(this, { scanned, total, cursor: next, isOver: !next });
      this.redraw();
    }
    this.#stop('The search is paused.');
  }

  #stop(reason) {
    Object.assign(this, { running: null, reason });
    this.redraw();
  }
}
