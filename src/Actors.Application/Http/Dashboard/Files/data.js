// Keys and values of the chosen group or keyspace, and the shards of a keyspace.

import { send } from "./api.js";
import { byId, html, isConfirmed, keyed, say } from "./dom.js";
import { once } from "./focus.js";
import { leads, serves } from "./model.js";
import { MoreButton } from "./more.js";
import { followPlace, go, place } from "./place.js";
import { choose, shardsOf } from "./groups.js";
import { valueOf } from "./value.js";
import { bytes, rate } from "./words.js";

const PAGE = 50;

const more = new MoreButton(byId("more"), byId("keys"));

let space = null;
let loads = 0;              // only the answer to the latest request for keys is shown
let edited = null;          // the entry in the dialog; null for a new key

const root = () => `/v1/${space.kind}s/${encodeURIComponent(space.name)}`;

byId("search").addEventListener("submit", event => {
  event.preventDefault();
  go({ keys: byId("prefix").value });
});
followPlace(["keys"], () => space && load());
byId("space").addEventListener("change", event => choose(event.target.selectedOptions[0].space));
byId("add").addEventListener("click", () => edit(null));
byId("edit-delete").addEventListener("click", remove);
byId("edit-cancel").addEventListener("click", () => byId("edit").close());
byId("edit").firstElementChild.addEventListener("submit", save);

/** Shows the keys of the chosen group or keyspace. */
export function showData(stores, chosen) {
  byId("data").hidden = !chosen;
  if (!chosen)
    return;
  keyed(byId("space"), stores, each => `${each.kind} ${each.name}`, each => Object.assign(html("option", {}, each.name), { space: each }), () => {});
  if (chosen.kind !== space?.kind || chosen.name !== space?.name) {
    space = chosen;
    byId("space").selectedIndex = stores.indexOf(chosen);
    load();
  }
  showShards();
}

/** A keyspace may answer with fewer keys than it has, so the page asks until it has the wanted number. */
async function load(path, wanted = PAGE) {
  const prefix = place("keys");
  const number = ++loads;
  if (!path) {
    byId("prefix").value = prefix;
    byId("keys").tBodies[0].replaceChildren();      // rows of another space must not be changed in this one
    more.restart();
  }
  try {
    const answer = await (await send("GET", path ?? `${root()}/keys?limit=${PAGE}&prefix=${encodeURIComponent(prefix)}`)).json();
    if (number !== loads)
      return;
    const body = byId("keys").tBodies[0];
    body.append(...answer.entries.map(newRow));
    const { next } = answer;
    if (next !== null && answer.entries.length < wanted)
      return load(next, wanted - answer.entries.length);
    more.offer(next && (() => load(next)));
    say(byId("data-note"), body.rows.length > 0 ? "" : prefix ? `No key begins with “${prefix}”.` : "There are no keys yet.");
    byId("keys").hidden = body.rows.length === 0;
  } catch (error) {
    if (number === loads)
      more.fail(error.message, () => load(path, wanted));
  }
}

function newRow(entry) {
  const value = entry.value ?? `${atob(entry.valueBase64).length} bytes that are no text`;
  const key = nameOf(entry);
  return html("tr", {},
    html("th", { scope: "row" }, key), html("td", { class: entry.value === undefined ? "soft" : null }, valueOf(value)),
    html("td", { class: "number" }, String(entry.revision)),
    html("td", { class: "actions" }, html("button", { "aria-label": `Change ${key}`, onclick: () => edit(entry) }, "Change")));
}

const nameOf = entry => entry.key ?? `${entry.keyBase64} (base64)`;

/** The path of a key. Every byte that is not a letter or digit is encoded, so that ".." and "/" arrive as they are. */
function pathOf(entry) {
  const key = entry.key === undefined ? Uint8Array.from(atob(entry.keyBase64), c => c.charCodeAt(0)) : new TextEncoder().encode(entry.key);
  return `${root()}/keys/${Array.from(key, byte => /[0-9a-z]/i.test(String.fromCharCode(byte)) ? String.fromCharCode(byte) : `%${byte.toString(16).padStart(2, "0")}`).join("")}`;
}

function edit(entry) {
  edited = entry;
  const isText = !entry || entry.value !== undefined;
  say(byId("edit-title"), entry ? "Change a key" : "Add a key");
  say(byId("edit-error"), isText ? "" : "The value is no text, so it can only be replaced or deleted here.");
  Object.assign(byId("edit-key"), { value: entry ? nameOf(entry) : byId("prefix").value, readOnly: entry !== null });
  byId("edit-value").value = entry?.value ?? "";
  byId("edit-delete").hidden = entry === null;
  say(byId("edit-delete"), "Delete");
  byId("edit").showModal();
  (entry ? byId("edit-value") : byId("edit-key")).focus();
}

function save(event) {
  event.preventDefault();
  const condition = edited ? { "If-Match": `"${edited.revision}"` } : { "If-None-Match": "*" };
  change("PUT", edited ?? { key: byId("edit-key").value }, { headers: { ...condition, "Content-Type": "application/octet-stream" }, body: byId("edit-value").value });
}

function remove(event) {
  if (isConfirmed(event.target))
    change("DELETE", edited, { headers: { "If-Match": `"${edited.revision}"` } });
}

const change = (...request) => once(byId("edit").querySelector(".main"), () => sendChange(...request));

async function sendChange(method, entry, options) {
  try {
    await send(method, pathOf(entry), options);
    byId("edit").close();
    load();
  } catch (error) {
    say(byId("edit-error"), error.message);
  }
}

function showShards() {
  const root = byId("shards");
  root.hidden = space?.kind !== "keyspace";
  if (root.hidden)
    return;
  keyed(root.querySelector("tbody"), shardsOf(space.name), shard => shard.name, newShard, (row, shard) => {
    const members = shard.members.filter(member => serves(member.role));
    say(row.cells[1], [...members.filter(member => leads(member.role)), ...members.filter(member => !leads(member.role))].map(member => member.node).join(", "));
    say(row.cells[2], bytes(shard.stateBytes));
    say(row.cells[3], rate(shard.entriesPerSecond));
  });
}

const newShard = shard => html("tr", {}, html("th", { scope: "row" }, shard.name.slice(shard.keyspace.length + 1)), html("td", {}), html("td", { class: "number" }), html("td", { class: "number" }), html("td", { class: "actions" },
  ...["split", "merge"].map(change => html("button", { "aria-label": `${change} ${shard.name}`, onclick: event => once(event.currentTarget, () => reshape(shard, change)) }, change === "split" ? "Split" : "Merge"))));

async function reshape(shard, change) {
  say(byId("data-note"), `Keys of ${shard.name} move. Reads and writes continue.`);
  try {
    await send("POST", `/v1/keyspaces/${encodeURIComponent(shard.keyspace)}/shards/${encodeURIComponent(shard.name)}/${change}`, { patience: 120_000 });
    say(byId("data-note"), "");
  } catch (error) {
    say(byId("data-note"), error.message);
  }
}
