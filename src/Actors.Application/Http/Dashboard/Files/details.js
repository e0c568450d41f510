// The parts of the page that load after the first picture.

import { showData } from "./data.js";
import { showDistributions } from "./distributions.js";
import { markOldEntity } from "./entities.js";
import { showJournals } from "./journal.js";
import { cluster } from "./model.js";
import { showNodes, showWriter } from "./nodes.js";
import { showProjections } from "./projections.js";
import { showTypedSpaces } from "./state.js";
import { showTime } from "./time.js";

/** @typedef {{ kind: string, name: string, hasKeys?: boolean, isTyped?: boolean, isOwn?: boolean }} Space */

/**
 * @param {Space[]} all
 * @param {Space | undefined} chosen
 */
export function showDetails(all, chosen) {
  const stores = all.filter(space => space.hasKeys);
  const store = chosen?.hasKeys ? chosen : stores[0];
  showWriter(store?.isOwn ? undefined : store);
  showNodes();
  showTime();
  showData(stores, store);
  showTypedSpaces(all.filter(space => space.isTyped));
  showJournals(cluster.names);
  markOldEntity();
  showProjections(cluster.names);
  if (cluster.network)
    showDistributions();
}
