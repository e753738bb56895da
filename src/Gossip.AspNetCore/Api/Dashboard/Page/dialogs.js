// Dialogs that are open while the address has their part, and the question before an action.
import { address, go } from './address.js';
import { $, keyed, say, set } from './dom.js';

export class AddressedDialog {
  /** Closing the dialog removes the part `name`, and the parts that belong to it. */
  constructor(root, name, ...belonging) {
    Object.assign(this, { root, name });
    root.addEventListener('close', () => {
      // After a refusal, the address stays for the next user.
      if (this.shown && !root.open && !document.body.matches('.refused'))
        go(Object.fromEntries([name, ...belonging].map((part) => [part, ''])));
    });
  }

  /** Opens or closes the dialog. Returns its part, and whether that is another than before. */
  follow() {
    const part = address[this.name];
    const isNew = part !== this.shown;
    this.shown = part;
    if (isNew) {
      this.root.close();
      for (const button of this.root.querySelectorAll('[aria-busy]')) button.ariaBusy = null;
      if (part) this.root.showModal();
    }
    return { part, isNew };
  }

  /** Returns a function that shows an outcome, unless the dialog has another subject by then. */
  reporter() {
    const { shown } = this;
    return (text) => shown === this.shown && say($('.status', this.root), text);
  }
}

const question = $('#question');
$('.cancel', question).addEventListener('click', () => question.close());

// The view that the question is about may be gone.
addEventListener('popstate', () => question.close());

/** Returns null if the user cancels, and otherwise { text } with what was typed into the field. */
export function ask({ title, effect, button, field }) {
  say($('h2', question), title);
  say($('p', question), effect);
  say($('.needs', question), button);
  say($('label span', question), field ?? '');
  $('label', question).hidden = !field;
  $('form', question).reset();
  question.returnValue = '';
  question.showModal();
  return new Promise((answer) => question.addEventListener('close',
    () => answer(question.returnValue ? { text: $('input', question).value } : null),
    { once: true }));
}

/** Longer than the gap of a double click, also for a finger. */
const LINGER = 3000;

/** A pointer can rest on a list for hours, while its rows come and go. */
const ROWS_MAX = 300;

/**
 * A list whose rows have buttons. A row that is gone keeps its place for a while, and as long as it
 * has the focus or the list is under the pointer. So a second click cannot hit the next row.
 */
export class SteadyList {
  rows = new Map();

  constructor(root, keyOf, make, update) {
    Object.assign(this, { root, keyOf, make, update });
  }

  clear() {
    this.rows.clear();
    this.show([]);
  }

  show(items) {
    const { root, rows } = this;
    const now = performance.now();
    const present = new Map(items.map((item) => [this.keyOf(item), item]));
    const isHeld = root.matches(':hover') && rows.size < ROWS_MAX;
    for (const [key, row] of rows) {
      if (present.has(key)) continue;
      row.goneAt ??= now;
      const hasFocus = root.byKey.get(key).contains(document.activeElement);
      if (!isHeld && !hasFocus && now - row.goneAt > LINGER) rows.delete(key);
    }
    for (const [key, item] of present) rows.set(key, { item });
    keyed(root, [...rows], ([key]) => key, ([, { item }]) => this.make(item),
      (li, [, { item, goneAt }]) => {
        li.classList.toggle('gone', Boolean(goneAt));
        for (const button of li.querySelectorAll('button'))
          set(button, { 'aria-disabled': goneAt ? 'true' : null });
        this.update?.(li, item, Boolean(goneAt));
      });
  }
}
