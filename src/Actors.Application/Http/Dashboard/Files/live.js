// Keeps the model up to date. This module runs before the others have loaded, so that the node works on its answer meanwhile.

import { follow, know, moveToMajority } from "./api.js";
import { cluster } from "./model.js";

const SEARCH_INTERVAL_MS = 1000;

/** Reports "change" after each event of the node, and while no node answers. */
export const live = new EventTarget();

follow((/** @type {string} */ name, /** @type {unknown} */ data) => {
  cluster.take(name, data);
  if (cluster.up && (name === "nodes" || name === "trials"))
    know([...cluster.nodes, ...cluster.up.nodes].map(node => node.http));
  live.dispatchEvent(new Event("change"));
}, () => {
  cluster.isLost = true;
  live.dispatchEvent(new Event("change"));
}, () => 2500 + 5 * cluster.names.length);

// A node that is cut off takes all others for dead.
(async () => {
  while (true) {
    await new Promise(resolve => setTimeout(resolve, SEARCH_INTERVAL_MS));
    if (cluster.minority && !cluster.isLost)
      await moveToMajority();
  }
})();
