// The slices of an application's projections, with their lag and errors.

import { send } from "./api.js";
import { html, keyed, say, set } from "./dom.js";
import { element } from "./paged.js";
import { age, duration } from "./words.js";

/**
 * @typedef {{ state: string, node: string, offset: string, lagSeconds: number, isLagUnknown?: boolean, error: string,
 *   willRetry?: boolean, hasMissedEvents?: boolean }} Slice
 */
/** @typedef {{ name: string, source: string, slices: Slice[] }} Projection */
/** @typedef {{ title: string, source: string, slice: Slice }} Row */

const COLUMNS = ["State", "Node", "Lag", "Position", "Error"];
const GROUP = "projections";
const REPORT_INTERVAL_MS = 900;

/** @type {Record<string, string>} */
const TONES = { running: "good", retrying: "warn", stopped: "bad", paused: "off" };

const section = element("projections", HTMLElement);
const note = element("projections-note", HTMLElement);

let dueAt = 0;

/**
 * Shows this part if the application has projections. Their nodes report once a second, so it asks no more often.
 * @param {string[]} groups The groups of the cluster.
 */
export async function showProjections(groups) {
  if (!groups.includes(GROUP)) {
    section.hidden = true;
    return;
  }
  if (performance.now() < dueAt)
    return;
  const start = performance.now();
  dueAt = Infinity;
  try {
    /** @type {{ projections: Projection[] }} */
    const { projections } = await (await send("GET", "/v1/projections")).json();
    section.hidden = projections.length === 0;
    say(note, "");
    keyed(element("slices", HTMLElement), projections.flatMap(rowsOf), (/** @type {Row} */ row) => row.title, newRow, update);
  } catch (error) {
    say(note, `These figures are old. ${error instanceof Error ? error.message : ""}`);
  }
  dueAt = start + REPORT_INTERVAL_MS;
}

/**
 * @param {Projection} projection
 * @returns {Row[]}
 */
function rowsOf({ name, source, slices }) {
  return slices.map((slice, index) => ({ title: slices.length === 1 ? name : `${name}, slice ${index}`, source, slice }));
}

/** @param {Row} row */
function newRow(row) {
  const title = html("th", { scope: "row" }, row.title, html("div", { class: "soft" }));
  return html("tr", {}, title, ...COLUMNS.map(name => html("td", { "data-column": name })));
}

/**
 * @param {HTMLTableRowElement} shown
 * @param {Row} row
 */
function update(shown, { source, slice }) {
  const [title, state, node, lag, position, error] = shown.cells;
  say(title.lastElementChild, source);
  say(state, slice.willRetry ? `${slice.state}, will try again` : slice.state);
  set(state, { "data-tone": TONES[slice.state] ?? "info" });
  say(node, slice.node || "–");
  say(lag, slice.isLagUnknown ? "unknown" : lagOf(slice.lagSeconds));
  say(position, slice.offset || "start");
  say(error, slice.error);
  set(error, { "data-tone": slice.hasMissedEvents ? "warn" : null });
}

/** @param {number} seconds */
function lagOf(seconds) {
  if (seconds === 0)
    return "none";
  return seconds < 10 ? duration(seconds * 1000) : age(Math.round(seconds));
}
