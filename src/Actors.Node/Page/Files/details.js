// The parts of the page that load after the first picture.

import { showData } from "/page/data.js";
import { showDistributions } from "/page/distributions.js";
import { cluster } from "/page/model.js";
import { showNodes, showWriter } from "/page/nodes.js";
import { showTime } from "/page/time.js";

export function showDetails(all, chosen) {
  const stores = all.filter(space => space.hasKeys);
  const store = chosen?.hasKeys ? chosen : stores[0];
  showWriter(store);
  showNodes();
  showTime();
  showData(stores, store);
  if (cluster.network)
    showDistributions();
}
