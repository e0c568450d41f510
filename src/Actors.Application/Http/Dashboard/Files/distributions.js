// The distributions of a delivery network: their settings, and invalidations.

import { send } from "./api.js";
import { byId, html, isConfirmed, keyed, say } from "./dom.js";
import { once } from "./focus.js";
import { cluster } from "./model.js";
import { followPlace, go, place } from "./place.js";
import { list, several } from "./words.js";

const ROOT = "/v1/distributions";
const PATIENCE = 30_000;    // milliseconds for a change that waits for all edges

let distributions = [];
let revision = null;        // that the edges had when the list was requested; null when it must be requested again
let isLoading = false;
let edited = null;          // the distribution in a dialog; null for a new one

const pathOf = distribution => `${ROOT}/${encodeURIComponent(distribution.id)}`;

/** A list of the settings may also be one text with commas. */
const hostsOf = distribution => [...String(distribution.settings.hosts ?? "").split(",").map(host => host.trim()).filter(host => host), distribution.host];

const originsOf = ({ settings }) => [...new Set([settings, ...settings.behaviors ?? []].flatMap(block => block.origin ?? []))];

byId("find-distribution").addEventListener("input", draw);
byId("find-distribution").addEventListener("change", event => go({ distributions: event.target.value }));
byId("find-distribution").value = place("distributions");
followPlace(["distributions"], () => {
  byId("find-distribution").value = place("distributions");
  draw();
});
byId("add-distribution").addEventListener("click", () => edit(null));
byId("delete-distribution").addEventListener("click", event => isConfirmed(event.target) && change("settings", "DELETE", pathOf(edited)));
onSubmit("settings", text => change("settings", edited ? "PUT" : "POST", edited ? pathOf(edited) : ROOT, text));
onSubmit("invalidate", text => change("invalidate", "POST", `${pathOf(edited)}/invalidations`, text));

/** Requests the list again whenever an edge has a newer change. */
export async function showDistributions() {
  byId("distributions").hidden = false;
  const latest = Math.max(...cluster.network.edges.map(edge => edge.revision));
  if (latest === revision || isLoading)
    return;
  [revision, isLoading] = [latest, true];
  try {
    ({ distributions } = await (await send("GET", ROOT)).json());
    draw();
  } catch (error) {
    revision = null;
    say(byId("distributions-note"), error.message);
  }
  isLoading = false;
}

function draw() {
  const wanted = byId("find-distribution").value.trim();
  const found = distributions.filter(each => [...hostsOf(each), ...originsOf(each)].some(text => text.toLowerCase().includes(wanted.toLowerCase())));
  const table = byId("distributions").querySelector("table");
  table.hidden = found.length === 0;
  say(byId("distributions-note"), found.length > 0 ? "" : wanted ? `No host or origin contains “${wanted}”.` : "There are no distributions yet.");
  keyed(table.tBodies[0], found, each => `${each.id} ${each.revision}`, newRow, () => {});
}

function newRow(distribution) {
  const hosts = hostsOf(distribution);
  const state = distribution.staged ? `New settings are tried at ${list(distribution.firstEdges)}` : distribution.stopped ? `New settings were withdrawn: ${distribution.stopped}` : "In use";
  return html("tr", {},
    html("th", { scope: "row" }, ...hosts.map((host, i) => html("div", { class: i > 0 && "soft" }, host))),
    html("td", {}, originsOf(distribution).join(", ")),
    html("td", { "data-tone": distribution.staged ? "info" : distribution.stopped ? "warn" : "good" }, state),
    html("td", { class: "actions" },
      html("button", { "aria-label": `Invalidate ${hosts[0]}`, onclick: () => open("invalidate", distribution, `Invalidate copies of ${hosts[0]}`, "") }, "Invalidate"),
      html("button", { "aria-label": `Change ${hosts[0]}`, onclick: () => edit(distribution) }, "Change")));
}

function edit(distribution) {
  Object.assign(byId("delete-distribution"), { hidden: !distribution, textContent: "Delete" });
  open("settings", distribution, distribution ? `Change ${hostsOf(distribution)[0]}` : "Add a distribution", distribution ? JSON.stringify(distribution.staged ?? distribution.settings, null, 2) : "");
}

function open(id, distribution, title, text) {
  const dialog = byId(id);
  edited = distribution;
  say(dialog.querySelector("h2"), title);
  say(dialog.querySelector(".bad"), "");
  Object.assign(dialog.querySelector("textarea"), { value: text, selectionEnd: 0 });
  dialog.showModal();
}

function onSubmit(id, submit) {
  const dialog = byId(id);
  dialog.querySelector(".cancel").addEventListener("click", () => dialog.close());
  dialog.addEventListener("submit", event => {
    event.preventDefault();
    submit(dialog.querySelector("textarea").value);
  });
}

const change = (id, ...request) => once(byId(id).querySelector(".main"), () => sendChange(id, ...request));

async function sendChange(id, method, path, body) {
  const dialog = byId(id);
  say(byId("confirmation"), "");
  try {
    const { edges, warnings = [] } = await (await send(method, `${path}?wait=edges`, { body, patience: PATIENCE })).json();
    dialog.close();
    say(byId("confirmation"), [
      `${several(edges.confirmed.length, "edge has", "edges have")} confirmed the change.`,
      ...edges.missing.map(edge => `${edge.name} has not.`),
      ...Object.entries(edges.refusals).map(([edge, reason]) => `${edge} cannot load the settings: ${reason}.`),
      ...warnings.map(line => `Warning: ${line}.`),
    ].join(" "));
    revision = null;
    showDistributions();
  } catch (error) {
    say(dialog.querySelector(".bad"), error.message);
  }
}
