// The last minutes as three charts on one time line, and below them what happened.

import { byId, html, keyed, say, set, svg } from "./dom.js";
import { cluster, colour, writesOf } from "./model.js";
import { followPlace, go, place } from "./place.js";
import { count, duration, minute, rate, several, time, utc } from "./words.js";

const LEFT = 2;
const RIGHT = 56;           // for the numbers of the scales
const TOP = 32;             // above the lines of a chart, for its title
const LANES = [
  { name: "Writes per second", height: 110 },
  { name: "Time to commit a write: p50 and p99", height: 90 },
  { name: "Entries that the slowest member lacks", height: 60 },
];
const UNMARKED = ["joined", "waited"];      // kinds of events that the charts leave out
const SHORTEST = 60;        // seconds that a chart shows, however young the cluster is

let chart = null;
let reading = null;         // the second under the pointer

export function showTime() {
  byId("time").hidden = false;
  chart ??= newChart();
  draw();
  showEvents();
}

function newChart() {
  const root = byId("charts");
  const element = svg("svg", { tabindex: 0, role: "img", "aria-label": "Writes, latency and lag. The arrow keys read one second after the other." });
  const lanes = LANES.map(() => svg("g", {}));
  const marks = svg("g", { class: "marks" });
  const axis = svg("g", { class: "axis" });
  const hair = svg("line", { class: "hair" });
  element.append(...lanes, marks, axis, hair);
  root.append(element);
  new ResizeObserver(() => draw()).observe(root);
  byId("span").addEventListener("change", event => go({ span: event.target.value }));
  followPlace(["span"], () => draw());
  element.addEventListener("pointermove", event => read(chart.secondAt(event.offsetX)));
  element.addEventListener("pointerleave", () => read(null));
  element.addEventListener("blur", () => read(null));
  element.addEventListener("keydown", event => {
    const step = { ArrowLeft: -1, ArrowRight: 1, PageUp: -30, PageDown: 30 }[event.key];
    if (!step)
      return;
    event.preventDefault();
    read(Math.min(chart.to, Math.max(chart.from, (reading ?? chart.to) + step)));
  });
  return { root, element, lanes, marks, axis, hair };
}

function draw() {
  const width = chart.root.clientWidth;
  if (width === 0 || cluster.rows.size === 0)
    return;
  // The second before the last one is complete: the recordings of all nodes have come.
  const to = Math.max(...cluster.rows.keys()) - 1;
  const first = Math.min(...cluster.rows.keys());
  const choices = [...byId("span").elements];
  const chosen = choices.find(choice => choice.value === place("span")) ?? choices[0];
  chosen.checked = true;
  const span = Math.min(Number(chosen.value), Math.max(SHORTEST, to - first));
  const from = to - span;
  const x = second => LEFT + (width - LEFT - RIGHT) * (second - from) / span;
  Object.assign(chart, { from, to, x, secondAt: at => Math.round(Math.min(to, from + span * (at - LEFT) / (width - LEFT - RIGHT))) });
  const rows = [];
  for (let second = from; second <= to; second++)
    rows.push(cluster.rows.get(second) ?? null);
  const height = LANES.reduce((sum, lane) => sum + lane.height + TOP, 0) + 20;
  set(chart.element, { viewBox: `0 0 ${width} ${height}`, height });
  let top = 0;
  const draws = [drawWrites, drawLatency, drawLag];
  LANES.forEach((lane, i) => {
    draws[i](chart.lanes[i], lane, rows, second => x(from + second), top + TOP, width);
    top += lane.height + TOP;
  });
  drawAxis(top, x, from, to, span);
  keyed(chart.marks, cluster.events.filter(event => event.at / 1000 > from && !UNMARKED.includes(event.kind)), event => event.at + event.text, event => svg("g", {}, svg("line", {}), svg("circle", { r: 4 }), svg("title", {}, event.text)), (mark, event) => {
    const at = x(Math.min(to, event.at / 1000));
    set(mark, { "data-colour": colour(event.node) });
    set(mark.children[0], { x1: at, x2: at, y1: TOP - 4, y2: top });
    set(mark.children[1], { cx: at, cy: TOP - 4 });
  });
  set(chart.hair, { y1: TOP, y2: top });
  read(reading);
}

function drawWrites(lane, { name, height }, rows, x, top, width) {
  const max = ceiling(Math.max(5, ...rows.map(writesOf)));
  frame(lane, name, top, height, width, [max, max / 2], value => value / max, rate);
  const floor = rows.map(() => 0);
  const areas = cluster.rowNodes.map((node, i) => ({ node, values: rows.map(row => row?.writes[i] ?? 0) })).filter(area => area.values.some(value => value > 0));
  keyed(part(lane, "areas"), areas, area => area.node, () => svg("path", {}), (path, area) => {
    const bottom = [...floor];
    area.values.forEach((value, i) => floor[i] += value);
    const y = value => (top + height * (1 - value / max)).toFixed(1);
    set(path, {
      "data-colour": colour(area.node),
      d: "M" + floor.map((value, i) => `${x(i).toFixed(1)} ${y(value)}`).join("L") + "L" + bottom.map((value, i) => `${x(i).toFixed(1)} ${y(value)}`).reverse().join("L") + "Z",
    });
  });
}

