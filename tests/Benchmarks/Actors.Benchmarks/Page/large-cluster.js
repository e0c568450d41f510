// Answers the page's request for /v1/live with the events of a cluster that is too large for one machine:
// 50 nodes, a group on all of them, 999 groups on three nodes each, and 15 minutes of history. A tenth of the groups changes each second.

const names = Array.from({ length: 50 }, (_, i) => `n${i + 1}`);
const groups = Array.from({ length: 1000 }, (_, i) => i === 0 ? { name: "default", nodes: names } : { name: `group-${i}`, nodes: [0, 1, 2].map(k => names[(i + k) % names.length]) });

const event = (name, data) => `event: ${name}\ndata: ${JSON.stringify(data)}\n\n`;

const row = second => ({ second, writes: names.map((_, i) => 100 + (second + i) % 37), p50: 2, p99: 8 + second % 5, lag: second % 20, elections: 0, kicks: 0 });

function events(isFirst) {
  const now = Math.floor(Date.now() / 1000);
  const seconds = isFirst ? 900 : 3;
  return event("nodes", names.map(name => ({ name, pid: 1, http: "", reachable: true, logBytes: now % 1000 * 1000 })))
    + (isFirst ? event("groups", groups.map(group => group.name)) : "")
    + groups.map((group, i) => !isFirst && i % 10 !== 0 ? "" : event("group", {
      ...group, protocol: "primary-backup", entriesPerSecond: i % 10 === 0 ? 5000 / (1 + i) + now % 7 : 0,
      members: group.nodes.map((node, place) => ({ node, role: place === 0 ? "primary" : "backup", lastIndex: now })),
    })).join("")
    + event("time", { nodes: names, rows: Array.from({ length: seconds }, (_, i) => row(now - seconds + 1 + i)) });
}

const fetchFromNode = fetch;
window.fetch = async (url, options) => !url.endsWith("/v1/live") ? fetchFromNode(url, options) : new Response(new ReadableStream({
  start(stream) {
    stream.enqueue(events(true));
    setInterval(() => stream.enqueue(events(false)), 1000);
  },
}).pipeThrough(new TextEncoderStream()));
