// The entities of an application: their states, their last events, and what waits for them.

import { send } from "./api.js";
import { html, keyed, say, set } from "./dom.js";
import { reveal } from "./focus.js";
import { showIndexes } from "./indexes.js";
import { cluster, isPresent } from "./model.js";
import { element, messageOf, PagedTable, press } from "./paged.js";
import { addressWith, followPlace, go, place, select } from "./place.js";
import { keepDigits, valueOf } from "./value.js";
import { dateAndTime, utc } from "./words.js";

/** @typedef {{ id: string, lastEvent: number, erased: boolean }} Entry */
/** @typedef {{ name: string, time: string | null, payload: unknown, context: unknown }} Stored */
/** @typedef {Stored & { number: unknown, skipped: boolean }} EntityEvent */
/** @typedef {Stored & { list: string, id: string, subject: string, trouble: string }} Waiting */
/**
 * @typedef {object} Entity
 * @property {string | null} node
 * @property {string} persistenceId
 * @property {string} group
 * @property {unknown} state
 * @property {string | null} failure
 * @property {string | null} holder
 * @property {EntityEvent[]} events
 * @property {Waiting[]} waiting
 * @property {string | null} remark
 */

/** The time for a replay, in milliseconds. */
const TIMEOUT = 60_000;

const choice = element("entity-type", HTMLSelectElement);
const prefix = element("entity-prefix", HTMLInputElement);
const note = element("entity-note", HTMLElement);
const ids = new PagedTable("entity-ids", newRow);

let journal = "";           // the one that has the entities
let reads = 0;              // only the answer to the latest request is shown
/** The node of the shown entity when it was read, and the line that says so. @type {?{ node: ?string, line: string }} */
let read = null;

element("find-entities", HTMLFormElement).addEventListener("submit", event => {
  event.preventDefault();
  go({ entities: prefix.value });
});
choice.addEventListener("change", () => go({ type: choice.value, entities: prefix.value, entity: null }));
element("entity-again", HTMLButtonElement).addEventListener("click", show);
followPlace(["type", "entities"], loadIds);
followPlace(["type", "entity"], show);

/** Shows this part if one of the journals has entities. @param {string[]} journals */
export async function showEntities(journals) {
  for (const name of journals) {
    /** @type {{ types: string[] }} */
    const { types } = await (await send("GET", `${pathOf(name)}/entity-types`)).json();
    if (types.length === 0)
      continue;
    const isFirst = !journal;
    journal = name;
    element("entities", HTMLElement).hidden = false;
    keyed(choice, types, String, (/** @type {string} */ type) => html("option", { value: type }, type), () => {});
    loadIds();
    showIndexes(name);
    if (isFirst)
      show();
    return;
  }
}

/** A read may replay all events, so the page repeats none by itself. It says when the entity must have moved. */
export function markOldEntity() {
  if (!read?.node || cluster.isLost)
    return;
  const { node, line } = read;
  const member = cluster.application?.members.find(each => each.name === node);
  const isThere = member?.client ? member.reachable : isPresent(node);
  if (isThere)
    return;
  say(note, `This may be old, because ${node} has not answered at some time since. ${line}`);
  set(note, { "data-tone": "warn" });
}

/** @param {string} name */
const pathOf = name => `/v1/journals/${encodeURIComponent(name)}`;

function loadIds() {
  if (!journal)
    return;
  select(choice, place("type"));
  prefix.value = place("entities");
  const empty = prefix.value ? `No id begins with “${prefix.value}”.` : "No such entity has stored anything yet.";
  const query = { type: choice.value, prefix: prefix.value };
  ids.load({ path: `${pathOf(journal)}/entities`, query, member: "entities", cursor: "after", empty });
}

/** @param {Entry} entry */
function newRow(entry) {
  const open = () => go({ entity: entry.id });
  const button = html("button", { "aria-pressed": String(entry.id === place("entity")), onclick: open }, entry.id);
  const lastEvent = entry.erased ? "erased" : String(entry.lastEvent);
  return html("tr", {}, html("th", { scope: "row" }, button), html("td", { class: "number" }, lastEvent));
}

