// Draws one group: its nodes at places that never change, and the way of a write between them.

import { cluster, colour, conditionOf, healthOfEdge, isPresent, lagOf, leads, loadOf, serves } from "./model.js";
import { html, keyed, say, set, svg } from "./dom.js";
import { bytes, count, hitRatio, several } from "./words.js";

const still = matchMedia("(prefers-reduced-motion: reduce)");
const JOURNEY = 650;        // milliseconds that a drawn write takes from node to node
const ROOM = 3000;          // square pixels that a node needs in a crowded picture
const DOT = 3.5;            // the radius of a drawn write

const ROLES = {
  "left-out": "left out", "out-of-service": "out of service", joining: "joining", learner: "gets the log", candidate: "asks for votes", sealed: "joins a view",
};

/** The legend of a keyspace, by the classes of its squares. */
export const COPIES = { leads: "leads the shard", "leads busy": "takes writes", holds: "holds a copy", joins: "catches up", missing: "copy is missing" };

export class Picture {
  #root;
  #svg;
  #links;
  #dots;                    // a canvas behind the picture: moving hundreds of elements in every frame would be slow
  #ink = "";
  #cards;
  #areas;
  #lines = [];              // along which writes travel
  #rate = 0;
  #running = false;

  constructor(root) {
    this.#root = root;
    this.#svg = svg("svg", { role: "img" },
      svg("defs", {}, svg("marker", { id: "arrow", viewBox: "0 0 10 10", refX: 9, refY: 5, markerWidth: 7, markerHeight: 7, orient: "auto-start-reverse" }, svg("path", { d: "M0 0L10 5L0 10z" }))),
      this.#areas = svg("g", { class: "areas" }), this.#links = svg("g", { class: "links" }), this.#cards = svg("g", { class: "cards" }));
    this.#dots = html("canvas", { "aria-hidden": "true" });
    new ResizeObserver(() => this.redraw()).observe(root);
  }

  redraw = () => {};

  /** Draws a replicated group. */
  show(group) {
    this.redraw = () => this.#drawGroup(group);
    this.redraw();
  }

  /** Draws a broadcast group, with a line between each two members that reach each other. */
  showBroadcast(group) {
    const members = group.members.map(node => ({ node, role: "member", text: "member" }));
    const present = group.members.filter(isPresent);
    const links = present.flatMap((from, i) => present.slice(i + 1).map(to => ({ from, to, kind: "peer" })));
    this.redraw = () => this.#draw(this.#withOthers(members), links, 0, `${group.group}: broadcast between ${present.join(", ")}`);
    this.redraw();
  }

