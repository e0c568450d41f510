// What follows from the members of the Akka cluster and from their processes, as in /v1/application.

import { bytes, list } from "./words.js";

/** @typedef {{ name: string, shards: number, entities: number }} Region */
/** @typedef {{ name: string, processorSeconds: number, uptimeSeconds: number, memoryBytes: number }} Process */
/** @typedef {{ member: string, reason: string, at: string, seconds: number, over: boolean, line: string }} Eviction */
/** @typedef {{ state: string, trouble: string, lines: string[] }} Import */
/** @typedef {{ processes: Process[], members: Member[], evictions: Eviction[], imports?: Import[] }} Application */
/**
 * @typedef {object} Member
 * @property {string} name
 * @property {string} status
 * @property {boolean} reachable
 * @property {boolean} client
 * @property {string} lease
 * @property {number} [timeoutSeconds]
 * @property {string} [trouble]
 * @property {Region[]} [regions]
 */

const MEASURED_SECONDS = 4;
const MAX_NAMED = 3;

/** The latest reports of each process, oldest first. @type {Map<string, Process[]>} */
const samples = new Map();

/**
 * Says whose entities do not answer now.
 * @param {?Application} application
 * @param {string[]} silent The nodes that do not answer. Such a member keeps its shards until it is evicted.
 * @returns {?{ tone: string, text: string }} null when all do
 */
export function pauseOf(application, silent) {
  const members = application?.members.filter(member => member.status !== "joining" && member.status !== "outside") ?? [];
  const evicted = application?.evictions.filter(eviction => !eviction.over).map(eviction => eviction.member) ?? [];
  const isSilent = (/** @type {Member} */ member) => !member.reachable || silent.includes(member.name);
  const lacksLease = (/** @type {Member} */ member) => ["suspected", "revoked", "missing"].includes(member.lease);
  const paused = members.filter(member => isSilent(member) || lacksLease(member)).map(member => member.name);
  const names = [...new Set([...evicted, ...paused])];
  if (names.length === 0)
    return null;
  if (paused.length === members.length)
    return { tone: "bad", text: "All entities wait" };
  return { tone: "warn", text: `The entities of ${names.length > MAX_NAMED ? `${names.length} members` : list(names)} wait` };
}

/**
 * The processor time of a process in the last seconds, as a share of one core, and its memory.
 * @param {?Application} application
 * @param {string} name
 * @returns {?{ cpu: string, memory: string }} null for a process that does not answer
 */
export function usageOf(application, name) {
  const now = application?.processes.find(process => process.name === name);
  if (!now) {
    samples.delete(name);
    return null;
  }
  const earlier = (samples.get(name) ?? []).filter(sample => sample.uptimeSeconds < now.uptimeSeconds);
  while (earlier.length > 1 && now.uptimeSeconds - earlier[1].uptimeSeconds >= MEASURED_SECONDS)
    earlier.shift();
  samples.set(name, [...earlier, now]);
  const [first] = earlier;
  const share = first && Math.max(0, now.processorSeconds - first.processorSeconds) / (now.uptimeSeconds - first.uptimeSeconds);
  return { cpu: first ? `${Math.round(100 * share)} %` : "–", memory: bytes(now.memoryBytes) };
}
