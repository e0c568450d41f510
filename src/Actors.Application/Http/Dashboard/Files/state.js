// What typed state machines have stored: the shard keys of a keyspace, and the collections, messages and timers of one key or group.

import { html, keyed, say } from "./dom.js";
import { element, PagedTable, press } from "./paged.js";
import { followPlace, go, place } from "./place.js";
import { storedValueOf, valueOf } from "./value.js";
import { bytes, dateAndTime } from "./words.js";

/** @typedef {{ kind: string, name: string }} Space */
/** @typedef {{ key?: string, keyBase64?: string }} ShardKey */
/** @typedef {{ kind: string, name: string, countText: string }} Collection */
/** @typedef {ShardKey & { value?: string, valueBase64?: string, size: number, isCut: boolean }} Item */
/** @typedef {{ list: string, time: ?string, text: string, command?: string, commandBase64?: string }} Waiting */

const section = element("state", HTMLElement);
const choice = element("state-space", HTMLSelectElement);
const typedKey = element("state-key", HTMLInputElement);
const keysPane = element("shard-keys-pane", HTMLElement);
const statePane = element("state-pane", HTMLElement);
const itemsPane = element("items-pane", HTMLElement);
const shardKeys = new PagedTable("shard-keys", newKeyRow);
const collections = new PagedTable("collections", newCollectionRow);
const items = new PagedTable("items", newItemRow);
const waiting = new PagedTable("waiting", newWaitingRow);

/** The shard key whose state is shown, as a query. Empty for a group. @type {Record<string, string>} */
let shown = {};
let hasSpaces = false;

// These requests need the right to operate, and the node logs them. So the page sends them only when its address names a space.
element("find-state", HTMLFormElement).addEventListener("submit", event => {
  event.preventDefault();
  go({ state: choice.selectedOptions[0].text, "state-key": isKeyspace() ? typedKey.value : null });
});
choice.addEventListener("change", () => go({ state: null, "state-key": null }));
followPlace(["state", "state-key"], show);

/**
 * Shows this part if the cluster has typed state machines.
 * @param {Space[]} spaces Their groups and keyspaces.
 */
export function showTypedSpaces(spaces) {
  section.hidden = spaces.length === 0;
  keyed(choice, spaces, pathOf, (/** @type {Space} */ space) => html("option", { value: pathOf(space) }, space.name), () => {});
  typedKey.hidden = !isKeyspace();
  if (spaces.length > 0 && !hasSpaces)
    show();
  hasSpaces = spaces.length > 0;
}

/** @param {Space} space */
const pathOf = space => `/v1/${space.kind}s/${encodeURIComponent(space.name)}`;

const isKeyspace = () => choice.value.startsWith("/v1/keyspaces/");

function show() {
  const named = [...choice.options].find(option => option.text === place("state"));
  const key = place("state-key");
  choice.value = named?.value ?? choice.value;
  typedKey.hidden = !isKeyspace();
  typedKey.value = key;
  statePane.hidden = true;
  keysPane.hidden ||= !named || !isKeyspace();
  press(shardKeys, key);
  if (!named)
    return;
  if (!isKeyspace())
    showState(`Group ${named.text}`, {});
  else if (key)
    showState(key, { key });
  else
    showKeys();
}

/**
 * In the address, an empty key stands for the list of keys.
 * @param {string} key
 */
const openKey = key => key ? go({ "state-key": key }) : showState(key, { key });

function showKeys() {
  keysPane.hidden = false;
  shardKeys.load({ path: `${choice.value}/shard-keys`, query: {}, member: "keys", cursor: "from", empty: "No shard key has data yet." });
}

/**
 * @param {string} title
 * @param {Record<string, string>} query
 */
function showState(title, query) {
  shown = query;
  statePane.hidden = false;
  itemsPane.hidden = true;
  say(element("state-name", HTMLElement), title);
  collections.load({ path: `${choice.value}/state`, query, member: "collections", cursor: "from", empty: "No collection has items." });
  waiting.load({ path: `${choice.value}/state/waiting`, query, member: "items", cursor: "from", empty: "No message or timer waits." });
}

/** @param {Collection} collection */
function showItems({ kind, name }) {
  itemsPane.hidden = false;
  say(element("items-title", HTMLElement), `Items of the ${kind} ${name}`);
  const query = { ...shown, kind, name };
  items.load({ path: `${choice.value}/state/items`, query, member: "items", cursor: "from", empty: "It has no items any more." });
}

/**
 * @param {{ body: HTMLElement }} table
 * @param {string} text
 * @param {() => void} open
 */
function newChoice(table, text, open) {
  const button = html("button", { "aria-pressed": "false" }, text || "(empty)");
  button.addEventListener("click", () => {
    open();
    press(table, button.textContent);
  });
  return button;
}

/**
 * @param {string | undefined} text
 * @param {string | undefined} base64
 */
const textOf = (text, base64) => text === undefined ? valueOf(`${base64} (base64)`) : storedValueOf(text);

/**
 * @param {ShardKey} entry
 * @returns {Node}
 */
function newKeyRow({ key, keyBase64 }) {
  const name = key === undefined ? textOf(key, keyBase64) : newChoice(shardKeys, key, () => openKey(key));
  return html("tr", {}, html("th", { scope: "row" }, name));
}

/**
 * @param {Collection} collection
 * @returns {Node}
 */
function newCollectionRow(collection) {
  const { kind, name, countText } = collection;
  const title = kind === "counter" ? html("span", {}, name) : newChoice(collections, name, () => showItems(collection));
  return html("tr", {}, html("th", { scope: "row" }, title), html("td", {}, kind), html("td", { class: "count" }, countText));
}

/** @param {Item} item */
function newItemRow(item) {
  const note = item.isCut ? [html("small", { class: "soft" }, `Cut: the item has ${bytes(item.size)}.`)] : [];
  return html("tr", {},
    html("th", { scope: "row", class: "stored" }, textOf(item.key, item.keyBase64)),
    html("td", { class: "stored" }, textOf(item.value, item.valueBase64), ...note));
}

/** @param {Waiting} item */
function newWaitingRow(item) {
  const time = item.time ? dateAndTime(item.time) : "";
  return html("tr", {},
    html("th", { scope: "row" }, item.text), html("td", {}, item.list), html("td", {}, time),
    html("td", { class: "stored" }, textOf(item.command, item.commandBase64)));
}
