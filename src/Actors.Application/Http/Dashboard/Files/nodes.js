// The list of nodes, with what a person can try out on them, and the built-in writer.

import { send } from "./api.js";
import { byId, html, keyed, say, set } from "./dom.js";
import { once } from "./focus.js";
import { usageOf } from "./members.js";
import { cluster, colour, conditionOf, leads, serves } from "./model.js";
import { messageOf } from "./paged.js";
import { bytes, count, duration } from "./words.js";

/** @typedef {import("./model.js").NodeEntry} NodeEntry */
/** @typedef {import("./details.js").Space} Space */

/** Where the writer would write. @type {Space | undefined} */
let writerSpace;

/**
 * What can be done to a node: the action, the word on its button, and whether it is possible now. Each button keeps its place, so that
 * the focus stays, and the next key meets no other node.
 * @param {NodeEntry} node
 * @returns {[string, string, boolean][]}
 */
function actionsOf(node) {
  const state = cluster.up?.nodes.find(each => each.name === node.name)?.state;
  const trial = cluster.trials[node.name];
  const isRunning = state === "running";
  const hasProcess = isRunning || state === "paused";
  return [
    hasProcess ? ["kill", "Kill", true] : ["start", "Start again", true],
    state === "paused" ? ["resume", "Continue", true] : ["pause", "Pause", isRunning],
    trial?.isCut ? ["mend", "Reconnect", isRunning] : ["cut", "Cut off", isRunning],
    trial?.isSlow ? ["fast", "Normal disk", isRunning] : ["slow", "Slow disk", isRunning],
  ];
}

export function showNodes() {
  const counts = new Map(cluster.nodes.map(node => [node.name, { held: 0, led: 0, size: 0 }]));
  for (const { node, role, stateBytes } of cluster.all.flatMap(group => group.members.map(withSizeOf(group)))) {
    const count = counts.get(node);
    if (count && serves(role)) {
      count.held++;
      count.size += stateBytes ?? 0;
    }
    if (count && leads(role))
      count.led++;
  }
  keyed(byId("node-list"), cluster.nodes, node => node.name, newRow, (row, node) => {
    const { held, led, size } = counts.get(node.name) ?? { held: 0, led: 0, size: 0 };
    const belongs = cluster.all.some(group => group.nodes?.includes(node.name));
    const [condition, tone] = conditionOf(node)[1] === "good" && belongs && !held ? ["runs", "warn"] : conditionOf(node);
    const work = cluster.names.length > 1 && held ? `leads ${led} of ${held} groups` : led ? "leads" : held ? "follows"
      : cluster.network?.edges.some(edge => edge.name === node.name) ? "edge"
      : belongs ? "waits for its groups" : "in no group";
    const facts = [node.state, node.zone, ...tone === "off" ? [] : [work, size ? `data ${bytes(size)}` : null]];
    set(row, { "data-tone": tone, "data-colour": colour(node.name) });
    say(row.querySelector(".state"), condition);
    say(row.querySelector(".facts"), facts.filter(fact => fact).join(" · "));
    const usage = usageOf(cluster.application, node.name);
    say(row.querySelector(".usage"), usage && tone !== "off" ? `CPU ${usage.cpu} · memory ${usage.memory}` : "");
    say(row.querySelector(".disk"), diskOf(node));
    say(row.querySelector(".versions"), versionsOf(node));
    keyed(row.querySelector("menu"), cluster.up ? actionsOf(node) : [], (_, i) => i, newButton, (button, [action, word, isPossible]) => {
      Object.assign(button, { node, action });
      set(button, { "aria-label": `${word}: ${node.name}`, "aria-disabled": !isPossible && "true", class: action === "start" && "main" });
      say(button, word);
    });
  });
  keyed(byId("level-waits"), cluster.levelWaits, (_, i) => i, () => html("li", {}), say);
  keyed(byId("warnings"), cluster.warnings, (_, i) => i, () => html("li", {}), say);
  keyed(byId("transfers"), cluster.transfers.map(transfer => transfer.line), (_, i) => i, () => html("li", {}), say);
  byId("no-trials").hidden = cluster.up !== null;
}

/** @type {(group: { stateBytes?: number }) => (member: object) => object} */
const withSizeOf = ({ stateBytes }) => member => ({ ...member, stateBytes });

/**
 * @param {{libraryVersion?: string, applicationVersion?: string}} node
 * @returns {string} empty for a node that does not answer
 */
function versionsOf({ libraryVersion, applicationVersion }) {
  return libraryVersion ? `library ${libraryVersion} · application ${applicationVersion || "unknown"}` : "";
}

/**
 * @param {{freeBytes?: number, volumeBytes?: number, syncMilliseconds?: number}} node
 * @returns {string} empty for a node that does not answer
 */
function diskOf({ freeBytes, volumeBytes, syncMilliseconds }) {
  const space = volumeBytes && `${bytes(freeBytes)} of ${bytes(volumeBytes)} free`;
  return [space, syncMilliseconds && `sync ${duration(syncMilliseconds)}`].filter(Boolean).join(" · ");
}

/** @param {NodeEntry} node */
const newRow = node => html("li", {}, html("b", {}, node.name), html("span", { class: "state" }), html("span", { class: "facts soft" }),
  html("span", { class: "usage soft" }), html("span", { class: "disk soft" }), html("span", { class: "versions soft" }),
  html("menu", {}), html("p", { class: "bad", role: "alert" }));

function newButton() {
  const button = html("button", { onclick: () => once(button, () => act(button)) });
  return button;
}

/** @param {HTMLElement & { node: NodeEntry, action: string }} button */
async function act(button) {
  const { node, action } = button;
  const complaint = button.closest("li")?.lastChild;
  say(complaint, "");
  try {
    await send("POST", `/v1/up/nodes/${encodeURIComponent(node.name)}?do=${action}`, { avoid: action === "kill" || action === "pause" ? node.http : null });
  } catch (error) {
    say(complaint, messageOf(error));
  }
}

/**
 * Shows what the writer has done. It writes to the group or keyspace that the page shows.
 * @param {Space | undefined} space
 */
export function showWriter(space) {
  const root = byId("writer");
  root.hidden = !cluster.up || !space;
  if (root.hidden)
    return;
  if (!root.firstChild) {
    const button = html("button", { class: "main", id: "write", onclick: () => once(button, toggle) });
    root.append(html("p", { class: "figure" }), html("p", { class: "soft" }), button);
  }
  const writer = cluster.up?.writer;
  const wrong = writer ? [writer.lost && `${count(writer.lost)} lost`, writer.repeated && `${count(writer.repeated)} applied twice`].filter(each => each).join(", ") : "";
  set(root, { "data-tone": !writer ? null : wrong || writer.error ? "bad" : "good" });
  say(root.children[0], writer ? `${count(writer.acknowledged)} writes acknowledged, ${wrong || "none lost"}` : "See that no write is lost");
  say(root.children[1], writer?.error ? `Stopped: ${writer.error}` : writer ? `Each answer is checked. The longest wait was ${duration(writer.longestWait)}.` : "A writer counts up, and checks each answer while you break things.");
  say(root.children[2], writer?.isRunning ? "Stop writing" : "Start writing");
  writerSpace = space;
}

async function toggle() {
  try {
    if (cluster.up?.writer?.isRunning)
      await send("DELETE", "/v1/up/writer");
    else if (writerSpace)
      await send("PUT", `/v1/up/writer?${writerSpace.kind}=${encodeURIComponent(writerSpace.name)}`);
  } catch (error) {
    say(byId("writer").children[1], messageOf(error));
  }
}
