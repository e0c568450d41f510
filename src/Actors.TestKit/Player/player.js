// Plays a simulated run: nodes are lines, messages are arrows, and time runs to the right. Times are microseconds.

const run = JSON.parse(document.getElementById("run").textContent);
const [SENT, ARRIVED, FROM, TO, KIND, TEXT, LOST, REQUESTS] = [0, 1, 2, 3, 4, 5, 6, 7];
const LEFT = 84;            // room for the names of the nodes
const TOP = 46;
const MOST_LABELS = 40;     // with more arrows than this, they have no names on them
const byId = id => document.getElementById(id);
const clamp = (value, low, high) => Math.min(high, Math.max(low, value));

const SVG = "http://www.w3.org/2000/svg";
function make(tag, attributes = {}, ...children) {
  const element = document.createElementNS(SVG, tag);
  set(element, attributes);
  element.append(...children);
  return element;
}
function set(element, attributes) {
  for (const [name, value] of Object.entries(attributes))
    element.setAttribute(name, value);
}

// ---- The run

const serving = { primary: "leads", head: "leads", backup: "serves", middle: "serves", tail: "serves" };
const end = Math.max(1000, run.violation?.at ?? 0, ...run.messages.slice(-200).map(message => message[ARRIVED]), run.notes.at(-1)?.[0] ?? 0);
const isReplica = new Set(run.standings.map(standing => standing[1]));
const lanes = run.nodes.map((name, node) => ({ name, node, isReplica: isReplica.has(node) })).sort((a, b) => b.isReplica - a.isReplica || a.name.localeCompare(b.name, "en", { numeric: true }));
const laneOf = [];
lanes.forEach((lane, i) => laneOf[lane.node] = i);
const moments = [...new Set([...run.messages.map(message => message[ARRIVED]), ...run.notes.map(note => note[0]), ...run.violation ? [run.violation.at] : []])].sort((a, b) => a - b);

/** For each lane, pieces of its line with the state of the node: [from, to, class, role]. */
const lives = lanes.map(lane => {
  const events = [
    ...run.standings.filter(standing => standing[1] === lane.node).map(([at, , group, role, epoch]) => ({ at, group, role: `${role} ${epoch}`, kind: serving[role] ?? "changes" })),
    ...run.notes.filter(note => note[1] === lane.node && /^(crash|start|pause|resume)/.test(note[2])).map(([at, , what]) => ({ at, note: what.split(" ")[0] })),
  ].sort((a, b) => a.at - b.at);
  const pieces = [];
  let state = { kind: lane.isReplica ? "changes" : "", role: "", group: null };
  let [since, isDown, isPaused] = [0, false, false];
  const close = at => {
    if (!isDown && at > since)
      pieces.push([since, at, isPaused ? "paused" : state.kind, isPaused ? "paused" : state.role]);
    since = at;
  };
  for (const event of events) {
    if (event.group && state.group && event.group !== state.group)
      continue;                     // of several groups on a node, the first one is shown
    close(event.at);
    if (event.note === "crash")
      [isDown, isPaused] = [true, false];
    else if (event.note === "start")
      [isDown, state] = [false, { ...state, kind: lane.isReplica ? "changes" : "", role: "starts" }];
    else if (event.note)
      isPaused = event.note === "pause";
    else
      state = event;
  }
  close(end);
  return pieces;
});

// ---- What is shown

let [from, to] = firstWindow();
let now = run.violation ? run.violation.at : from;
let chosen = null;          // a message
let followed = null;        // a request
let hits = null;            // the messages that the search has found
let playing = null;

function firstWindow() {
  if (run.violation)
    return [Math.max(0, run.violation.at - 22_000), run.violation.at + 3_000];
  // The first request that was answered begins where the run has become interesting.
  const answer = run.messages.find(message => run.kinds[message[KIND]] === "Replies" && message[REQUESTS].length > 0);
  const first = run.messages.find(message => answer?.[REQUESTS].some(request => message[REQUESTS].includes(request)))?.[SENT] ?? 0;
  return [Math.max(0, first - 2_000), Math.min(end, first + 40_000)];
}

