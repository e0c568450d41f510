// Puts the parts of the page together.

import { showApplication } from "./application.js";
import { byId, html, keyed, say, set } from "./dom.js";
import { chosenOf, shardsOf, showGroups, spaces } from "./groups.js";
import { live } from "./live.js";
import { pauseOf } from "./members.js";
import { cluster, conditionOf, healthOf, healthOfBroadcast, healthOfEdge, leads, present, writesOf } from "./model.js";
import { COPIES, Picture } from "./picture.js";
import { showSummary } from "./summary.js";
import { bytes, count, duration, hitRatio, list, rate, several } from "./words.js";

const picture = new Picture(byId("picture"));
let isDue = false;

function show() {
  const all = spaces();
  const chosen = chosenOf(all);
  showHealth(all);
  showSummary();
  showApplication();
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
    const load = group.housekeeping ? "housekeeping" : `${rate(group.entriesPerSecond)} writes/s`;
    say(byId("group-facts"), `${group.protocol} · ${load} · ${healthOf(group)[1]}`);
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
  const pause = pauseOf(cluster.application, cluster.nodes.filter(node => !node.reachable).map(node => node.name));
  const [ownTone, ownText] = cluster.backup?.awaitedRestore ? ["bad", "The cluster waits for its restore"]
    : without.length > 0 ? ["bad", cluster.all.length === 1 ? "Nobody leads the group, so writes wait" : `${count(without.length)} of ${count(cluster.all.length)} groups cannot take writes`]
    : broken ? ["bad", `In ${broken.name}, ${healthOf(broken)[1]}`]
    : cluster.weakest?.survives < 0 ? ["bad", `Group ${cluster.weakest.group} cannot take writes`]
    : full ? ["bad", `Group ${full.group} has no space for more data`]
    : diverged ? ["bad", `The replicas of ${diverged.group} differ`]
    : off.length > 0 ? ["warn", pause ? list(off.map(said)) : `${list(off.map(said))}. Writes continue.`]
    : edges.length > 0 ? ["warn", list(edges.map(([, words]) => words))]
    : cluster.all.some(group => healthOf(group)[0] !== "good") ? ["info", "All nodes run. Some of them are still joining."]
    : cluster.stuck.length > 0 ? ["warn", "All nodes run, but the cluster waits"]
    : ["good", cluster.nodes.length === 1 ? "The node serves" : `All ${count(cluster.nodes.length)} nodes serve`];
  const tone = pause && ownTone !== "bad" ? pause.tone : ownTone;
  const text = !pause ? ownText : ownTone === "good" ? pause.text : `${ownText.replace(/\.$/, "")}. ${pause.text}.`;
  set(byId("health"), { "data-tone": tone });
  say(byId("health").lastElementChild, text);
  document.title = `${text} · ${cluster.name || "Actors"}`;
  const row = present();
  const groups = cluster.all.length + all.filter(space => space.kind === "broadcast").length;
  const figures = [["writes/s", row ? rate(writesOf(row)) : "–"], ["write p50", duration(row?.p50)], ["write p99", duration(row?.p99)],
    [groups === 1 ? "group" : "groups", count(groups)]];
  keyed(byId("figures"), figures, (_, i) => i, () => html("div", {}, html("dt", {}), html("dd", {})), (figure, [name, value]) => {
    say(figure.firstChild, name);
    say(figure.lastChild, value);
  });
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
