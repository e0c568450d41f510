// Puts the parts of the page together.

import { byId, html, keyed, say, set } from "./dom.js";
import { chosenOf, shardsOf, showGroups, spaces } from "./groups.js";
import { live } from "./live.js";
import { cluster, conditionOf, healthOf, healthOfBroadcast, healthOfEdge, leads, present, writesOf } from "./model.js";
import { COPIES, Picture } from "./picture.js";
import { age, bytes, count, duration, hitRatio, list, rate, several } from "./words.js";

const picture = new Picture(byId("picture"));
const STUCK_SHOWN = 6;
const STUCK_AFTER_MS = 3000;      // an ordinary election must not move the buttons of the page
let wholeAt = -Infinity;
let isDue = false;

function show() {
  const all = spaces();
  const chosen = chosenOf(all);
  showHealth(all);
  showMargin();
  showBackup();
  if (chosen) {
    showGroups(all, chosen);
    showChosen(chosen);
  }
  setTimeout(async () => (await import("./details.js")).showDetails(all, chosen));      // after this frame
}

function showChosen(chosen) {
  const group = cluster.groups.get(chosen.name);
  const shards = chosen.kind === "keyspace" ? shardsOf(chosen.name) : [];
  say(byId("cluster-title"), { group: `Group ${chosen.name}`, keyspace: `Keyspace ${chosen.name}`, broadcast: `Broadcast group ${chosen.name}`, network: "CDN" }[chosen.kind]);
  if (chosen.kind === "group") {
    picture.show(group);
    say(byId("group-facts"), `${group.protocol} · ${rate(group.entriesPerSecond)} writes/s · ${healthOf(group)[1]}`);
  } else if (chosen.kind === "keyspace") {
    const short = shards.filter(shard => healthOf(shard)[0] !== "good").length;
    picture.showKeyspace(chosen.name, shards);
    say(byId("group-facts"), `${several(shards.length, "shard")} · ${rate(shards.reduce((sum, shard) => sum + shard.entriesPerSecond, 0))} writes/s · ${short ? `${count(short)} incomplete` : "complete"}`);
  } else if (chosen.kind === "network") {
    const { edges } = cluster.network;
    const sum = name => edges.reduce((sum, edge) => sum + edge.traffic[name], 0);
    picture.showEdges(edges);
    say(byId("group-facts"), `${hitRatio({ hits: sum("hits"), requests: sum("requests") })} · ${bytes(sum("bytesToViewers"))} to viewers · ${bytes(sum("bytesFromOrigins"))} from origins`);
  } else {
    const broadcast = cluster.broadcast.get(chosen.name);
    picture.showBroadcast(broadcast);
    say(byId("group-facts"), `${broadcast.spec} · ${healthOfBroadcast(broadcast)[1]}`);
  }
  const meanings = chosen.kind === "keyspace" ? Object.entries(COPIES) : [];
  keyed(byId("legend"), meanings, ([name]) => name, ([name, text]) => html("li", {}, html("i", { class: name }), text), () => {});
}

function said(node) {
  const [condition, tone] = conditionOf(node);
  return `${node.name} ${tone === "off" ? "is down" : condition === "slow disk" ? "has a slow disk" : `is ${condition}`}`;
}

