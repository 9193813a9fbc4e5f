/** What the parts of one transport share: the ports, the settings, and who this node is. */
import type { NodeId, Random } from '../../../raft/index.ts';
import type { Clock } from '../../../storage/index.ts';
import type { Endpoint, LogSink, Network } from '../../platform/ports/index.ts';
import type { HelloReply } from './frame-item.ts';
import type { Refused } from './handshake.ts';
import type { LaneTurn } from './lane-turn.ts';
import type { PeerLimits, PeerTimings } from './peer-settings.ts';
import type { PeerIdentity, Registration } from './peer-transport.ts';

export interface PeerContext {
  readonly clock: Clock;
  readonly network: Network;
  readonly random: Random;
  readonly log: LogSink;
  readonly limits: PeerLimits;
  readonly timings: PeerTimings;
  /** Where lanes wait for the end of the turn. */
  readonly turn: LaneTurn;
  /** Own identity as it is now. */
  self(): PeerIdentity;
  /** The cluster feature level that this node has applied. */
  featureLevel(): number;
  /** Where others reach this node's listener. */
  advertised(): Endpoint;
  registrationOf(node: NodeId): Registration | undefined;
  machineKeyFor?(node: NodeId): string | undefined;
  /** See `PeerEvents.isNew`. */
  isNew(): boolean;
  /** The node that was dialled has responded, whether or not it accepts this one. */
  onReply(reply: HelloReply): void;
  /** Why `peer` must not take the place of its node's registered directory; null: it may. */
  refusalOfDirectory(peer: PeerIdentity, address: Endpoint): Refused | null;
  /** A request id that no call and no other probe of this process has. */
  newProbeId(): number;
}
