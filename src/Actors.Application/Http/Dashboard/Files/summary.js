// The lines below the headline.

import { byId, html, keyed, say, set } from "./dom.js";
import { cluster } from "./model.js";
import { age, bytes, count, several } from "./words.js";

const STUCK_SHOWN = 6;
const STUCK_AFTER_MS = 3000;      // an ordinary election must not move the buttons of the page
const LATE_INCREMENTS = 5;
let wholeAt = -Infinity;

/** Shows the name of the cluster, its margin and its backup. */
export function showSummary() {
  say(byId("cluster-name"), cluster.name && `Cluster ${cluster.name}`);
  showMargin();
  showBackup();
}

/**
 * @param {string} id The id of a list.
 * @param {string[]} lines
 */
export function showLines(id, lines) {
  keyed(byId(id), lines, (/** @type {string} */ _, /** @type {number} */ index) => index, () => html("li", {}), say);
}

/**
 * Shows how many more failures the weakest group survives, what is stuck, the retired groups and the backlogs.
 * @returns {void}
 */
function showMargin() {
  const { group, survives } = cluster.weakest ?? { group: "", survives: -1 };
  set(byId("margin"), { "data-tone": survives === 0 ? "warn" : null });
  say(byId("margin"), survives < 0 || cluster.isLost ? "" : `The weakest group, ${group}, survives ${several(survives, "more failure")}.`);
  const lines = cluster.stuck.slice(0, STUCK_SHOWN).map(trouble => trouble.line);
  if (cluster.stuck.length > STUCK_SHOWN)
    lines.push(`and ${count(cluster.stuck.length - STUCK_SHOWN)} more, which 'actors status' lists`);
  if (lines.length === 0)
    wholeAt = performance.now();
  const { failure, awaitedRestore, ignoredRestore, twin, increments } = cluster.backup ?? {};
  const lasting = [
    awaitedRestore, ignoredRestore, twin, failure && `the last scheduled backup has failed: ${failure}`,
    increments?.failure && `the last increment has failed: ${increments.failure}`,
  ].flatMap(line => line ? [line] : []);
  const shown = performance.now() - wholeAt < STUCK_AFTER_MS ? lasting : [...lasting, ...lines];
  showLines("stuck", shown);
  const retired = cluster.retired.map(group => `${group.line} (${bytes(group.bytes)} of data)`);
  showLines("retired", retired);
  showLines("backlogs", cluster.backlogs);
}

/**
 * Shows the span that increments cover, or else the age of the last good backup.
 * @returns {void}
 */
function showBackup() {
  const { ageSeconds = null, everySeconds = null, increments = null } = cluster.backup ?? {};
  const isOverdue = everySeconds !== null && (ageSeconds ?? Infinity) > 2 * everySeconds;
  if (increments?.firstPointTime && increments.ageSeconds !== null) {
    const first = new Date(increments.firstPointTime).toISOString().slice(0, 16).replace("T", " ");
    const isLate = increments.ageSeconds > LATE_INCREMENTS * increments.everySeconds;
    set(byId("backup"), { "data-tone": isOverdue || isLate ? "warn" : null });
    say(byId("backup"), `A restore can return to the points from ${first} UTC until ${age(increments.ageSeconds)} ago.`);
    return;
  }
  set(byId("backup"), { "data-tone": isOverdue ? "warn" : null });
  say(byId("backup"), ageSeconds !== null ? `The last good backup is ${age(ageSeconds)} old.`
    : cluster.backup?.lastGoodId ? "The age of the last good backup is unknown."
    : isOverdue ? "The schedule has made no good backup yet." : "There is no backup yet.");
}
