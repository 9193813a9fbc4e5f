/** Keeps a data directory from displacing the one that has taken over its node id (docs/internals/membership.md). */
import { includesVoter } from '../../raft/index.ts';
import type { LogPosition } from '../../raft/index.ts';
import type { Identity } from '../../storage/index.ts';
import type { MetadataGroup } from '../cluster/metadata-log/index.ts';
import { isReplacedDirectory } from '../cluster/metadata/index.ts';
import type { MetadataImage } from '../cluster/metadata/index.ts';
import { isRegistered } from '../cluster/serving/index.ts';
import type { NodeConfig } from '../config/index.ts';
import type { PeerEvents } from '../replication/peer/index.ts';
import type { ClusterNodeOptions } from './node-options.ts';
import { isPlannedSurvivor } from './rescue/note.ts';

interface DirectoryNode {
  readonly options: ClusterNodeOptions;
  readonly metadata: MetadataGroup | null;
  image(): MetadataImage;
}

function isNewer(position: LogPosition | undefined, { term, end }: LogPosition): boolean {
  return position !== undefined && (position.term > term || (position.term === term && position.end > end));
}

export function directoryEvents(node: DirectoryNode): Pick<PeerEvents, 'registeredIn' | 'successorOf' | 'onReplaced'> {
  const { config, store, incarnation, onEnd } = node.options;
  return {
    registeredIn() {
      const { brokers, term, end } = node.image();
      return brokers.get(config.node)?.directory === store.identity.directory ? { term, end } : undefined;
    },
    successorOf(peer, caller) {
      if (isPlannedSurvivor(store.identity, peer)) return null;
      const image = node.image();
      // The newest metadata decides. This node may be behind, and either process may be the controller that it must learn from.
      const [directory, position] =
        caller?.registeredIn !== undefined && isNewer(caller.registeredIn, image)
          ? [caller.directory, caller.registeredIn]
          : [image.brokers.get(peer.node)?.directory, image];
      if (directory === peer.directory || isNewer(peer.registeredIn, position)) return null;
      // A recovery that brings it back names it in a voters entry, which cannot commit without it.
      const isFinal =
        isReplacedDirectory(image, peer) && !includesVoter(node.metadata?.replica.status().voters ?? [], peer);
      return isFinal || directory !== undefined ? { directory, isFinal } : null;
    },
    onReplaced(by, isFinal) {
      const image = node.image();
      if (isFinal && store.identity.isReplaced !== true)
        // Durable first, or a restart that reaches only other old nodes would form a second cluster with them.
        void store.setReplaced(true).then(() => onEnd({ kind: 'claimed', ...replacedRefusal(store.identity, config) }));
      else if (!isFinal && isRegistered(image, config.node, incarnation) && isNewer(by.registeredIn, image))
        onEnd({ kind: 'superseded' });
    },
  };
}

export function replacedRefusal(
  { node }: Identity,
  { dataDirectory }: NodeConfig,
): { readonly message: string; readonly next: string } {
  return {
    message: `the cluster was recovered without ${dataDirectory}, and another data directory has since replaced it as node ${node}`,
    next:
      'leave this node stopped. Nothing was deleted, and `flotilla log dump` reads records that only this directory has. ' +
      'To use the machine again, start it with an empty data.dir and an unused node.id',
  };
}
