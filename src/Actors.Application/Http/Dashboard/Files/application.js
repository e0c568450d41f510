// The members of the Akka cluster as columns: their leases, their processes, and a row for each shard region. Below them, the evictions.

import { byId, html, keyed, say, set } from "./dom.js";
import { usageOf } from "./members.js";
import { cluster, colour } from "./model.js";
import { showLines } from "./summary.js";
import { count, several, utc } from "./words.js";

/** @typedef {import("./members.js").Application} Application */
/** @typedef {import("./members.js").Eviction} Eviction */
/** @typedef {import("./members.js").Member} Member */
/** @typedef {{ text: string, detail?: string, tone?: string, share?: number, node?: string }} Cell */
/** @typedef {{ key: string, cells: Cell[] }} Row */

const SHOWN_EVICTIONS = 3;
const MAX_WIDE_COLUMNS = 6;

/** @type {Record<string, string>} */
const LEASE_TONES = { held: "good", suspected: "warn", revoked: "bad", missing: "bad" };

/** @param {string} selector */
const part = selector => /** @type {HTMLElement} */ (document.querySelector(selector));

/** @type {?Application} */
let shown = null;

/** Shows this part if the nodes run an application. */
export function showApplication() {
  const { application } = cluster;
  if (!application || application === shown)
    return;
  shown = application;
  part("#application").hidden = application.members.length === 0 && !application.imports;
  showImports(application.imports ?? []);
  if (application.members.length === 0)
    return;
  const members = withEvicted(application);
  const regions = members.flatMap(member => member.regions ?? []);
  const totals = [several(sum(regions, "entities"), "live entity", "live entities"), several(sum(regions, "shards"), "shard")];
  const bound = members.every(member => member.regions) ? "" : "at least ";
  say(byId("application-facts"), `${several(application.members.length, "member")} · ${bound}${totals.join(" in ")}`);
  part("#members").style.setProperty("--members", String(members.length));
  showHead(members);
  keyed(part("#members tbody"), [...memberRows(application, members), ...regionRows(members)], keyOf, () => html("tr", {}), showRow);
  showTroubles(members);
  showEvictions(application.evictions);
}

/**
 * An evicted node keeps its column until it is back.
 * @param {Application} application
 * @returns {Member[]}
 */
function withEvicted({ members, evictions }) {
  const nodes = cluster.nodes.map(node => node.name);
  const absent = nodes.filter(name => !members.some(member => member.name === name) && evictions.some(each => each.member === name));
  const evicted = absent.map(name => ({ name, status: "evicted", reachable: true, client: false, lease: "", regions: [] }));
  const place = (/** @type {Member} */ member) => nodes.includes(member.name) ? nodes.indexOf(member.name) : nodes.length;
  return [...members, ...evicted].sort((one, other) => place(one) - place(other));
}

/** @param {Member[]} members */
function showHead(members) {
  const head = part("#members thead");
  const row = head.firstChild ?? head.appendChild(html("tr", {}));
  const newCell = () => html("th", { scope: "col" });
  keyed(row, [null, ...members], indexOf, newCell, (/** @type {HTMLElement} */ cell, /** @type {?Member} */ member) => {
    set(cell, { "data-colour": member && !member.client ? colour(member.name) : null, class: member?.client ? "client" : null });
    say(cell, member?.name.replace(/:(?=\d+$)/, "\u200b:") ?? "Member");      // a line may break before the port
  });
}

/**
 * @param {Application} application
 * @param {Member[]} members
 * @returns {Row[]}
 */
function memberRows(application, members) {
  /** @type {(title: string, cellOf: (member: Member) => Cell) => Row} */
  const row = (title, cellOf) => ({ key: `member ${title}`, cells: [{ text: "", detail: title }, ...members.map(cellOf)] });
  /** @type {(what: "cpu" | "memory") => (member: Member) => Cell} */
  const usageCell = what => member => ({ text: usageOf(application, member.name)?.[what] ?? "–" });
  const hasLeases = members.some(member => member.lease !== "unused");
  const hasClients = members.some(member => member.client);      // the list of nodes has the processes of the others
  return [
    row("Akka", statusCell),
    ...hasLeases ? [row("Lease", leaseCell)] : [],
    ...hasClients ? [row("CPU", usageCell("cpu")), row("Memory", usageCell("memory"))] : [],
  ];
}

/**
 * @param {Member} member
 * @returns {Cell}
 */
