// Puts the parts of the page together.

import { showApplication } from "./application.js";
import { byId, html, keyed, say } from "./dom.js";
import { chosenOf, KINDS, shardsOf, showGroups, spaces } from "./groups.js";
import { showHeadline } from "./headline.js";
import { live } from "./live.js";
import { cluster, healthOf, healthOfBroadcast, present, writesOf } from "./model.js";
import { COPIES, Picture } from "./picture.js";
import { followPlace } from "./place.js";
import { showSummary } from "./summary.js";
import { bytes, count, duration, hitRatio, rate, several } from "./words.js";

/** @typedef {import("./details.js").Space} Space */

/** @type {Record<string, string>} */
const TITLES = { group: "Group", keyspace: "Keyspace", broadcast: "Broadcast group" };

const picture = new Picture(byId("picture"));
let isDue = false;

function show() {
  const all = spaces();
  const chosen = chosenOf(all);
  showHeadline();
  showFigures(all);
  showSummary();
  showApplication();
  if (chosen) {
    showGroups(all, chosen);
    showChosen(chosen);
  }
  setTimeout(async () => (await import("./details.js")).showDetails(all, chosen));      // after this frame
}

/** @param {Space} chosen */
function showChosen(chosen) {
  const group = cluster.groups.get(chosen.name);
  const shards = chosen.kind === "keyspace" ? shardsOf(chosen.name) : [];
  say(byId("cluster-title"), chosen.kind === "network" ? "CDN" : `${TITLES[chosen.kind]} ${chosen.name}`);
  if (chosen.kind === "group") {
    picture.show(group);
    const load = group.housekeeping ? "housekeeping" : `${rate(group.entriesPerSecond)} writes/s`;
    say(byId("group-facts"), `${group.protocol} · ${load} · ${healthOf(group)[1]}`);
  } else if (chosen.kind === "keyspace") {
    const short = shards.filter(shard => healthOf(shard)[0] !== "good").length;
    picture.showKeyspace(chosen.name, shards);
    say(byId("group-facts"), `${several(shards.length, "shard")} · ${rate(shards.reduce((sum, shard) => sum + shard.entriesPerSecond, 0))} writes/s · ${short ? `${count(short)} incomplete` : "complete"}`);
  } else if (chosen.kind === "network") {
    const edges = cluster.network?.edges ?? [];
    const sum = (/** @type {string} */ name) => edges.reduce((sum, edge) => sum + edge.traffic[name], 0);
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

/** @param {Space[]} all */
function showFigures(all) {
  const row = cluster.isLost ? null : present();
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
  if (cluster.isLost && cluster.nodes.length === 0)
    showHeadline();
  if (isDue || cluster.nodes.length === 0)
    return;
  isDue = true;
  requestAnimationFrame(() => {
    isDue = false;
    show();
  });
}

followPlace(KINDS, showSoon);
live.addEventListener("change", showSoon);
showSoon();
if (document.hidden)
  import("./details.js");     // a hidden tab draws nothing, and its node may be gone when it is shown