const picture = byId("picture");
const layers = Object.fromEntries(["axis", "lives", "messages", "labels", "notes", "lane"].map(name => [name, picture.appendChild(make("g", { class: name }))]));
const paths = Object.fromEntries(["later", "faint", "past", "lost", "hit", "followed", "chosen"].map(name => [name, layers.messages.appendChild(make("path", { class: name }))]));
const nowLine = picture.appendChild(make("line", { class: "now" }));

let width = 0;
let pitch = 0;              // between two lanes
let drawn = [];             // the messages in the picture, for clicks
const x = at => LEFT + (width - LEFT - 14) * (at - from) / (to - from);
const y = node => TOP + pitch * (laneOf[node] + 0.5);

function draw() {
  width = picture.clientWidth;
  pitch = clamp(620 / lanes.length, 34, 92);
  const height = TOP + pitch * lanes.length + 12;
  set(picture, { viewBox: `0 0 ${width} ${height}`, height });
  drawAxis(height);
  drawLives();
  drawMessages();
  drawNotes(height);
  set(nowLine, { x1: x(now), x2: x(now), y1: TOP - 12, y2: height, visibility: now < from || now > to ? "hidden" : "visible" });
  byId("clock").textContent = seconds(now);
  drawOverview();
}

function drawAxis(height) {
  const step = niceStep((to - from) / Math.max(2, (width - LEFT) / 130));
  layers.axis.replaceChildren();
  for (let at = Math.ceil(from / step) * step; at <= to; at += step)
    layers.axis.append(make("line", { x1: x(at), x2: x(at), y1: TOP - 14, y2: height }), make("text", { x: x(at) + 4, y: TOP - 18 }, step < 1000 ? `${(at / 1000).toFixed(1)} ms` : step < 100_000 ? `${(at / 1e6).toFixed(3)} s` : `${(at / 1e6).toFixed(1)} s`));
}

function drawLives() {
  layers.lives.replaceChildren();
  layers.lane.replaceChildren(make("rect", { width: LEFT - 4, height: TOP + pitch * lanes.length + 12 }));      // messages that come from before the picture end here
  lanes.forEach((lane, i) => {
    const at = TOP + pitch * (i + 0.5);
    for (const [since, until, kind] of lives[i]) {
      if (until > from && since < to)
        layers.lives.append(make("line", { class: `life ${kind}`, x1: x(Math.max(since, from)), x2: x(Math.min(until, to)), y1: at, y2: at }));
    }
    const present = lives[i].find(([since, until]) => since <= now && now <= until);
    layers.lane.append(make("text", { x: 14, y: at + 1 }, lane.name), make("text", { class: "role", x: 14, y: at + 15 }, lane.isReplica ? present?.[3] ?? "down" : present ? "" : "down"));
  });
}

function drawMessages() {
  const parts = Object.fromEntries(Object.keys(paths).map(name => [name, []]));
  drawn = run.messages.filter(message => message[SENT] <= to && message[ARRIVED] >= from);
  for (const message of drawn) {
    const kind = message === chosen ? "chosen" : followed !== null ? message[REQUESTS].includes(followed) ? "followed" : "faint"
      : hits?.has(message) ? "hit" : hits ? "faint" : message[SENT] > now ? "later" : message[LOST] ? "lost" : "past";
    parts[kind].push(arrow(message));
  }
  for (const [name, path] of Object.entries(paths))
    path.setAttribute("d", parts[name].join(""));
  const named = drawn.filter(message => followed === null || message[REQUESTS].includes(followed));
  layers.labels.replaceChildren(...named.length > MOST_LABELS ? [] : named.map(message => {
    // Names stand at different places on their arrows, so that fewer of them cover each other.
    const place = 0.3 + 0.1 * (message[KIND] % 5);
    const { x1, y1, x2, y2 } = ends(message);
    return make("text", { x: x1 + (x2 - x1) * place, y: y1 + (y2 - y1) * place + 3 }, run.kinds[message[KIND]]);
  }));
}

