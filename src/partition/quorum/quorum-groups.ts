/** What a node does for the groups that elect by vote, beyond running their replicas. */
import { lastPosition } from '../../../raft/index.ts';
import type { DirectoryId } from '../../../raft/index.ts';
import { LOG_POSITIONS } from '../../cluster/controller/index.ts';
import { QuorumHandover } from './quorum-handover.ts';
import type { QuorumHandoverPorts } from './quorum-handover.ts';
import { QuorumInSync } from './quorum-in-sync.ts';
import type { QuorumInSyncPorts } from './quorum-in-sync.ts';
import { OfflineVoters } from '../recovery/offline-voters.ts';
import type { OfflineVotersPorts } from '../recovery/offline-voters.ts';
import { VoterReconciler } from './voter-reconciler.ts';
import type { VoterReconcilerPorts } from './voter-reconciler.ts';

type Ports = QuorumHandoverPorts & QuorumInSyncPorts & OfflineVotersPorts & Omit<VoterReconcilerPorts, 'handover'>;

export class QuorumGroups {
  readonly handover: QuorumHandover;
  readonly offlineVoters: OfflineVoters;
  readonly #parts: readonly (QuorumHandover | VoterReconciler | QuorumInSync)[];

  constructor(ports: Ports & { readonly directory: DirectoryId }) {
    this.handover = new QuorumHandover(ports);
    this.offlineVoters = new OfflineVoters(ports);
    ports.rpc.serve(LOG_POSITIONS, (places) => ({
      directory: ports.directory,
      positions: places.map(({ topicId, index }) => {
        const partition = ports.hosting.partition(topicId, index);
        return partition === null || partition.failed !== null ? null : lastPosition(partition.replica.core.log);
      }),
    }));
    this.#parts = [this.handover, new VoterReconciler({ ...ports, handover: this.handover }), new QuorumInSync(ports)];
  }

  onImage(): void {
    for (const part of this.#parts) part.onImage();
  }

  stop(): void {
    for (const part of this.#parts) part.stop();
  }
}
