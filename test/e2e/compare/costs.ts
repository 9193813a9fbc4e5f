/** Counts what a program costs: the bytes on the wire, and the visits in the build's client. Neighbours do not count. */
import { Neighbours } from '../../../chaos/busy/index.ts';
import type { SimCluster } from '../../../chaos/cluster/index.ts';
import { counters } from '../../queue/matrix/visits.ts';
import type { Measures } from './judge.ts';

/** Returns the function that reads the totals since this call. */
export function countCosts(cluster: SimCluster): () => Measures {
  const { world } = cluster;
  const costs = { clientBytes: 0, peerBytes: 0, clientVisits: 0 };
  const neighbours = cluster.clientMachine(Neighbours.MACHINE).index;
  const isNode = (machine: number): boolean => cluster.numberOn(machine) !== 0;
  world.network.links.onSend = (from, to, _connection, { length }) => {
    if (from !== neighbours && to !== neighbours)
      costs[isNode(from) && isNode(to) ? 'peerBytes' : 'clientBytes'] += length;
  };
  const [{ afterEvent }, { total }] = [world, counters()];
  let counted = total[0];
  world.afterEvent = (machine) => {
    afterEvent?.(machine);
    if (!isNode(machine)) costs.clientVisits += total[0] - counted;
    counted = total[0];
  };
  return () => ({ ...costs });
}