async function show() {
  const number = ++reads;
  const pane = element("entity", HTMLElement);
  const body = element("entity-body", HTMLElement);
  const id = place("entity");
  const type = place("type") || choice.value;
  read = null;
  press(ids, id);
  pane.hidden = !id || !journal;
  if (pane.hidden)
    return;
  say(element("entity-title", HTMLElement), `${type} ${id}`);
  say(note, "Reading…");
  set(note, { "data-tone": null });
  body.replaceChildren();
  reveal(pane);
  try {
    const answer = await send("GET", `${pathOf(journal)}/entity?${new URLSearchParams({ type, id })}`, { patience: TIMEOUT });
    /** @type {Entity} */
    const entity = JSON.parse(await answer.text(), keepDigits);
    if (number !== reads)
      return;
    const shard = entity.node ? `its shard was on ${entity.node}` : "no node had its shard";
    read = { node: entity.node, line: `At ${utc(Date.now())}, ${shard}. It is stored in the group ${entity.group}.` };
    say(note, read.line);
    body.append(...partsOf(entity));
    reveal(pane);
  } catch (error) {
    if (number === reads)
      say(note, messageOf(error));
  }
}

/** @param {Entity} entity */
function linkToEvents({ persistenceId }) {
  const changes = { journal, actor: persistenceId, records: null, from: null };
  const link = html("a", { href: addressWith(changes), id: "all-events" }, "All its events");
  link.addEventListener("click", (/** @type {MouseEvent} */ event) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey)
      return;
    event.preventDefault();
    go(changes);
  });
  return link;
}

/** @param {Entity} entity */
const partsOf = entity => [
  entity.holder ? html("p", {}, `It was held by ${entity.holder}.`) : "",
  html("h4", {}, "State"),
  entity.failure ? html("p", { class: "bad" }, `It cannot start: ${entity.failure}`) : jsonOf(entity.state),
  html("h4", {}, "Timers, messages and effects"),
  tableOf("entity-waiting", ["List", "Sent or due", "Item"], entity.waiting.map(rowOfItem), "Nothing waits."),
  html("p", { class: "soft" }, entity.remark ?? ""),
  html("h4", {}, "Last events"),
  tableOf("entity-events", ["Number", "Time", "Event"], entity.events.map(rowOfEvent), "It has no event."),
  html("p", {}, linkToEvents(entity)),
];

/** @param {Waiting} item */
const rowOfItem = item => rowOf(item.list, item, `${item.subject}: ${item.name}`, item.trouble);

/** @param {EntityEvent} event */
const rowOfEvent = event => rowOf(JSON.stringify(event.number), event, event.name, event.skipped ? "An operator has skipped it." : "");

/** @param {string} head @param {Stored} stored @param {string} about @param {string} trouble */
const rowOf = (head, stored, about, trouble) => html("tr", {},
  html("th", { scope: "row" }, head),
  html("td", { class: "soft" }, stored.time ? dateAndTime(stored.time) : "–"),
  html("td", {},
    html("p", { class: "about" }, stored.context ? `${about}, with the context ${JSON.stringify(stored.context)}` : about),
    jsonOf(stored.payload),
    html("p", { class: "bad" }, trouble)));

/** @param {unknown} value */
const jsonOf = value => html("div", { class: "payload" }, value === null ? "" : valueOf(JSON.stringify(value)));

/** @param {string} id @param {string[]} heads @param {HTMLElement[]} rows @param {string} empty */
function tableOf(id, heads, rows, empty) {
  if (rows.length === 0)
    return html("p", { class: "soft" }, empty);
  const head = html("tr", {}, ...heads.map(name => html("th", { scope: "col" }, name)));
  return html("table", { id }, html("thead", {}, head), html("tbody", {}, ...rows));
}
