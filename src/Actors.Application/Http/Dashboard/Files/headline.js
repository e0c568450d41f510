// The one sentence at the top of the page: the worst that is known.

import { byId, html, keyed, say, set } from "./dom.js";
import { reveal } from "./focus.js";
import { pauseOf } from "./members.js";
import { cluster, conditionOf, healthOf, healthOfEdge, leads } from "./model.js";
import { count, list, sentence, utc } from "./words.js";

/** @typedef {{ tone: string, text: string }} Headline */
/** @typedef {import("./model.js").Check & { nodes: string[] }} Failure */

const TONES = ["good", "info", "warn", "bad"];

/** The parts of the page that say more about a health check, by a word in its name. */
const SECTIONS = { projection: "projections", entit: "application", failover: "application", import: "application", disk: "nodes" };

export function showHeadline() {
  const failures = cluster.isLost ? [] : failuresOf(cluster.checks);
  const { tone, text } = headlineOf(failures);
  set(byId("health"), { "data-tone": tone });
  say(byId("health").lastElementChild, text);
  document.title = `${text} · ${cluster.name || "Actors"}`;
  set(document.body, { "data-old": cluster.isLost });
  say(byId("caveat"), caveat());
  keyed(byId("checks"), failures, failure => `${failure.name} ${failure.status}`, newCheck, showCheck);
}

function caveat() {
  if (cluster.isLost)
    return cluster.heardAt ? `All of this page is old. A node has last answered at ${utc(cluster.heardAt)}.` : "";
  const line = cluster.minority?.line;
  return line ? sentence(line) : "";
}

/**
 * @param {Failure[]} failures
 * @returns {Headline}
 */
function headlineOf(failures) {
  if (cluster.isLost)
    return { tone: "bad", text: "No node answers" };
  if (cluster.minority)
    return { tone: "bad", text: minorityText(cluster.minority.node) };
  const silent = cluster.nodes.filter(node => !node.reachable).map(node => node.name);
  const ofGroups = join(outage() ?? condition(), pauseOf(cluster.application, silent));
  if (failures.length === 0 || ofGroups.tone === "bad")
    return ofGroups;
  const [{ name, status, nodes: failing }] = failures;
  return join(ofGroups, { tone: toneOf(status), text: `The health check “${name}” is ${status} on ${list(failing)}` });
}

/** @param {string} node */
function minorityText(node) {
  const isCut = cluster.nodes.some(each => each.name === node && conditionOf(each)[0] === "cut off");
  return isCut ? `${node} is cut off` : `${node} is cut off, or most nodes are down`;
}

/**
 * @param {Headline} first
 * @param {?Headline} second
 * @returns {Headline}
 */
function join(first, second) {
  if (!second)
    return first;
  if (first.tone === "good")
    return second;
  const tone = TONES[Math.max(TONES.indexOf(first.tone), TONES.indexOf(second.tone))];
  return { tone, text: `${first.text.replace(/\.$/, "")}. ${second.text}.` };
}

/** @param {string} group */
const isWaiting = group => cluster.stuck.some(trouble => trouble.kind === "not-begun" && trouble.group === group);

/** @returns {?Headline} null while all groups take writes */
function outage() {
  const bad = (/** @type {string} */ text) => ({ tone: "bad", text });
  if (cluster.backup?.awaitedRestore)
    return bad("The cluster waits for its restore");
  // In a roll-out, a new group waits for the other nodes. That must not hide their condition.
  const begun = cluster.all.filter(group => !isWaiting(group.name));
  const groups = begun.length > 0 ? begun : cluster.all;
  const without = groups.filter(group => !group.members.some((/** @type {{ role: string }} */ member) => leads(member.role))).length;
  if (without > 0 && groups.length === 1)
    return bad("Nobody leads the group, so writes wait");
  if (without > 0)
    return bad(`${count(without)} of ${count(groups.length)} groups cannot take writes`);
  const broken = groups.find(group => healthOf(group)[0] === "bad");
  if (broken)
    return bad(`In ${broken.name}, ${healthOf(broken)[1]}`);
  if (cluster.weakest && cluster.weakest.survives < 0)
    return bad(`Group ${cluster.weakest.group} cannot take writes`);
  const full = cluster.stuck.find(trouble => trouble.kind === "disk-full");
  if (full)
    return bad(`Group ${full.group} has no space for more data`);
  const diverged = cluster.stuck.find(trouble => trouble.kind === "diverged");
  return diverged ? bad(`The replicas of ${diverged.group} differ`) : null;
}

/** @returns {Headline} */
function condition() {
  const off = cluster.nodes.filter(node => conditionOf(node)[1] !== "good");
  if (off.length > 0) {
    const isPaused = pauseOf(cluster.application, off.filter(node => !node.reachable).map(node => node.name));
    return { tone: "warn", text: list(off.map(said)) + (isPaused ? "" : ". Writes continue.") };
  }
  const edges = (cluster.network?.edges ?? []).map(healthOfEdge).filter(([tone]) => tone !== "good");
  if (edges.length > 0)
    return { tone: "warn", text: list(edges.map(([, words]) => words)) };
  const waiting = cluster.all.find(group => isWaiting(group.name));
  if (waiting)
    return { tone: "warn", text: `All nodes run, but the group ${waiting.name} has not begun` };
  if (cluster.all.some(group => healthOf(group)[0] !== "good"))
    return { tone: "info", text: "All nodes run. Some of them are still joining." };
  if (cluster.stuck.length > 0)
    return { tone: "warn", text: "All nodes run, but the cluster waits" };
  return { tone: "good", text: cluster.nodes.length === 1 ? "The node serves" : `All ${count(cluster.nodes.length)} nodes serve` };
}

/** @param {import("./model.js").NodeEntry} node */
function said(node) {
  const [condition, tone] = conditionOf(node);
  if (tone === "off")
    return `${node.name} is down`;
  return condition === "slow disk" ? `${node.name} has a slow disk` : `${node.name} is ${condition}`;
}

/** @param {string} status */
const toneOf = status => status === "Unhealthy" ? "bad" : "warn";

/**
 * @param {Record<string, import("./model.js").Check[]>} checks By node.
 * @returns {Failure[]} The worst first.
 */
function failuresOf(checks) {
  /** @type {Map<string, Failure>} */
  const failures = new Map();
  for (const [node, failed] of Object.entries(checks)) {
    if (cluster.trials[node]?.isCut)
      continue;       // the headline names the cause already
    for (const check of failed) {
      const key = `${check.name} ${check.status}`;
      const known = failures.get(key) ?? { ...check, nodes: [] };
      failures.set(key, { ...known, nodes: [...known.nodes, node] });
    }
  }
  return [...failures.values()].sort((one, other) => TONES.indexOf(toneOf(other.status)) - TONES.indexOf(toneOf(one.status)));
}

/** @param {Failure} failure */
function newCheck({ name }) {
  const id = Object.entries(SECTIONS).find(([word]) => name.includes(word))?.[1];
  const section = id && byId(id);
  const link = section ? html("button", { onclick: () => reveal(section) }, `Show ${id}`) : "";
  return html("li", {}, html("span", {}), " ", link);
}

/**
 * @param {HTMLElement} item
 * @param {Failure} failure
 */
function showCheck(item, { name, status, description, nodes: failing }) {
  set(item, { "data-tone": toneOf(status) });
  say(item.firstChild, `${name} is ${status} on ${list(failing)}${description && ": "}${description}`);
}