  /** Draws a keyspace: on each node, a square for each shard that belongs there. */
  showKeyspace(name, shards) {
    const isFew = shards.length <= 60;
    const short = shard => shard.name.slice(name.length + 1);
    this.#drawRegions(isFew ? "few shards" : "shards", cluster.nodes, () => [html("div", { class: "squares" })], (holder, node) => {
      const copies = shards.map(shard => ({ shard, state: copyOf(shard, node.name) })).filter(copy => copy.state);
      keyed(holder.lastChild, copies, ({ shard }) => shard.name, () => html("i", {}), (square, { shard, state }) => {
        set(square, { class: state === "leads" && shard.entriesPerSecond >= 1 ? "leads busy" : state, title: `${short(shard)}: ${COPIES[state]}` });
        say(square, isFew ? short(shard) : "");
      });
      return [`leads ${copies.filter(copy => copy.state === "leads").length} of ${copies.length}`, "good"];
    });
  }

  /** Draws the edges of a delivery network, each with its hit ratio since its start. */
  showEdges(edges) {
    const byName = new Map(edges.map(edge => [edge.name, edge]));
    const create = () => [html("p", { class: "ratio" }), html("div", { class: "bar" }, html("i", {})), html("small", {}), html("small", { class: "warnings" })];
    this.#drawRegions("edges", cluster.nodes.filter(node => byName.has(node.name)), create, (holder, node) => {
      const edge = byName.get(node.name);
      const [, , ratio, bar, facts, warnings] = holder.children;
      say(ratio, hitRatio(edge.traffic));
      bar.firstChild.style.width = `${100 * edge.traffic.hits / Math.max(1, edge.traffic.requests)}%`;
      say(facts, `${edge.viewers} · ${several(edge.traffic.requests, "request")} · ${bytes(edge.traffic.bytesToViewers)}`);
      say(warnings, edge.warnings.map(warning => `${edge.name} ${warning}.`).join(" "));
      return [edge.state, healthOfEdge(edge)[0]];
    });
  }

  /** Draws a box for each node, in its region. fill(box, node) returns the words and the tone of the box while the node is well. */
  #drawRegions(kind, nodes, create, fill) {
    this.redraw = () => {};
    this.#stop();
    this.#root.style.minHeight = "";
    if (this.#root.firstChild?.className !== `regions ${kind}`)
      this.#root.replaceChildren(html("div", { class: `regions ${kind}` }));
    const regions = Map.groupBy(nodes, node => node.zone?.split("/")[0] ?? "");
    keyed(this.#root.firstChild, regions, ([name]) => name, ([name]) => html("div", { class: "region" }, html("h3", { hidden: name === "" }, name), html("div", {})), (region, [, inside]) =>
      keyed(region.lastChild, inside, node => node.name, node => html("div", { class: "holder" }, html("b", {}, node.name), html("span", { class: "soft" }), ...create()), (holder, node) => {
        const [usual, condition] = [fill(holder, node), conditionOf(node)];
        const [words, tone] = condition[1] === "good" ? usual : condition;
        set(holder, { "data-tone": tone, "data-colour": colour(node.name) });
        say(holder.children[1], words);
      }));
  }

  #drawGroup(group) {
    const members = group.members.map(member => {
      const lag = lagOf(group, member);
      const text = lag ? `${count(lag)} behind` : ROLES[member.role] ?? member.role;
      return { node: member.node, role: member.role, lag, text: lag === null ? "lag unknown" : text };
    });
    const serving = members.filter(member => serves(member.role));
    const leader = members.find(member => leads(member.role));
    const links = group.protocol === "chain"
      ? serving.slice(1).map((member, i) => ({ from: serving[i].node, to: member.node, kind: "write" }))
      : !leader ? [] : members.filter(member => member !== leader && (serves(member.role) || member.role === "learner")).map(member => ({ from: leader.node, to: member.node, kind: serves(member.role) ? "write" : "learn" }));
    const told = group.protocol === "chain" ? `chain ${serving.map(member => member.node).join(" to ")}` : `${leader?.node ?? "nobody"} is the primary, ${serving.filter(member => member !== leader).map(member => member.node).join(", ") || "nobody"} follows`;
    this.#draw(this.#withOthers(members, group.nodes), links, loadOf(group), `${group.name}: ${told}`);
  }

  /** Adds nodes that are not members now. In a small cluster, every node has its place in every picture. */
  #withOthers(members, belongs = []) {
    const others = cluster.nodes.filter(node => !members.some(member => member.node === node.name) && (belongs.includes(node.name) || cluster.nodes.length <= 9));
    return [...members, ...others.map(node => ({ node: node.name, role: "none", text: belongs.includes(node.name) ? "not a member now" : "not a member" }))]
      .sort((a, b) => cluster.nodes.findIndex(node => node.name === a.node) - cluster.nodes.findIndex(node => node.name === b.node));
  }

  #draw(members, links, rate, title) {
    if (this.#root.lastChild !== this.#svg)
      this.#root.replaceChildren(this.#dots, this.#svg);
    const width = this.#root.clientWidth;
    if (width === 0)
      return;
    const { places, areas, card, height } = arrange(members.map(member => member.node), width, this.#root.clientHeight);
    this.#root.style.minHeight = `${Math.min(height, arrange(members.map(member => member.node), width, 0).height)}px`;
    set(this.#svg, { viewBox: `0 0 ${width} ${height}`, height, "aria-label": title, "data-crowded": links.length > 12 });
    keyed(this.#areas, areas, area => area.name, area => svg("g", {}, svg("rect", { rx: 16 }), svg("text", {}, area.name)), (element, area) => {
      set(element.firstChild, { x: area.x, y: area.y, width: area.width, height: area.height });
      set(element.lastChild, { x: area.x + 16, y: area.y + 24 });
    });
    keyed(this.#cards, members, member => member.node, member => newCard(member.node), (element, member) => {
      const node = cluster.nodes.find(each => each.name === member.node) ?? { name: member.node };
      const [condition, tone] = conditionOf(node);
      const isWell = tone === "good";
      const place = places.get(member.node);
      set(element, {
        transform: `translate(${place.x} ${place.y})`, "data-colour": colour(member.node), "data-size": card.size,
        "data-role": leads(member.role) ? "leads" : serves(member.role) || member.role === "member" ? "serves" : member.role,
        "data-tone": !isWell ? tone : member.lag || member.role === "left-out" ? "warn" : member.role === "out-of-service" ? "bad" : tone,
      });
      const [box, name, role] = element.children;
      set(box, { x: -card.width / 2, y: -card.height / 2, width: card.width, height: card.height, rx: card.size === "dot" ? card.width / 2 : 12 });
      set(name, { y: card.size === "dot" ? 4 : -6 });
      set(role, { y: 15 });
      say(role, card.size === "dot" ? "" : isWell || member.lag ? member.text : condition);
    });
    this.#lines = links.map(link => ({ ...link, ...between(places.get(link.from), places.get(link.to), card) }));
    keyed(this.#links, this.#lines, line => `${line.from}>${line.to}`, () => svg("line", { pathLength: 1 }), (element, line) =>
      set(element, { class: line.kind, x1: line.x1, y1: line.y1, x2: line.x2, y2: line.y2, "marker-end": line.kind === "peer" ? null : "url(#arrow)" }));
    this.#rate = rate;
    set(this.#dots, { width: width * devicePixelRatio, height: height * devicePixelRatio, "data-colour": links.length > 0 ? colour(links[0].from) : null });
    this.#ink = getComputedStyle(this.#dots).color;
    if (rate > 0.5 && this.#lines.length > 0 && !still.matches)
      this.#start();
    else
      this.#stop();
  }

  // ---- Writes on their way

  #start() {
    if (this.#running)
      return;
    this.#running = true;
    const frame = now => {
      if (!this.#running)
        return;
      this.#move(now);
      requestAnimationFrame(frame);
    };
    requestAnimationFrame(frame);
  }

  #stop() {
    if (!this.#running)
      return;
    this.#running = false;
    this.#dots.getContext("2d").clearRect(0, 0, this.#dots.width, this.#dots.height);
  }

  #move(now) {
    // One dot stands for many writes: ten times as many writes are one or two more dots at a time.
    const each = Math.min(this.#lines.length > 12 ? 2 : 6, Math.ceil(1 + Math.log10(1 + this.#rate) * 1.5));
    const context = this.#dots.getContext("2d");
    context.setTransform(devicePixelRatio, 0, 0, devicePixelRatio, 0, 0);
    context.clearRect(0, 0, this.#dots.width, this.#dots.height);
    context.fillStyle = this.#ink;
    context.beginPath();
    for (const { kind, x1, y1, x2, y2 } of this.#lines) {
      for (let i = 0; kind === "write" && i < each; i++) {
        const way = (now / JOURNEY + i / each) % 1;
        const [x, y] = [x1 + (x2 - x1) * way, y1 + (y2 - y1) * way];
        context.moveTo(x + DOT, y);
        context.arc(x, y, DOT, 0, 7);
      }
    }
    context.fill();
  }
}

/** The state of a node's copy of a shard. Null when the shard does not belong to the node. */
function copyOf(shard, node) {
  const member = shard.members.find(each => each.node === node);
  if (serves(member?.role))
    return leads(member.role) ? "leads" : lagOf(shard, member) ? "joins" : "holds";
  return member?.role === "learner" ? "joins" : shard.nodes?.includes(node) ? "missing" : null;
}

const newCard = name => svg("g", {}, svg("rect", {}), svg("text", { class: "name" }, name), svg("text", { class: "role" }));

/** The places of the nodes. They depend only on the names and the room, so a node stays where it is when roles change. */
export function arrange(names, width, room) {
  const regions = Map.groupBy(names, name => cluster.nodes.find(node => node.name === name)?.zone?.split("/")[0] ?? "");
  const size = names.length > 12 || width < 420 && names.length > 6 ? "dot" : width < 560 ? "small" : "card";
  const card = { size, width: { dot: 34, small: 104, card: 156 }[size], height: { dot: 34, small: 50, card: 62 }[size] };
  const places = new Map();
  if (regions.size < 2) {
    const least = size === "dot" ? Math.max(Math.min(600, Math.max(300, width * 0.7)), names.length * ROOM / width) : names.length < 3 ? 170 : width < 560 ? 250 + 45 * Math.max(0, names.length - 3) : Math.min(400, 240 + 20 * names.length);
    const height = Math.max(least, Math.min(room, 560));
    circle(names, places, width / 2, height / 2, (Math.min(width, 980) - card.width) / 2 - 14, (height - card.height) / 2 - 12);
    return { places, areas: [], card, height };
  }
  // Regions stand side by side, or one below the other where there is no room. Every second one is upside down, so that fewer lines pass behind a node.
  const columns = width < 640 ? 1 : regions.size;
  const rows = Math.ceil(regions.size / columns);
  const height = Math.max(size === "dot" ? 300 : 270, Math.min(room / rows - 14, 440));
  const areas = [...regions].map(([name, inside], i) => {
    const area = { name, x: (i % columns) * (width / columns) + 6, y: Math.floor(i / columns) * (height + 14) + 6, width: width / columns - 12, height };
    circle(inside, places, area.x + area.width / 2, area.y + height / 2 + 10, Math.max(0, (Math.min(area.width, 620) - card.width) / 2 - 18), ((height - card.height) / 2 - 26) * (i % 2 ? -1 : 1));
    return area;
  });
  return { places, areas, card, height: rows * (height + 14) };
}

/** Puts nodes on an ellipse that fills the room from edge to edge, or in rows when they would overlap there. */
function circle(names, places, x, y, rx, ry) {
  if (names.length > 12 && 2 * Math.PI * Math.min(rx, Math.abs(ry)) < 32 * names.length)
    return grid(names, places, x, y, rx, Math.abs(ry));
  const start = names.length === 2 ? Math.PI : -Math.PI / 2;
  const angles = names.map((_, i) => start + 2 * Math.PI * i / names.length);
  const spread = wave => {
    const values = angles.map(wave);
    const [low, high] = [Math.min(...values), Math.max(...values)];
    return values.map(value => high - low < 0.01 ? 0 : 2 * (value - low) / (high - low) - 1);
  };
  const [across, down] = [spread(Math.cos), spread(Math.sin)];
  names.forEach((name, i) => places.set(name, { x: x + rx * across[i], y: y + ry * down[i] }));
}

/** Every second row runs backwards, so that the neighbours in a chain stay next to each other. */
function grid(names, places, x, y, rx, ry) {
  const columns = Math.max(2, Math.ceil(Math.sqrt(names.length * rx / ry)));
  const last = Math.max(1, Math.ceil(names.length / columns) - 1);
  names.forEach((name, i) => {
    const row = Math.floor(i / columns);
    places.set(name, { x: x + rx * (2 * (i % columns) / (columns - 1) - 1) * (row % 2 ? -1 : 1), y: y + ry * (2 * row / last - 1) });
  });
}

/** The line between two cards, from edge to edge. */
export function between(from, to, card) {
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const edge = card.size === "dot" ? (card.width / 2 + 3) / Math.hypot(dx, dy) : 1 / Math.max(Math.abs(dx) / (card.width / 2 + 5), Math.abs(dy) / (card.height / 2 + 5), 0.001);
  return { x1: from.x + dx * edge, y1: from.y + dy * edge, x2: to.x - dx * edge, y2: to.y - dy * edge };
}