function drawLatency(lane, { name, height }, rows, x, top, width) {
  const max = Math.max(10, 10 ** Math.ceil(Math.log10(Math.max(1, ...rows.map(row => row?.p99 ?? 0)))));
  const min = 0.1;
  const share = value => Math.max(0, Math.log(value / min) / Math.log(max / min));
  const ticks = [];
  for (let tick = max; tick >= 1; tick /= max > 100 ? 100 : 10)
    ticks.push(tick);
  frame(lane, name, top, height, width, ticks, share, value => value === 0 ? "" : value >= 1000 ? `${value / 1000} s` : `${value} ms`);
  const y = value => (top + height * (1 - share(value))).toFixed(1);
  keyed(part(lane, "lines"), ["p50", "p99"], each => each, each => svg("path", { class: each }), (path, each) => set(path, { d: line(rows.map(row => row?.[each] ?? null), x, y) }));
}

function drawLag(lane, { name, height }, rows, x, top, width) {
  const max = ceiling(Math.max(100, ...rows.map(row => row?.lag ?? 0)));
  frame(lane, name, top, height, width, [max], value => value / max, count);
  const y = value => (top + height * (1 - value / max)).toFixed(1);
  keyed(part(lane, "lines"), ["lag"], each => each, () => svg("path", { class: "lag" }), path => set(path, { d: line(rows.map(row => row?.lag ?? null), x, y) }));
}

/** A line with a gap where there is no value. A single value between two gaps is a dot. */
function line(values, x, y) {
  return values.map((value, i) => value === null ? "" : `${values[i - 1] == null ? "M" : "L"}${x(i).toFixed(1)} ${y(value)}${values[i - 1] == null && values[i + 1] == null ? "h.1" : ""}`).join("") || null;
}

function frame(lane, name, top, height, width, ticks, share, write) {
  keyed(part(lane, "grid"), [...ticks, 0], (_, i) => i, () => svg("g", {}, svg("line", {}), svg("text", {})), (tick, value) => {
    const y = top + height * (1 - (value === 0 ? 0 : share(value)));
    set(tick.firstChild, { x1: LEFT, x2: width - RIGHT, y1: y, y2: y });
    set(tick.lastChild, { x: width - RIGHT + 8, y: y + 4 });
    say(tick.lastChild, value === 0 && ticks.length > 2 ? "" : write(value));
  });
  const title = part(lane, "title", "text");
  set(title, { x: LEFT, y: top - 8 });
  say(title, name);
}

function drawAxis(top, x, from, to, span) {
  const step = [15, 30, 60, 180].find(seconds => span / seconds <= 8 && x(from + seconds) - x(from) >= 90) ?? 300;
  const ticks = [];
  for (let second = Math.ceil(from / step) * step; second <= to; second += step)
    ticks.push(second);
  keyed(chart.axis, ticks, second => `${step} ${second}`, second => svg("text", {}, step < 60 ? time(1000 * second) : minute(1000 * second)), (text, second) => set(text, { x: Math.max(LEFT + 26, x(second)), y: top + 14 }));
}

const part = (lane, name, tag = "g") => lane.querySelector(`.${name}`) ?? lane.appendChild(svg(tag, { class: name }));

/** The next number of the kind 1, 2 or 5 with zeros. */
function ceiling(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * [1, 2, 5, 10].find(step => step * power >= value);
}

function read(second) {
  reading = second;
  const row = second === null ? null : cluster.rows.get(second);
  set(chart.hair, { visibility: second === null ? "hidden" : "visible", x1: chart.x(second ?? 0), x2: chart.x(second ?? 0) });
  const facts = !row ? ["no recording"] : [
    several(writesOf(row), "write"), row.p50 !== null && `p50 ${duration(row.p50)}, p99 ${duration(row.p99)}`,
    row.lag === null ? "lag unknown" : `lag ${count(row.lag)}`,
    row.elections > 0 && several(row.elections, "election"), row.kicks > 0 && several(row.kicks, "kick"),
  ];
  say(byId("reading"), second === null ? "" : [utc(1000 * second), ...facts.filter(fact => fact)].join(" · "));
}

function showEvents() {
  const latest = cluster.events.toReversed();
  keyed(byId("events"), latest, event => event.at + event.text, event => html("li", {}, html("time", {}, utc(event.at)), html("span", {}, event.text)), (item, event) => set(item, { "data-colour": colour(event.node) }));
}