function showHealth(all) {
  const without = cluster.all.filter(group => !group.members.some(member => leads(member.role)));
  const broken = cluster.all.find(group => healthOf(group)[0] === "bad");
  const off = cluster.nodes.filter(node => conditionOf(node)[1] !== "good");
  const edges = (cluster.network?.edges ?? []).map(healthOfEdge).filter(([tone]) => tone !== "good");
  const full = cluster.stuck.find(trouble => trouble.kind === "disk-full");
  const diverged = cluster.stuck.find(trouble => trouble.kind === "diverged");
  const [tone, text] = cluster.backup?.awaitedRestore ? ["bad", "The cluster waits for its restore"]
    : without.length > 0 ? ["bad", cluster.all.length === 1 ? "Nobody leads the group, so writes wait" : `${count(without.length)} of ${count(cluster.all.length)} groups cannot take writes`]
    : broken ? ["bad", `In ${broken.name}, ${healthOf(broken)[1]}`]
    : cluster.weakest?.survives < 0 ? ["bad", `Group ${cluster.weakest.group} cannot take writes`]
    : full ? ["bad", `Group ${full.group} has no space for more data`]
    : diverged ? ["bad", `The replicas of ${diverged.group} differ`]
    : off.length > 0 ? ["warn", `${list(off.map(said))}. Writes continue.`]
    : edges.length > 0 ? ["warn", list(edges.map(([, words]) => words))]
    : cluster.all.some(group => healthOf(group)[0] !== "good") ? ["info", "All nodes run. Some of them are still joining."]
    : cluster.stuck.length > 0 ? ["warn", "All nodes run, but the cluster waits"]
    : ["good", cluster.nodes.length === 1 ? "The node serves" : `All ${count(cluster.nodes.length)} nodes serve`];
  set(byId("health"), { "data-tone": tone });
  say(byId("health").lastElementChild, text);
  document.title = `${text} · Actors`;
  const row = present();
  const groups = cluster.all.length + all.filter(space => space.kind === "broadcast").length;
  const figures = [["writes/s", row ? rate(writesOf(row)) : "–"], ["99 % within", duration(row?.p99)], [groups === 1 ? "group" : "groups", count(groups)]];
  keyed(byId("figures"), figures, (_, i) => i, () => html("div", {}, html("dt", {}), html("dd", {})), (figure, [name, value]) => {
    say(figure.firstChild, name);
    say(figure.lastChild, value);
  });
}

/**
 * Shows how many more failures the weakest group survives, what is stuck, the retired groups and the backlogs.
 * @returns {void}
 */
function showMargin() {
  const { group, survives } = cluster.weakest ?? { group: "", survives: -1 };
  set(byId("margin"), { "data-tone": survives === 0 ? "warn" : null });
  say(byId("margin"), survives < 0 ? "" : `The weakest group, ${group}, survives ${several(survives, "more failure")}.`);
  const lines = cluster.stuck.slice(0, STUCK_SHOWN).map(trouble => trouble.line);
  if (cluster.stuck.length > STUCK_SHOWN)
    lines.push(`and ${count(cluster.stuck.length - STUCK_SHOWN)} more, which 'actors status' lists`);
  if (lines.length === 0)
    wholeAt = performance.now();
  const { failure, awaitedRestore, twin } = cluster.backup ?? {};
  const lasting = [awaitedRestore, twin, failure && `the last scheduled backup has failed: ${failure}`].filter(Boolean);
  const shown = performance.now() - wholeAt < STUCK_AFTER_MS ? lasting : [...lasting, ...lines];
  keyed(byId("stuck"), shown, (_, i) => i, () => html("li", {}), say);
  const retired = cluster.retired.map(group => `${group.line} (${bytes(group.bytes)} of data)`);
  keyed(byId("retired"), retired, (_, i) => i, () => html("li", {}), say);
  keyed(byId("backlogs"), cluster.backlogs, (_, i) => i, () => html("li", {}), say);
}

/**
 * Shows the age of the last good backup.
 * @returns {void}
 */
function showBackup() {
  const { ageSeconds = null, everySeconds = null } = cluster.backup ?? {};
  const isOverdue = everySeconds !== null && (ageSeconds ?? Infinity) > 2 * everySeconds;
  set(byId("backup"), { "data-tone": isOverdue ? "warn" : null });
  say(byId("backup"), ageSeconds !== null ? `The last good backup is ${age(ageSeconds)} old.`
    : isOverdue ? "The schedule has made no good backup yet." : "");
}

/** Several events come together, and the page is drawn once. */
function showSoon() {
  if (isDue || cluster.nodes.length === 0)
    return;
  isDue = true;
  requestAnimationFrame(() => {
    isDue = false;
    show();
  });
}

addEventListener("hashchange", showSoon);
live.addEventListener("change", showSoon);
live.addEventListener("lost", () => {
  set(byId("health"), { "data-tone": "bad" });
  say(byId("health").lastElementChild, "No node answers");
});
showSoon();
if (document.hidden)
  import("./details.js");     // a hidden tab draws nothing, and its node may be gone when it is shown
