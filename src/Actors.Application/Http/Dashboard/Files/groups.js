// The overview of all groups: a colour for the condition, and a size for the load. One of them is drawn in full.

import { byId, html, keyed, say, set } from "./dom.js";
import { cluster, healthOf, healthOfBroadcast, healthOfEdge, loadOf } from "./model.js";
import { go, place } from "./place.js";
import { count, rate } from "./words.js";

const FEW = 12;     // so many groups have their names on them
const JOURNAL = "persistence";

/** All that the page can draw: the delivery network, groups, keyspaces and broadcast groups. */
export function spaces() {
  const keyspaces = new Set(cluster.all.map(group => group.keyspace).filter(name => name));
  const control = cluster.network?.control;
  return [
    ...control ? [{ kind: "network", name: "CDN" }] : [],
    ...cluster.all.filter(group => !group.keyspace).map(group => ({
      kind: "group", name: group.name, hasKeys: group.keyValue && group.name !== control, isTyped: group.typed,
      isOwn: group.housekeeping,
    })),
    ...[...keyspaces].map(name => ({ kind: "keyspace", name, hasKeys: shardsOf(name)[0].keyValue, isTyped: shardsOf(name)[0].typed })),
    ...[...cluster.broadcast.keys()].filter(name => name !== control).map(name => ({ kind: "broadcast", name })),
  ];
}

export const shardsOf = keyspace => cluster.all.filter(group => group.keyspace === keyspace);

/** The address of the page names the space that is drawn in full, by one of these parameters. */
export const KINDS = ["group", "keyspace", "broadcast", "network"];

export const choose = space => go(Object.fromEntries(KINDS.map(kind => [kind, kind === space.kind ? space.name : null])));

export function chosenOf(all) {
  const called = name => all.find(space => space.name === name);
  return all.find(space => place(space.kind) === space.name) ?? called(JOURNAL) ?? called("default") ?? all[0];
}

export function showGroups(all, chosen) {
  const root = byId("groups");
  root.hidden = all.length < 2;
  if (root.hidden)
    return;
  set(root, { class: all.length > FEW ? "many" : "few" });
  keyed(root, all, space => `${space.kind} ${space.name}`, space => html("button", { onclick: () => choose(space) }, html("i", {}), html("span", {}, space.name), html("small", {})), (button, space) => {
    const isChosen = space.kind === chosen?.kind && space.name === chosen?.name;
    const state = space.kind === "group" ? cluster.groups.get(space.name) : {};
    if (button.state === state && button.isChosen === isChosen)
      return;                 // of a thousand groups, few change in a second
    Object.assign(button, { state, isChosen });
    const groups = space.kind === "group" ? [state] : space.kind === "keyspace" ? shardsOf(space.name) : [];
    const [tone, words] = space.kind === "broadcast" ? healthOfBroadcast(cluster.broadcast.get(space.name))
      : worst(space.kind === "network" ? cluster.network.edges.map(healthOfEdge) : groups.map(healthOf));
    const load = groups.reduce((sum, group) => sum + loadOf(group), 0);
    set(button, {
      "data-tone": tone, "data-load": Math.min(4, Math.floor(Math.log10(1 + load) * 1.5)), "aria-pressed": String(isChosen), tabindex: isChosen ? 0 : -1,
      title: `${space.name}: ${words}, ${rate(load)} writes/s`, "aria-label": `${space.name}: ${words}`,
    });
    say(button.lastChild, space.kind === "keyspace" ? `${count(groups.length)} shards` : space.kind === "broadcast" ? "broadcast" : space.name === cluster.network?.control ? "control group"
      : state.housekeeping ? "housekeeping" : load >= 1 ? `${rate(load)}/s` : "");
  });
}

// A thousand groups are one stop of the tab key. The arrow keys move between them.
byId("groups").addEventListener("keydown", event => {
  const { target, currentTarget: root } = event;
  const next = { ArrowLeft: target.previousSibling, ArrowRight: target.nextSibling, Home: root.firstChild, End: root.lastChild }[event.key];
  if (next) {
    event.preventDefault();
    next.focus();
  }
});

function worst(conditions) {
  const order = ["good", "info", "warn", "bad"];
  return conditions.reduce((one, other) => order.indexOf(other[0]) > order.indexOf(one[0]) ? other : one, ["good", "complete"]);
}