function statusCell({ status, reachable, client }) {
  const detail = client ? "client node" : "";
  if (["evicted", "down"].includes(status))
    return { text: status, tone: "bad", detail };
  if (!reachable)
    return { text: "unreachable", tone: "warn", detail };
  return { text: status, tone: status === "up" ? "good" : "info", detail };
}

/**
 * @param {Member} member
 * @returns {Cell}
 */
function leaseCell({ lease, timeoutSeconds }) {
  const detail = timeoutSeconds && lease === "held" ? `timeout ${Number(timeoutSeconds.toFixed(1))} s` : "";
  return { text: lease || "–", tone: LEASE_TONES[lease] ?? "off", detail };
}

/**
 * @param {Member[]} members
 * @returns {Row[]}
 */
function regionRows(members) {
  const names = new Set(members.flatMap(member => member.regions ?? []).map(region => region.name));
  const isCrowded = members.length > MAX_WIDE_COLUMNS && names.size > 0;
  const legend = { key: "legend", cells: [{ text: "", detail: "Entities / shards" }, ...members.map(() => ({ text: "" }))] };
  const rows = [...names].sort().map(name => {
    const counts = members.map(member => member.regions?.find(region => region.name === name));
    const most = Math.max(1, ...counts.map(region => region?.entities ?? 0));
    const cells = members.map((member, index) => {
      const region = counts[index];
      if (!region)
        return { text: "", detail: member.regions ? "–" : "no report" };
      const node = member.client ? undefined : member.name;
      const detail = isCrowded ? `/ ${count(region.shards)}` : `in ${several(region.shards, "shard")}`;
      return { text: count(region.entities), detail, share: region.entities / most, node };
    });
    return { key: `region ${name}`, cells: [{ text: name }, ...cells] };
  });
  return isCrowded ? [legend, ...rows] : rows;
}

/**
 * @param {HTMLElement} element
 * @param {Row} row
 */
function showRow(element, { cells }) {
  const newCell = (/** @type {Cell} */ cell) =>
    html(cell === cells[0] ? "th" : "td", { scope: cell === cells[0] && "row" }, html("span", {}), " ", html("small", {}), html("div", {}));
  keyed(element, cells, indexOf, newCell, (/** @type {HTMLElement} */ box, /** @type {Cell} */ cell) => {
    const [text, detail, bar] = box.querySelectorAll("span, small, div");
    set(box, { "data-tone": cell.tone, "data-colour": cell.node && colour(cell.node) });
    say(text, cell.text);
    say(detail, cell.detail ?? "");
    set(bar, { class: cell.share === undefined ? null : "share" });
    /** @type {HTMLElement} */ (bar).style.width = `${100 * (cell.share ?? 0)}%`;
  });
}

/** @param {Member[]} members */
function showTroubles(members) {
  const troubles = new Set(members.map(member => member.trouble).filter(Boolean));
  const namesWith = (/** @type {unknown} */ trouble) => members.filter(member => member.trouble === trouble).map(member => member.name);
  showLines("troubles", [...troubles].map(trouble => `${namesWith(trouble).join(", ")}: ${trouble}`));
}

/** @param {import("./members.js").Import[]} imports */
function showImports(imports) {
  showLines("imports", imports.flatMap(each => each.lines));
  set(byId("imports"), { "data-tone": imports.some(each => each.trouble || each.state === "diverged") ? "warn" : null });
}

/** @param {Eviction[]} evictions */
function showEvictions(evictions) {
  const latest = evictions.slice(-SHOWN_EVICTIONS).reverse();
  const newItem = () => html("li", {}, html("time", {}), html("span", {}));
  keyed(byId("evictions"), latest, indexOf, newItem, (/** @type {HTMLElement} */ item, /** @type {Eviction} */ eviction) => {
    const [day, today] = [new Date(eviction.at), new Date()].map(date => date.toISOString().split("T")[0]);
    say(item.children[0], `${day === today ? "" : day} ${utc(Date.parse(eviction.at))}`.trim());
    say(item.children[1], eviction.line);
    set(item.children[1], { "data-tone": eviction.over ? null : "warn" });
  });
}

/** @type {(regions: import("./members.js").Region[], what: "entities" | "shards") => number} */
const sum = (regions, what) => regions.reduce((total, region) => total + region[what], 0);

/** @type {(row: Row) => string} */
const keyOf = row => row.key;

/** @type {(item: unknown, index: number) => number} */
const indexOf = (_, index) => index;
