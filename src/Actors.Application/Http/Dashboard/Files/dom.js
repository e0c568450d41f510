// Elements are built from text only, never from markup. So users' text stays text.

const SVG = "http://www.w3.org/2000/svg";

/** @type {(id: string) => HTMLElement} */
export const byId = id => document.getElementById(id);

export const html = (tag, attributes, ...children) => fill(document.createElement(tag), attributes, children);

export const svg = (tag, attributes, ...children) => fill(document.createElementNS(SVG, tag), attributes, children);

function fill(element, attributes, children) {
  set(element, attributes);
  element.append(...children);
  return element;
}

/** Sets attributes, and event listeners for names such as "onclick". Null and false remove an attribute. */
export function set(element, attributes) {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (typeof value === "function")
      element.addEventListener(name.slice(2), value);
    else if (value === null || value === undefined || value === false)
      element.removeAttribute(name);
    else if (element.getAttribute(name) !== String(value === true ? "" : value))
      element.setAttribute(name, value === true ? "" : value);
  }
}

export function say(element, text) {
  if (element.textContent !== text)
    element.textContent = text;
}

/** The first click on a button that deletes asks, and the second one confirms. */
export function isConfirmed(button) {
  const wasAsked = button.textContent !== "Delete";
  say(button, "Really delete?");
  return wasAsked;
}

/**
 * Makes the children of an element match the items. A child stays while its item stays, so it keeps the focus, and changes of it can be
 * animated.
 * @template Item
 * @param {any} parent
 * @param {Iterable<Item>} items
 * @param {(item: Item, index: number) => unknown} key
 * @param {(item: Item) => Node} create
 * @param {(child: any, item: Item) => void} update
 */
export function keyed(parent, items, key, create, update) {
  const old = parent.items ?? new Map();
  const now = new Map();
  const named = [...items].map((item, i) => [key(item, i), item]);
  const names = new Set(named.map(([name]) => name));
  for (const [name, child] of old) {
    if (!names.has(name))
      child.remove();       // first, because a child that is moved loses the focus
  }
  let place = parent.firstChild;
  for (const [name, item] of named) {
    const child = old.get(name) ?? create(item);
    old.delete(name);
    now.set(name, child);
    update(child, item);
    if (child === place)
      place = place.nextSibling;
    else
      parent.insertBefore(child, place);
  }
  for (const child of old.values())
    child.remove();
  parent.items = now;
}
