// How numbers and times are written. Intl is not used, because its first use loads data and delays the first picture.

export const count = number => String(Math.round(number)).replace(/\B(?=(\d{3})+$)/g, ",");

export const several = (number, one, more = one + "s") => `${count(number)} ${number === 1 ? one : more}`;

/** A line of a node as a sentence. A name such as "n1" or "actors.memory" keeps its case. @type {(line: string) => string} */
export const sentence = line => `${line.replace(/^[a-z](?=[a-z]* )/, letter => letter.toUpperCase())}.`;

export const rate = perSecond => perSecond >= 10 || perSecond === 0 ? count(perSecond) : perSecond.toFixed(1);

export const hitRatio = ({ hits, requests }) => requests === 0 ? "no requests yet" : `${Math.round(100 * hits / requests)} % hits`;

/** A duration in milliseconds. */
export const duration = ms => ms === null || ms === undefined ? "–" : ms < 1 ? `${ms.toFixed(2)} ms` : ms < 100 ? `${ms.toFixed(1)} ms` : ms < 1000 ? `${ms.toFixed(0)} ms` : `${(ms / 1000).toFixed(2)} s`;

/** @type {(seconds: number) => string} */
export const age = seconds => seconds < 120 ? `${seconds} s` : seconds < 7200 ? `${Math.floor(seconds / 60)} min`
  : seconds < 172800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} d`;

export const bytes = size => size < 1e3 ? `${size} B` : size < 1e6 ? `${(size / 1e3).toFixed(1)} kB` : size < 1e9 ? `${(size / 1e6).toFixed(1)} MB` : `${(size / 1e9).toFixed(2)} GB`;

/** The time of day. All times of the page are in UTC, as those of the logs and the tool. @type {(ms: number) => string} */
export const time = ms => new Date(ms).toISOString().slice(11, 19);

/** @type {(ms: number) => string} */
export const utc = ms => `${time(ms)} UTC`;

/** @type {(iso: string) => string} */
export const dateAndTime = iso => `${new Date(iso).toISOString().slice(0, 19).replace("T", " ")} UTC`;

export const minute = ms => time(ms).slice(0, 5);

export const list = names => names.length < 2 ? names.join("") : `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