function ends(message) {
  const [x1, y1, x2, y2] = [x(message[SENT]), y(message[FROM]), x(message[ARRIVED]), y(message[TO])];
  // A lost message ends on its way.
  return message[LOST] ? { x1, y1, x2: x1 + (Math.max(x2 - x1, 26)) * 0.5, y2: y1 + (y2 - y1) * 0.5 } : { x1, y1, x2, y2 };
}

function arrow(message) {
  const { x1, y1, x2, y2 } = ends(message);
  const line = `M${x1.toFixed(1)} ${y1.toFixed(1)}L${x2.toFixed(1)} ${y2.toFixed(1)}`;
  if (message[LOST])
    return `${line}m-4-4l8 8m0-8l-8 8`;
  const angle = Math.atan2(y2 - y1, x2 - x1);
  const wing = turn => `${(x2 - 8 * Math.cos(angle + turn)).toFixed(1)} ${(y2 - 8 * Math.sin(angle + turn)).toFixed(1)}`;
  return `${line}M${wing(0.4)}L${x2.toFixed(1)} ${y2.toFixed(1)}L${wing(-0.4)}`;
}

function drawNotes(height) {
  layers.notes.replaceChildren();
  const visible = run.notes.filter(note => note[0] >= from && note[0] <= to);
  const hasRoom = visible.length < 40;
  for (const [at, node, what] of visible) {
    const [left, top] = [x(at), node < 0 ? TOP - 5 : y(node)];
    if (what.startsWith("crash"))
      layers.notes.append(make("path", { class: "crash", d: `M${left - 6} ${top - 6}l12 12m0-12l-12 12` }));
    else
      layers.notes.append(make("circle", { class: "other", cx: left, cy: top, r: 3.5 }, make("title", {}, what)));
    if (hasRoom)
      layers.notes.append(make("text", { x: left + 7, y: top - 8 }, what.length > 44 ? what.slice(0, 43) + "…" : what));
  }
  if (run.violation && run.violation.at >= from && run.violation.at <= to) {
    const left = x(run.violation.at);
    const isRight = left > width * 0.6;
    layers.notes.append(make("g", { class: "violation" }, make("line", { x1: left, x2: left, y1: 16, y2: height }), make("text", { x: left + (isRight ? -7 : 7), y: 14, "text-anchor": isRight ? "end" : "start" }, `“${run.violation.property}” breaks here`)));
  }
}

// ---- The whole run in one strip

const BARS = 240;
const density = new Array(BARS).fill(0);
for (const message of run.messages)
  density[clamp(Math.floor(BARS * message[SENT] / end), 0, BARS - 1)]++;

function drawOverview() {
  const strip = byId("overview");
  const at = time => LEFT + (width - LEFT - 14) * time / end;
  const most = Math.max(...density);
  set(strip, { viewBox: `0 0 ${width} 54`, height: 54 });
  strip.replaceChildren(
    make("path", { class: "density", d: density.map((count, i) => `M${at(i * end / BARS).toFixed(1)} 46v${(-34 * count / most).toFixed(1)}h${((width - LEFT - 14) / BARS).toFixed(2)}V46z`).join("") }),
    ...run.notes.filter(note => note[1] < 0 || note[2].startsWith("crash")).slice(0, 400).map(note => make("circle", { class: "fault", cx: at(note[0]), cy: 6, r: 2.2 })),
    make("rect", { class: "window", x: at(from), width: Math.max(3, at(to) - at(from)), y: 1, height: 49, rx: 3 }),
    ...run.violation ? [make("rect", { class: "violation", x: at(run.violation.at) - 1.5, width: 3, y: 0, height: 52 })] : [],
    make("text", { x: 14, y: 32 }, "whole run"));
}

// ---- Controls

function show(start, length) {
  length = clamp(length, 200, end);
  from = clamp(start, 0, Math.max(0, end - length) + 0.05 * length);
  to = from + length;
}

function goTo(time) {
  now = clamp(time, 0, end);
  if (now < from || now > to)
    show(now - (to - from) / 2, to - from);
  draw();
}

function zoom(factor, around = now) {
  const place = clamp((around - from) / (to - from), 0, 1);
  const length = clamp((to - from) * factor, 200, end);
  show(around - place * length, length);
  draw();
}

