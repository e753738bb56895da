// What the page shows is in the fragment of its address, such as #topic=orders&tab=keys. Controls
// only change the address, and the views follow it, so a reload and the Back button need no code.
// A browser does not send the fragment, so the keys in it reach no log of the page's requests.
import { el, set } from './dom.js';

const parse = () => Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
const format = (parts) =>
  `#${new URLSearchParams(Object.entries(parts).filter(([, value]) => value))}`;

/** The parts of the current address. `at` is the section to scroll to. */
export let address = parse();

let changed = () => {};

export function onAddress(handler) {
  changed = handler;
  addEventListener('popstate', ({ state }) => {
    address = parse();
    changed();
    // The browser restores the scroll position, except for an address that was typed.
    if (!state) reveal();
  });
}

/** Changes some parts, and removes the empty ones. Typing replaces the entry of the history. */
export function go(changes, { replace } = {}) {
  const next = format({ ...address, ...changes });
  const method = replace || next === format(address) ? 'replaceState' : 'pushState';
  history[method](history.state ?? {}, '', next);
  address = parse();
  changed();
  if (changes.at) reveal();
}

export function reveal() {
  const section = address.at && document.getElementById(address.at);
  if (!section) return;
  const { top } = section.getBoundingClientRect();
  if (top < 0 || top > innerHeight / 2) section.scrollIntoView();
}

/** A click keeps the rest of the view. A copy of the link, or a new tab, has only `changes`. */
export function link(changes, ...children) {
  return el('a', {
    href: format(changes),
    onclick(event) {
      if (event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
      event.preventDefault();
      go(changes);
    },
  }, ...children);
}

const wordsOf = (name) => address[name]?.split(' ') ?? [];

/** A part can list names without spaces, such as the topics whose rows are open. */
export const switches = (name) => ({
  has: (word) => wordsOf(name).includes(word),
  last: () => wordsOf(name).at(-1),
  flip(word) {
    const words = new Set(wordsOf(name));
    if (!words.delete(word)) words.add(word);
    go({ [name]: [...words].join(' ') });
  },
});

/** The sections that show all their rows. */
export const expanded = switches('all');

/** Shows a part in a field when the part has changed. Until then, the field keeps what is typed. */
export function mirror(field, value = '') {
  if (field.mirrored !== value && field.value !== value) field.value = value;
  field.mirrored = value;
}

/** Ties a field that filters a list to a part. Returns a function that reads it. */
export function filter(field, name, resets = {}) {
  field.addEventListener('input', () => go({ [name]: field.value, ...resets }, { replace: true }));
  return () => {
    mirror(field, address[name]);
    return address[name] ?? '';
  };
}

/**
 * The buttons Previous and Next of a list that the node can page only forward. Without the pages
 * before, as after a reload, the first button leads to the first page.
 */
export class Pager {
  earlier = new Map();

  constructor(root, name, change = go) {
    this.name = name;
    [this.back, this.forth] = ['.previous', '.next'].map((button) => root.querySelector(button));
    this.back.addEventListener('click', () => change({ [name]: this.previous }));
    this.forth.addEventListener('click', () => {
      this.earlier.set(`${this.list} ${this.next}`, this.start);
      change({ [name]: this.next });
    });
  }

  get start() {
    return address[this.name] ?? '';
  }

  get previous() {
    return this.earlier.get(`${this.list} ${this.start}`);
  }

  /** `list` tells lists apart that use these buttons. */
  show(list, next) {
    Object.assign(this, { list, next });
    this.back.textContent = this.start && this.previous === undefined ? 'First' : 'Previous';
    set(this.back, { disabled: !this.start });
    set(this.forth, { disabled: !next });
  }
}
