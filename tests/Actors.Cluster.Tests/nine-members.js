// The events of /v1/live for three nodes and six client nodes with thirty shard regions.
(() => {
  const nodes = ["n1", "n2", "n3"];
  const names = [...nodes, ...[1, 2, 3, 4, 5, 6].map(number => `10.244.17.20${number}:4051`)];
  const members = names.map((name, index) => ({
    name, status: "up", reachable: true, client: !nodes.includes(name), lease: index === 4 ? "suspected" : "held", timeoutSeconds: 3,
    regions: Array.from({ length: 30 }, (_, region) => ({
      name: `customer-orders-${region}`, shards: 10 + index, entities: (index + 1) * (region + 1) * 7919 % 120_000,
    })),
  }));
  const processes = names.map(name => ({ name, processorSeconds: 9, uptimeSeconds: 60, memoryBytes: 312e6 }));
  const line = "n2 was evicted, because it was silent. Its entities were away for 4.2 s.";
  const evictions = [{ member: "n2", reason: "silent", at: new Date().toISOString(), seconds: 4.2, over: true, line }];
  const imports = [{ state: "ready", trouble: "", lines: ["the import of <b>sql</b>: ready for the switch"] }];
  const groups = ["default", "persistence"];
  const replicas = nodes.map(node => ({ node, role: node === "n1" ? "primary" : "backup", lastIndex: 1 }));
  const events = [
    ["nodes", nodes.map(name => ({ name, pid: 1, http: "", reachable: true }))],
    ["groups", groups],
    ...groups.map(name => ["group", { name, protocol: "primary-backup", entriesPerSecond: 0, nodes, members: replicas }]),
    ["application", { processes, members, evictions, imports }],
  ];
  return events.map(([name, data]) => `event: ${name}\ndata: ${JSON.stringify(data)}\n\n`).join("");
})();
