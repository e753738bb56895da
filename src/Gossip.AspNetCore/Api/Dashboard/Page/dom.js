// Elements without a framework. Nothing here ever parses text as markup.
const SVG = 'http://www.w3.org/2000/svg';

export const $ = (selector, root = document) => root.querySelector(selector);
export const el = (tag, attributes, ...children) =>
  fill(document.createElement(tag), attributes, children);
export const svg = (tag, attributes, ...children) =>
  fill(document.createElementNS(SVG, tag), attributes, children);

function fill(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (name.startsWith('on')) node.addEventListener(name.slice(2), value);
    else set(node, { [name]: value });
  }
  node.append(...children.filter((child) => child != null)
    .map((child) => (child instanceof Node ? child : visible(child))));
  return node;
}

/** Control characters are invisible, and some reverse the text around them. */
const CONTROLS = /[\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]/g;

export const visible = (text) => String(text).replace(CONTROLS,
  (control) => `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Writes only attributes that changed: an unchanged page costs no layout. */
export function set(node, attributes) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value === false || value == null) node.removeAttribute(name);
    else if (node.getAttribute(name) !== String(value))
      node.setAttribute(name, value === true ? '' : value);
  }
}

export function say(node, text) {
  const shown = visible(text);
  if (node.textContent !== shown) node.textContent = shown;
}

/** Fills a description list with names and values. */
export const pairs = (list, rows) => list.replaceChildren(
  ...rows.flatMap(([name, value]) => [el('dt', {}, name), el('dd', {}, value)]));

/** One child per item, kept between updates, so that focus, selection and scroll stay. */
export function keyed(parent, items, keyOf, make, update) {
  const old = parent.byKey ?? new Map();
  const wanted = new Map([...items].map((item) => [keyOf(item), item]));
  const focused = parent.contains(document.activeElement) && document.activeElement;
  for (const [key, child] of old) if (!wanted.has(key)) child.remove();
  parent.byKey = new Map();
  let place = parent.firstChild;
  for (const [key, item] of wanted) {
    const child = old.get(key) ?? make(item);
    parent.byKey.set(key, child);
    update?.(child, item);
    if (child === place) place = place.nextSibling;
    else parent.insertBefore(child, place);
  }
  if (focused && focused !== document.activeElement) refocus(focused, parent);
}

/** An element loses the focus when it moves. If it is gone, the Tab key continues nearby. */
function refocus(focused, parent) {
  const heir = focused.isConnected ? focused : parent.closest('dialog, section');
  if (heir !== focused) heir?.setAttribute('tabindex', '-1');
  heir?.focus({ preventScroll: true });
}
