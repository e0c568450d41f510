// The persistence ids of an application's journals.

import { showActor } from "./actor.js";
import { send } from "./api.js";
import { html, keyed, say, set } from "./dom.js";
import { showEntities } from "./entities.js";
import { element, PagedTable } from "./paged.js";
import { count } from "./words.js";

/** @typedef {{ name: string, groups: string[] }} Journal */
/** @typedef {{ id: string, highest: number, deletedTo: number, snapshot: number | null, skipped: number }} JournalId */

const choice = element("journal-name", HTMLSelectElement);
const prefix = element("id-prefix", HTMLInputElement);
const onlySkipped = element("only-skipped", HTMLInputElement);
const ids = new PagedTable("ids", newRow);

let groups = "";            // the groups of the cluster when the journals were last read
/** @type {string | null} */
let chosen = null;
/** Changes the count of skipped events in the present row of the chosen id. @type {((change: number) => void) | undefined} */
let countChosen;

element("find-ids", HTMLFormElement).addEventListener("submit", event => {
  event.preventDefault();
  loadJournals();
});
onlySkipped.addEventListener("change", loadIds);
choice.addEventListener("change", () => {
  chosen = null;
  element("actor", HTMLElement).hidden = true;
  loadIds();
});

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
    if (names.length > 0)
      loadIds();
    await showEntities(names);
  } catch (error) {
    groups = "";            // the next event of the node asks again
    ids.fail(error);
  }
}

const root = () => `/v1/journals/${encodeURIComponent(choice.value)}`;

function loadIds() {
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
  const button = html("button", { "aria-pressed": String(entry.id === chosen) }, entry.id);
  const path = root();
  button.addEventListener("click", () => {
    [chosen, countChosen] = [entry.id, countSkipped];
    for (const other of ids.body.querySelectorAll("button"))
      set(other, { "aria-pressed": String(other === button) });
    showActor(path, entry.id, change => countChosen?.(change));
  });
  if (entry.id === chosen)
    countChosen = countSkipped;
  countSkipped(0);
  return html("tr", {}, html("th", { scope: "row" }, button, skipped), html("td", { class: "number" }, String(entry.highest)));
}