function step(direction) {
  const next = direction > 0 ? moments.find(moment => moment > now) : moments.findLast(moment => moment < now);
  if (next !== undefined)
    goTo(next);
}

function play() {
  if (playing) {
    cancelAnimationFrame(playing);
    playing = null;
  } else {
    if (now >= end)
      now = from = 0;
    let last = performance.now();
    const frame = time => {
      // The line crosses the picture in ten seconds, whatever the zoom.
      now = Math.min(end, now + (to - from) * (time - last) / 10_000);
      last = time;
      if (now > from + 0.75 * (to - from) || now < from)
        show(now - 0.75 * (to - from), to - from);
      draw();
      playing = now < end ? requestAnimationFrame(frame) : null;
      byId("play").textContent = playing ? "Pause" : "Play";
    };
    playing = requestAnimationFrame(frame);
  }
  byId("play").textContent = playing ? "Pause" : "Play";
}

function find(text) {
  const wanted = text.trim().toLowerCase();
  const found = wanted ? run.messages.filter(message => `${run.kinds[message[KIND]]} ${message[TEXT]} ${message[REQUESTS].map(request => run.requests[request]).join(" ")}`.toLowerCase().includes(wanted)) : [];
  hits = wanted ? new Set(found) : null;
  byId("found").textContent = wanted ? `${found.length.toLocaleString("en")} found` : "";
  return found;
}

function choose(message) {
  chosen = message;
  const [panel, title] = [byId("message"), document.createElement("h2")];
  title.textContent = `${run.kinds[message[KIND]]} from ${run.nodes[message[FROM]]} to ${run.nodes[message[TO]]}`;
  const facts = document.createElement("p");
  facts.className = "soft";
  facts.textContent = `Sent at ${seconds(message[SENT])}, ` + (message[LOST] ? `lost (${message[LOST]}).` : `arrived ${((message[ARRIVED] - message[SENT]) / 1000).toFixed(1)} ms later.`);
  const text = document.createElement("pre");
  text.textContent = message[TEXT];
  panel.replaceChildren(title, facts, text, ...message[REQUESTS].slice(0, 6).map(request => {
    const button = document.createElement("button");
    button.textContent = `Follow ${run.requests[request]}`;
    button.addEventListener("click", () => follow(request));
    return button;
  }));
  draw();
}

function follow(request) {
  followed = request;
  const way = request === null ? [] : run.messages.filter(message => message[REQUESTS].includes(request));
  byId("trail").hidden = request === null;
  if (request !== null) {
    byId("trail").querySelector("h2").textContent = `The way of ${run.requests[request]}`;
    byId("trail").querySelector("ol").replaceChildren(...way.map(message => {
      const [item, time, what] = [document.createElement("li"), document.createElement("span"), document.createElement("span")];
      time.textContent = `+${((message[SENT] - way[0][SENT]) / 1000).toFixed(1)} ms`;
      what.textContent = `${run.nodes[message[FROM]]} → ${run.nodes[message[TO]]} ${run.kinds[message[KIND]]}${message[LOST] ? ", lost" : ""}`;
      item.append(time, what);
      item.addEventListener("click", () => choose(message));
      return item;
    }));
    // Up to the answer: a member that missed the request may get it much later.
    const last = way.find(message => run.kinds[message[KIND]] === "Replies" && !message[LOST])?.[ARRIVED] ?? Math.max(...way.map(message => message[ARRIVED]));
    const length = Math.min(last - way[0][SENT], 400_000);
    show(way[0][SENT] - 0.08 * length, 1.2 * length);
    now = Math.min(last, to);
  }
  draw();
}

/** The message whose arrow is nearest to a point, if one is near. */
function at(left, top) {
  let [best, nearest] = [null, 9];
  for (const message of drawn) {
    const { x1, y1, x2, y2 } = ends(message);
    const [dx, dy] = [x2 - x1, y2 - y1];
    const place = clamp(((left - x1) * dx + (top - y1) * dy) / (dx * dx + dy * dy || 1), 0, 1);
    const distance = Math.hypot(left - x1 - place * dx, top - y1 - place * dy);
    if (distance < nearest)
      [best, nearest] = [message, distance];
  }
  return best;
}

