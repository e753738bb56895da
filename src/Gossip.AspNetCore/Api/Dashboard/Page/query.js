// Keeps the answer to a request current, for a view that is drawn about once a second.

/** After a request, the pause is so many times its duration, which bounds the load on the node. */
const PAUSE_FACTOR = 5;

export class Query {
  /** `redraw` is called when an answer or a failure has arrived. */
  constructor(redraw) {
    this.redraw = redraw;
  }

  /**
   * Returns { answer, failure }, which are both missing while the first request runs. It asks at
   * once for another `key`. It asks again if `version` has changed, or if a failure may have ended.
   */
  get(key, version, read) {
    if (key !== this.key) {
      Object.assign(this, { key, result: {} });
      this.#ask(version, read);
    } else if (!this.request && performance.now() >= this.restsUntil
      && (version !== this.version || this.result.failure?.isTransient)) {
      this.#ask(version, read);
    }
    return this.result;
  }

  /** The next call asks again, and keeps the old answer until then. */
  refresh() {
    Object.assign(this, { request: null, restsUntil: 0, version: {} });
  }

  /** The next call asks again, and has no answer until then. */
  forget() {
    Object.assign(this, { request: null, key: undefined });
  }

  async #ask(version, read) {
    const began = performance.now();
    const request = (this.request = {});
    this.version = version;
    const result = await read(() => request === this.request)
      .then((answer) => ({ answer }), (failure) => ({ failure }));
    if (request !== this.request) return;
    const now = performance.now();
    const pause = Math.min(30_000, Math.max(500, PAUSE_FACTOR * (now - began)));
    Object.assign(this, { request: null, result, restsUntil: now + pause });
    this.redraw();
  }
}
