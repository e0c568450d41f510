// The events and snapshots of one persistent actor, and the marks of its skipped events.

import { send } from "./api.js";
import { html, say } from "./dom.js";
import { once, reveal } from "./focus.js";
import { element, messageOf, PAGE, PagedTable, PATIENCE } from "./paged.js";
import { go, place, select } from "./place.js";
import { storedValueOf } from "./value.js";
import { bytes, dateAndTime } from "./words.js";

/** @typedef {{ skipped: boolean, by: string, time: string, reason: string }} Mark */
/**
 * @typedef {object} JournalRecord
 * @property {number} sequenceNr
 * @property {string | null} time
 * @property {string} manifest
 * @property {string} adapterManifest
 * @property {string[]} tags
 * @property {number} size
 * @property {boolean} skipped
 * @property {Mark[]} marks
 * @property {string} [payloadText]
 * @property {string} [payloadBase64]
 */

const from = element("records-from", HTMLInputElement);
const choice = element("record-kind", HTMLSelectElement);
const dialog = element("mark", HTMLDialogElement);
const reason = element("mark-reason", HTMLInputElement);
const records = new PagedTable("records", newRow);

/** @type {{ root: string, id: string, onMarked: (change: number) => void }} */
let actor;

element("find-records", HTMLFormElement).addEventListener("submit", event => {
  event.preventDefault();
  search();
});
choice.addEventListener("change", search);
element("records-latest", HTMLButtonElement).addEventListener("click", loadLatest);
element("mark-cancel", HTMLButtonElement).addEventListener("click", () => dialog.close());

/**
 * @param {string} root The path of the journal.
 * @param {string} id The persistence id; empty for none.
 * @param {(change: number) => void} onMarked Learns by how many the skipped events have changed.
 */
export function showActor(root, id, onMarked) {
  const pane = element("actor", HTMLElement);
  actor = { root, id, onMarked };
  pane.hidden = !id;
  if (!id)
    return;
  from.value = place("from");
  select(choice, place("records"));
  say(element("actor-title", HTMLElement), id);
  load().then(() => reveal(pane));
}

function search() {
  go({ records: choice.value === "events" ? null : choice.value, from: from.value });
}

function load() {
  // Payloads come as text, because the browser would round large numbers in JSON.
  const query = { id: actor.id, from: from.value || "0", payloads: "text" };
  const kind = choice.value;
  return records.load({ path: `${actor.root}/${kind}`, query, member: kind, cursor: "from", empty: `There are no such ${kind}.` });
}

/** Shows the last page of events, or the newest snapshot. */
async function loadLatest() {
  try {
    const query = new URLSearchParams({ prefix: actor.id, limit: "1" });
    const { ids: [entry] } = await (await send("GET", `${actor.root}/ids?${query}`, { patience: PATIENCE })).json();
    from.value = String(choice.value === "events" ? Math.max(1, entry.highest - PAGE + 1) : entry.snapshot ?? 0);
    search();
  } catch (error) {
    records.fail(error);
  }
}

/** @param {JournalRecord} record @returns {HTMLElement} */
function newRow(record) {
  const number = record.sequenceNr;
  const path = `${actor.root}/${choice.value}/${number}`;
  const { id } = actor;
  const manifests = [record.manifest, record.adapterManifest].filter(manifest => manifest).join(" / ");
  const payload = record.payloadText === undefined
    ? html("button", { onclick: () => download(path, id, number) }, `Download ${record.payloadBase64 ? "the bytes" : "the large payload"}`)
    : storedValueOf(record.payloadText);
  const change = record.skipped ? "Take back" : "Skip";
  const button = html("button", { "aria-label": `${change}: event ${number}`, onclick: () => askMark(record, path, row) }, change);
  const row = html("tr", { class: record.skipped ? "is-skipped" : null },
    html("th", { scope: "row" }, String(number)),
    html("td", { class: "soft" }, record.time === null ? "–" : dateAndTime(record.time)),
    html("td", {},
      html("p", { class: "about" }, manifests, ...record.tags.map(tag => html("span", { class: "tag" }, tag))),
      html("div", { class: "payload" }, payload),
      ...record.marks.map(mark => html("p", { class: "skipped" }, wordsOf(mark)))),
    html("td", { class: "number" }, bytes(record.size)),
    html("td", { class: "actions" }, choice.value === "events" ? button : ""));
  return row;
}

/** @param {Mark} mark */
const wordsOf = mark =>
  `${mark.skipped ? "Skipped" : "Taken back"} by ${mark.by} at ${dateAndTime(mark.time)}${mark.reason ? `: ${mark.reason}` : ""}`;

/** A link cannot send the token, so the page fetches the bytes. @param {string} path @param {string} id @param {number} number */
async function download(path, id, number) {
  try {
    const answer = await send("GET", `${path}/payload?${new URLSearchParams({ id })}`, { patience: 120_000 });
    const href = URL.createObjectURL(await answer.blob());
    html("a", { href, download: `${id}-${number}.bin` }).click();
    URL.revokeObjectURL(href);
  } catch (error) {
    records.fail(error);
  }
}

/** @param {JournalRecord} record @param {string} path @param {HTMLElement} row */
function askMark(record, path, row) {
  const skipped = !record.skipped;
  const complaint = element("mark-error", HTMLElement);
  say(element("mark-title", HTMLElement), `${skipped ? "Skip" : "Take back the mark of"} event ${record.sequenceNr} of ${actor.id}`);
  say(element("mark-effect", HTMLElement), skipped
    ? "Recoveries and queries will pass over this event. It stays stored, and you can take the mark back."
    : "Recoveries and queries will get this event again. A snapshot that was made meanwhile lacks it.");
  say(element("mark-save", HTMLElement), skipped ? "Skip" : "Take back");
  say(complaint, "");
  Object.assign(reason, { value: "", required: skipped });
  dialog.onsubmit = event => {
    event.preventDefault();
    once(element("mark-save", HTMLElement), save);
  };
  dialog.showModal();

  async function save() {
    try {
      const query = new URLSearchParams({ id: actor.id, reason: reason.value });
      const { marks } = await (await send(skipped ? "PUT" : "DELETE", `${path}/skipped?${query}`, { patience: PATIENCE })).json();
      dialog.close();
      const changed = newRow({ ...record, skipped, marks });
      row.replaceWith(changed);
      changed.querySelector(/** @type {"button"} */ (".actions button"))?.focus();
      actor.onMarked(skipped ? 1 : -1);
    } catch (error) {
      say(complaint, messageOf(error));
    }
  }
}
