/** Connects the cluster clock to the node's peers and metadata. */
import { countMachines, FailureDomains } from '../cluster/metadata/index.ts';
import type { NodeServices } from '../protocols/index.ts';
import type { ClockPeers } from '../replication/time/index.ts';

export function clockPeers(node: NodeServices): ClockPeers {
  const { config, ports } = node.options;
  return {
    rpc: node.rpc,
    log: ports.log,
    machine: config.machine,
    rack: config.rack,
    countsRacks: () => {
      const image = node.image();
      // Before the metadata is loaded, the nodes of one rack must not confirm each other's clock.
      return image.brokers.size === 0 || new FailureDomains(image).areRacks;
    },
    isSole: () => {
      const image = node.image();
      if (!node.serving.isRegistered()) return false;
      return countMachines(image, [...image.brokers.keys(), ...image.voters.map((voter) => voter.node)]) === 1;
    },
    recordedTime: () => node.metadata?.recoveredTime ?? 0,
  };
}
