// Keeps the model up to date. This module runs before the others have loaded, so that the node works on its answer meanwhile.

import { follow, know } from "./api.js";
import { cluster } from "./model.js";

/** Reports "change" after each event of the node, and "lost" while no node answers. */
export const live = new EventTarget();

follow((name, data) => {
  cluster.take(name, data);
  if (cluster.up && (name === "nodes" || name === "trials"))
    know(cluster.nodes.map(node => node.http));
  live.dispatchEvent(new Event("change"));
}, () => live.dispatchEvent(new Event("lost")), () => 2500 + 5 * cluster.names.length);