const seconds = time => `${(time / 1e6).toFixed(4)} s`;

function niceStep(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * [1, 2, 5, 10].find(step => step * power >= value);
}

picture.addEventListener("click", event => {
  const message = at(event.offsetX, event.offsetY);
  if (message)
    choose(message);
  else
    goTo(from + (to - from) * (event.offsetX - LEFT) / (width - LEFT - 14));
});
picture.addEventListener("wheel", event => {
  if (!event.ctrlKey && !event.shiftKey && Math.abs(event.deltaX) <= Math.abs(event.deltaY) && !event.altKey)
    return;                 // an ordinary wheel scrolls the page
  event.preventDefault();
  if (event.ctrlKey || event.altKey)
    zoom(event.deltaY > 0 ? 1.25 : 0.8, from + (to - from) * (event.offsetX - LEFT) / (width - LEFT - 14));
  else {
    show(from + (event.deltaX || event.deltaY) * (to - from) / width, to - from);
    draw();
  }
}, { passive: false });
const drag = event => {
  if (event.buttons) {
    show(end * (event.offsetX - LEFT) / (width - LEFT - 14) - (to - from) / 2, to - from);
    now = clamp(now, from, to);
    draw();
  }
};
byId("overview").addEventListener("pointerdown", event => {
  event.currentTarget.setPointerCapture(event.pointerId);
  drag(event);
});
byId("overview").addEventListener("pointermove", drag);
byId("play").addEventListener("click", play);
byId("back").addEventListener("click", () => step(-1));
byId("forward").addEventListener("click", () => step(1));
byId("in").addEventListener("click", () => zoom(0.5));
byId("out").addEventListener("click", () => zoom(2));
byId("whole").addEventListener("click", () => zoom(Infinity));
byId("to-violation").addEventListener("click", () => {
  show(run.violation.at - 0.9 * (to - from), to - from);
  goTo(run.violation.at);
});
byId("trail").querySelector("button").addEventListener("click", () => follow(null));
byId("find").addEventListener("input", event => {
  find(event.target.value);
  draw();
});
byId("find").addEventListener("keydown", event => {
  if (event.key !== "Enter")
    return;
  const found = find(event.target.value);
  const next = found.find(message => message[SENT] > (chosen && hits.has(chosen) ? chosen[SENT] : now)) ?? found[0];
  if (next) {
    goTo(next[SENT]);
    choose(next);
  }
});
addEventListener("keydown", event => {
  if (event.target.matches("input, button") && event.key !== "Escape")
    return;
  const action = { " ": play, ArrowRight: () => step(1), ArrowLeft: () => step(-1), "+": () => zoom(0.5), "-": () => zoom(2), Home: () => goTo(0), End: () => goTo(end), "/": () => byId("find").focus(), Escape: () => follow(null) }[event.key];
  if (action) {
    event.preventDefault();
    action();
  }
});
new ResizeObserver(draw).observe(picture.parentElement);

document.title = byId("title").textContent = run.title;
byId("to-violation").hidden = !run.violation;
byId("verdict").classList.toggle("broken", run.violation !== null);
byId("verdict").textContent = run.violation ? `“${run.violation.property}” does not hold at ${seconds(run.violation.at)}: ${run.violation.detail}` : "Every property held.";
byId("faults").querySelector("p").textContent = run.violation ? "The smallest schedule that was found with which the run still fails:" : "The faults of this run:";
// The faults with their times come first. The rates of the whole run follow, with short numbers.
const schedule = Map.groupBy(run.schedule.split("\n").map(line => line.trim()).filter(line => line), line => /^\w+Faults \{/.test(line) ? "rates" : "timed");
const shorten = line => line.replace(/00:00:(\d\d\.?\d*)/g, (_, time) => `${Number((1000 * time).toFixed(3))} ms`).replace(/0\.\d{5,}\b/g, rate => Number(rate).toPrecision(2));
byId("faults").querySelector("pre").textContent = [...schedule.get("timed") ?? [], "", ...schedule.get("rates")?.map(shorten) ?? []].join("\n").trim();
