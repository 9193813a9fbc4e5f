/** Connects the cluster clock to the node's peers and metadata. */
import { countMachines, FailureDomains, machineOf } from '../cluster/metadata/index.ts';
import type { NodeServices } from '../protocols/index.ts';
import { reportMethod } from '../replication/legacy-rpc/index.ts';
import type { ClockPeers } from '../replication/time/index.ts';

/** Releases without cluster time serve this for `doctor`. */
const CLOCK_REPORT = reportMethod<null, number>('clock', 1000);

export function clockPeers(node: NodeServices): ClockPeers {
  const { config, ports } = node.options;
  return {
    rpc: node.rpc,
    log: ports.log,
    machine: config.machine,
    rack: config.rack,
    racks: () => {
      const image = node.image();
      // Before the metadata is loaded, the nodes of one rack must not confirm each other's clock.
      return image.brokers.size === 0 || new FailureDomains(image).areRacks ? image.brokers : null;
    },
    isSole: () => {
      const image = node.image();
      if (!node.serving.isRegistered()) return false;
      return countMachines(image, [...image.brokers.keys(), ...image.voters.map((voter) => voter.node)]) === 1;
    },
    recordedTime: () => node.metadata?.recoveredTime ?? 0,
    readOlderPeer: async (peer) => {
      // Without its registration, a worker would count as a machine.
      if (!node.image().brokers.has(peer)) return null;
      const { value } = await node.rpc.call(peer, CLOCK_REPORT, null);
      return value === undefined ? null : { machine: machineOf(node.image(), peer), clock: value, agreed: null };
    },
  };
}
