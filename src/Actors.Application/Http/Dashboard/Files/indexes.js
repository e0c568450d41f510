// The indexes of an application's entities: their states, and their rows.

import { send } from "./api.js";
import { html, keyed, say, set } from "./dom.js";
import { element, messageOf, PagedTable, PATIENCE } from "./paged.js";
import { followPlace, go, place, select } from "./place.js";
import { keepDigits, valueOf } from "./value.js";
import { count, utc } from "./words.js";

/**
 * @typedef {object} Index
 * @property {string} name
 * @property {string} entity
 * @property {string} state
 * @property {string[]} keys
 * @property {number} rows
 * @property {number} walked
 * @property {number} ids
 * @property {{ id: string, problem: string }[]} findings
 */

const choice = element("index-name", HTMLSelectElement);
const fields = element("index-keys", HTMLElement);
const state = element("index-state", HTMLElement);
const rows = new PagedTable("index-rows", newRow);

let path = "";              // of the journal that has the entities
let entity = "";            // the type whose rows are shown
let loads = 0;              // only the answer to the latest request is shown

element("find-rows", HTMLFormElement).addEventListener("submit", event => {
  event.preventDefault();
  const values = [...fields.querySelectorAll("input")].map(input => input.value);
  const given = values.slice(0, values.findLastIndex(Boolean) + 1);
  go({ index: choice.value, "index-key": given.length > 0 ? JSON.stringify(given) : null });
});
choice.addEventListener("change", () => go({ index: choice.value, "index-key": null }));
followPlace(["index", "index-key"], load);

/** Shows this part if the entities of this journal have an index. @param {string} journal */
export function showIndexes(journal) {
  path = `/v1/journals/${encodeURIComponent(journal)}`;
  return load();
}

async function load() {
  if (!path)
    return;
  const number = ++loads;
  try {
    /** @type {{ indexes: Index[] }} */
    const { indexes } = await (await send("GET", `${path}/indexes`, { patience: PATIENCE })).json();
    if (number === loads)
      show(indexes.filter(index => index.keys.length > 0));
  } catch (error) {
    if (number !== loads)
      return;
    say(state, `These rows are old. ${messageOf(error)}`);
    set(state, { "data-tone": "warn" });
  }
}

/** @param {Index[]} indexes */
function show(indexes) {
  element("indexes", HTMLElement).hidden = indexes.length === 0;
  keyed(choice, indexes.map(index => index.name), String, (/** @type {string} */ name) => html("option", { value: name }, name), () => {});
  select(choice, place("index"));
  const name = place("index") || choice.value;
  const index = indexes.find(each => each.name === name);
  if (!index) {
    say(state, `This node has no index “${name}”.`);
    set(state, { "data-tone": "warn" });
    rows.body.replaceChildren();
    return;
  }
  entity = index.entity;
  const progress = index.state === "building" ? `, and had passed ${count(index.walked)} of at most ${count(index.ids)} ids` : "";
  say(state, `At ${utc(Date.now())}, this index of ${entity} had ${count(index.rows)} rows. Its state was “${index.state}”${progress}.`);
  set(state, { "data-tone": index.state === "ready" ? null : "warn" });
  element("index-findings", HTMLElement).replaceChildren(...index.findings.map(each => html("li", {}, `${each.id}: ${each.problem}`)));
  const key = place("index-key") || "[]";
  showFields(index.keys, key);
  const query = { name: index.name, key };
  rows.load({ path: `${path}/index/rows`, query, member: "rows", cursor: "after", empty: "No row has this key.", reviver: keepDigits });
}

/** One field for each member of the key. @param {string[]} members @param {string} key */
function showFields(members, key) {
  const newField = (/** @type {string} */ name) =>
    html("input", { type: "search", placeholder: name, "aria-label": name, autocomplete: "off", spellcheck: "false" });
  keyed(fields, members, String, newField, () => {});
  const values = valuesIn(key);
  for (const [at, input] of fields.querySelectorAll("input").entries())
    input.value = String(values[at] ?? "");
}

/** The node explains an address that someone has changed by hand. @param {string} key @returns {unknown[]} */
function valuesIn(key) {
  try {
    return JSON.parse(key) ?? [];
  } catch {
    return [];
  }
}

/** @param {{ id: string, row: unknown }} item */
function newRow({ id, row }) {
  const button = html("button", { onclick: () => go({ type: entity, entity: id }) }, id);
  return html("tr", {}, html("th", { scope: "row" }, button), html("td", { class: "payload" }, valueOf(JSON.stringify(row))));
}
