// The entities of an application: their states, their last events, and what waits for them.

import { send } from "./api.js";
import { html, keyed, say, set } from "./dom.js";
import { element, messageOf, PagedTable } from "./paged.js";
import { valueOf } from "./value.js";

/** @typedef {{ id: string, lastEvent: number, erased: boolean }} Entry */
/** @typedef {{ name: string, time: string | null, payload: unknown, context: unknown }} Stored */
/** @typedef {Stored & { number: unknown, skipped: boolean }} EntityEvent */
/** @typedef {Stored & { list: string, id: string, subject: string, trouble: string }} Waiting */
/**
 * @typedef {object} Entity
 * @property {string | null} node
 * @property {string} group
 * @property {unknown} state
 * @property {string | null} failure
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

let root = "";              // the path of the journal that has the entities
let reads = 0;              // only the answer to the latest request is shown

element("find-entities", HTMLFormElement).addEventListener("submit", event => {
  event.preventDefault();
  loadIds();
});
choice.addEventListener("change", () => {
  element("entity", HTMLElement).hidden = true;
  loadIds();
});

/** Shows this part if one of the journals has entities. @param {string[]} journals */
export async function showEntities(journals) {
  for (const journal of journals) {
    const path = `/v1/journals/${encodeURIComponent(journal)}`;
    /** @type {{ types: string[] }} */
    const { types } = await (await send("GET", `${path}/entity-types`)).json();
    if (types.length === 0)
      continue;
    root = path;
    element("entities", HTMLElement).hidden = false;
    keyed(choice, types, String, (/** @type {string} */ type) => html("option", { value: type }, type), () => {});
    loadIds();
    return;
  }
}

function loadIds() {
  const empty = prefix.value ? `No id begins with “${prefix.value}”.` : "No such entity has stored anything yet.";
  ids.load({ path: `${root}/entities`, query: { type: choice.value, prefix: prefix.value }, member: "entities", cursor: "after", empty });
}

/** @param {Entry} entry */
function newRow(entry) {
  const type = choice.value;
  const button = html("button", { "aria-pressed": "false" }, entry.id);
  button.addEventListener("click", () => {
    for (const other of ids.body.querySelectorAll("button"))
      set(other, { "aria-pressed": String(other === button) });
    show(type, entry.id);
  });
  const lastEvent = entry.erased ? "erased" : String(entry.lastEvent);
  return html("tr", {}, html("th", { scope: "row" }, button), html("td", { class: "number" }, lastEvent));
}

/** @param {string} type @param {string} id */
async function show(type, id) {
  const number = ++reads;
  const body = element("entity-body", HTMLElement);
  element("entity", HTMLElement).hidden = false;
  say(element("entity-title", HTMLElement), `${type} ${id}`);
  say(note, "Reading…");
  body.replaceChildren();
  try {
    const answer = await send("GET", `${root}/entity?${new URLSearchParams({ type, id })}`, { patience: TIMEOUT });
    /** @type {Entity} */
    const entity = JSON.parse(await answer.text(), keepDigits);
    if (number !== reads)
      return;
    say(note, `${entity.node ? `Its shard is on ${entity.node}` : "No node has its shard"}. It is stored in the group ${entity.group}.`);
    body.append(...partsOf(entity));
  } catch (error) {
    if (number === reads)
      say(note, messageOf(error));
  }
}

/**
 * Keeps a number as it was written, because the browser would round one with more than 15 digits.
 * @param {string} _name @param {unknown} value @param {{ source: string }} [token]
 */
function keepDigits(_name, value, token) {
  const json = /** @type {JSON & { rawJSON?: (text: string) => unknown }} */ (JSON);
  return typeof value === "number" && token && json.rawJSON ? json.rawJSON(token.source) : value;
}

/** @param {Entity} entity */
const partsOf = entity => [
  html("h4", {}, "State"),
  entity.failure ? html("p", { class: "bad" }, `It cannot start: ${entity.failure}`) : jsonOf(entity.state),
  html("h4", {}, "Timers, messages and effects"),
  tableOf("entity-waiting", ["List", "Sent or due (UTC)", "Item"], entity.waiting.map(rowOfItem), "Nothing waits."),
  html("p", { class: "soft" }, entity.remark ?? ""),
  html("h4", {}, "Last events"),
  tableOf("entity-events", ["Number", "Time (UTC)", "Event"], entity.events.map(rowOfEvent), "It has no event."),
];

/** @param {Waiting} item */
const rowOfItem = item => rowOf(item.list, item, `${item.subject}: ${item.name}`, item.trouble);

/** @param {EntityEvent} event */
const rowOfEvent = event => rowOf(JSON.stringify(event.number), event, event.name, event.skipped ? "An operator has skipped it." : "");

/** @param {string} head @param {Stored} stored @param {string} about @param {string} trouble */
const rowOf = (head, stored, about, trouble) => html("tr", {},
  html("th", { scope: "row" }, head),
  html("td", { class: "soft" }, stored.time?.slice(0, "yyyy-mm-ddThh:mm:ss".length).replace("T", " ") ?? "–"),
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
