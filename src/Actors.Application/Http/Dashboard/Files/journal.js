// The persistence ids of an application's journals.

import { showActor } from "./actor.js";
import { send } from "./api.js";
import { html, keyed, say } from "./dom.js";
import { showEntities } from "./entities.js";
import { element, PagedTable, press } from "./paged.js";
import { followPlace, go, place, select } from "./place.js";
import { count } from "./words.js";

/** @typedef {{ name: string, groups: string[] }} Journal */
/** @typedef {{ id: string, highest: number, deletedTo: number, snapshot: number | null, skipped: number }} JournalId */

const choice = element("journal-name", HTMLSelectElement);
const prefix = element("id-prefix", HTMLInputElement);
const onlySkipped = element("only-skipped", HTMLInputElement);
const ids = new PagedTable("ids", newRow);

let groups = "";            // the groups of the cluster when the journals were last read
let hasJournals = false;
/** Changes the count of skipped events in the present row of an id. @type {Map<string, (change: number) => void>} */
const counters = new Map();

element("find-ids", HTMLFormElement).addEventListener("submit", event => {
  event.preventDefault();
  go({ ids: prefix.value });
  if (!hasJournals)
    loadJournals();
});
onlySkipped.addEventListener("change", () => go({ ids: prefix.value, skipped: onlySkipped.checked ? "only" : null }));
choice.addEventListener("change", () => go({ journal: choice.value, actor: null, from: null }));
followPlace(["journal", "ids", "skipped"], loadIds);
followPlace(["journal", "actor", "records", "from"], loadActor);

/**
 * Shows this part if the application has a journal. A new journal comes with new groups.
 * @param {string[]} names The groups of the cluster.
 */
export function showJournals(names) {
  if (groups === names.join())
    return;
  groups = names.join();
  loadJournals();
}

async function loadJournals() {
  try {
    /** @type {{ journals: Journal[] }} */
    const { journals } = await (await send("GET", "/v1/journals")).json();
    const names = journals.map(journal => journal.name);
    element("journal", HTMLElement).hidden = names.length === 0;
    keyed(choice, names, String, (/** @type {string} */ name) => html("option", {}, name), () => {});
    const isFirst = !hasJournals;
    hasJournals = names.length > 0;
    loadIds();
    if (isFirst)
      loadActor();
    await showEntities(names);
  } catch (error) {
    groups = "";            // the next event of the node asks again
    ids.fail(error);
  }
}

const root = () => `/v1/journals/${encodeURIComponent(choice.value)}`;

function loadActor() {
  if (!hasJournals)
    return;
  select(choice, place("journal"));
  press(ids, place("actor"));
  showActor(root(), place("actor"), change => counters.get(place("actor"))?.(change));
}

function loadIds() {
  if (!hasJournals)
    return;
  select(choice, place("journal"));
  prefix.value = place("ids");
  onlySkipped.checked = place("skipped") !== "";
  counters.clear();
  const empty = onlySkipped.checked ? "No such actor has skipped events."
    : prefix.value ? `No id begins with “${prefix.value}”.`
    : "No actor has stored anything yet.";
  const query = { prefix: prefix.value, skipped: String(onlySkipped.checked) };
  ids.load({ path: `${root()}/ids`, query, member: "ids", cursor: "after", empty });
}

/** @param {JournalId} entry */
function newRow(entry) {
  const skipped = html("small", { class: "skipped" });
  const countSkipped = (/** @type {number} */ change) => {
    entry.skipped += change;
    say(skipped, entry.skipped > 0 ? `${count(entry.skipped)} skipped` : "");
  };
  const open = () => go({ actor: entry.id, from: null });
  const button = html("button", { "aria-pressed": String(entry.id === place("actor")), onclick: open }, entry.id);
  counters.set(entry.id, countSkipped);
  countSkipped(0);
  return html("tr", {}, html("th", { scope: "row" }, button, skipped), html("td", { class: "number" }, String(entry.highest)));
}
