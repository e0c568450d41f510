// What the page knows of the cluster, and what follows from it.

export const leads = role => role === "primary" || role === "head";

export const serves = role => leads(role) || role === "backup" || role === "middle" || role === "tail";

/** A health check that fails. @typedef {{ name: string, status: string, description: string }} Check */

/**
 * @typedef {{ name: string, http: string, reachable: boolean, state?: string, zone?: string, libraryVersion?: string,
 *   applicationVersion?: string, freeBytes?: number, volumeBytes?: number, syncMilliseconds?: number }} NodeEntry
 */
/** @typedef {{ isRunning: boolean, acknowledged: number, lost: number, repeated: number, longestWait: number, error: string }} Writer */
/** @typedef {{ nodes: { name: string, state: string, http: string }[], writer: ?Writer }} Up */
/** @typedef {{ name: string, state: string, traffic: Record<string, number> }} Edge */

export const cluster = {
  isLost: false,          // true while no node answers
  heardAt: 0,             // when a node has last answered
  /** Null while the node that answers reaches most nodes. @type {?{ node: string, line: string }} */
  minority: null,
  /** By node. @type {Record<string, Check[]>} */
  checks: {},
  name: "",
  /** @type {?import("./members.js").Application} */
  application: null,
  /** @type {NodeEntry[]} */
  nodes: [],              // as in /v1/status
  /** @type {Record<string, { isCut: boolean, isSlow: boolean }>} */
  trials: {},             // by node: what a person does to it
  /** @type {Up | null | undefined} */
  up: undefined,          // the 'actors up' that runs the nodes; null when there is none
  names: [],              // of the groups, in order
  groups: new Map(),
  broadcast: new Map(),
  /** @type {?{ edges: Edge[], control: string }} */
  network: null,          // of a delivery network: its edges as in /v1/edges, and the name of its control group
  rows: new Map(),        // of the time line, by second
  rowNodes: [],
  events: [],
  /** @type {string[]} */
  levelWaits: [],
  /** @type {?{group: string, survives: number}} */
  weakest: null,
  /** @type {{group: string, kind: string, line: string}[]} */
  stuck: [],
  /**
   * @type {?{ageSeconds: ?number, everySeconds: ?number, failure: string, awaitedRestore: string, twin: string, ignoredRestore: string,
   *   lastGoodId: string, increments: ?{everySeconds: number, firstPointTime: ?string, ageSeconds: ?number, failure: string}}}
   */
  backup: null,
  /** @type {string[]} */
  backlogs: [],
  /** @type {string[]} */
  warnings: [],
  /** @type {{line: string}[]} */
  transfers: [],
  /** @type {{bytes: number, line: string}[]} */
  retired: [],

  /** Takes an event of /v1/live. */
  take(name, data) {
    this.isLost = false;
    this.heardAt = Date.now();
    switch (name) {
      case "minority": this.minority = data; break;
      case "checks": this.checks = data; break;
      case "nodes": this.nodes = data; break;
      case "retired": this.retired = data; break;
      case "levels": this.levelWaits = data; break;
      case "health":
      case "disks":
      case "trials": Object.assign(this, data); break;
      case "groups": this.names = data; break;
      case "group": this.groups.set(data.name, data); break;
      case "broadcast": this.broadcast.set(data.group, data); break;
      case "network": this.network = data; break;
      case "application": this.application = data; break;
      case "events": this.events = data; break;
      case "time":
        this.rowNodes = data.nodes;
        for (const row of data.rows)
          this.rows.set(row.second, row);
        for (const second of this.rows.keys()) {
          if (this.rows.size <= 900)
            break;
          this.rows.delete(second);
        }
        break;
    }
  },

  get all() {
    return this.names.map(name => this.groups.get(name)).filter(group => group);
  },
};

/** A number from 0 to 7 for the colour of a node. */
export const colour = node => Math.max(0, cluster.nodes.findIndex(each => each.name === node)) % 8;

/** The condition of a node: a word for a person, and a tone (good, info, warn, bad, off). */
export function conditionOf(node) {
  if (cluster.isLost)
    return ["unknown", "off"];
  const process = cluster.up?.nodes.find(each => each.name === node.name)?.state;
  const trial = cluster.trials[node.name];
  if (process && process !== "running")
    return process === "paused" ? ["paused", "warn"] : [process || "starting", "off"];
  if (trial?.isCut)
    return ["cut off", "warn"];
  if (!node.reachable)
    return [node.pid === 0 && !node.http ? "not started" : "unreachable", "off"];
  return trial?.isSlow ? ["slow disk", "warn"] : ["serves", "good"];
}

/** The condition of a group, as a tone and a few words. */
export function healthOf(group) {
  const leader = group.members.find(member => leads(member.role));
  if (!leader)
    return ["bad", "nobody leads it, so writes wait"];
  const broken = group.members.find(member => member.role === "out-of-service");
  if (broken)
    return ["bad", `${broken.node} is out of service`];
  const absent = (group.nodes ?? []).filter(node => !group.members.some(member => member.node === node && serves(member.role)));
  const coming = absent.filter(node => group.members.some(member => member.node === node && ["learner", "joining", "sealed", "candidate"].includes(member.role)));
  if (absent.length === 0)
    return ["good", "complete"];
  return coming.length === absent.length ? ["info", `${absent.join(", ")} ${coming.length === 1 ? "joins" : "join"}`] : ["warn", `without ${absent.join(", ")}`];
}

/** True when the node with this name exchanges messages with the others. */
export const isPresent = name => cluster.nodes.some(node => node.name === name && ["serves", "slow disk"].includes(conditionOf(node)[0]));

/** The condition of a broadcast group, as a tone and a few words. */
export function healthOfBroadcast(group) {
  if (group.trouble)
    return ["bad", group.trouble];
  const absent = group.members.filter(name => !isPresent(name));
  return absent.length === 0 ? ["good", "complete"] : ["warn", `without ${absent.join(", ")}`];
}

/** The condition of an edge, as a tone and a few words. */
export const healthOfEdge = edge => edge.state === "serving" ? ["good", "complete"] : ["warn", `${edge.name} is ${edge.state}`];

/** How many log entries a member lacks that it should have by now: what is on its way at this moment does not count. Null without a leader. */
export function lagOf(group, member) {
  const leader = group.members.filter(each => leads(each.role)).sort((a, b) => b.epoch - a.epoch)[0];
  if (!serves(member.role) || member === leader)
    return 0;
  if (!leader)
    return null;
  // Entries of another epoch may not be the leader's, unless they are committed.
  const lag = leader.lastIndex - (member.lastEpoch === leader.lastEpoch ? member.lastIndex : member.commitIndex);
  return lag > Math.max(20, group.entriesPerSecond / 2) ? lag : 0;
}

/** The writes per second of a group. Housekeeping does not count. */
export const loadOf = group => group.housekeeping ? 0 : group.entriesPerSecond;

/** The last second that all nodes have reported. */
export function present() {
  const seconds = [...cluster.rows.keys()];
  return cluster.rows.get(Math.max(...seconds) - 1) ?? cluster.rows.get(Math.max(...seconds));
}

export const writesOf = row => row?.writes.reduce((sum, each) => sum + (each ?? 0), 0) ?? 0;
