/** The registration and the heartbeat of a broker, which several rules read. Their entries are in `decide-broker.ts`. */
import type { DirectoryId, Incarnation, NodeId, Offset } from '../../../../raft/index.ts';
import type { LevelRange } from '../../../platform/feature-level/index.ts';
import type { Endpoint } from '../../../platform/ports/index.ts';
import type { ListenerEndpoint, LoweredLimits, ReportedSettings } from '../../metadata/index.ts';
import type { BrokerLife, FoundReplica } from '../commands/broker-reports.ts';

export interface RegisterBroker extends BrokerLife {
  readonly kind: 'register-broker';
  readonly directory: DirectoryId;
  readonly kafka: Endpoint;
  readonly listeners?: readonly ListenerEndpoint[];
  readonly peer: Endpoint;
  readonly admin: Endpoint;
  readonly rack: string | null;
  /** The first worker of its machine. Absent: the node itself. */
  readonly machine?: NodeId;
  readonly settings?: ReportedSettings;
  /** Must include the cluster's feature level. */
  readonly levels: LevelRange;
  /**
   * Incarnations that the directory holds (registered and attempted before this one). The controller's last one must
   * be among them, else everything in the directory is lossy.
   */
  readonly knownIncarnations: readonly Incarnation[];
  /** Every isr replica on disk, lossy or not: what is needed if the whole directory turns out to be foreign. */
  readonly found: readonly FoundReplica[];
}

/** A heartbeat of the broker's life; at least one per a quarter of the session timeout. */
export interface BrokerHeartbeat extends BrokerLife {
  readonly kind: 'broker-heartbeat';
  /** One past the last metadata record that this broker has applied. */
  readonly appliedEnd: Offset;
  /** It wants to serve (unfenced as soon as it has applied its own registration). */
  readonly wantsUnfence: boolean;
  /** It wants to stop: leaderships are moved away first. */
  readonly wantsShutdown: boolean;
  /** It refuses writes for lack of disk space: leaderships are moved to nodes that have some. */
  readonly lowOnSpace?: boolean;
  /** It cannot even record deliveries, so a node that is only low on space is a better leader. */
  readonly diskFull?: boolean;
  /** It refuses the decisions of queues too. */
  readonly diskAtFloor?: boolean;
  /** See `Broker.hasUncheckedLogs`. */
  readonly hasUncheckedLogs?: boolean;
  /** Sent while its registration lacks them. */
  readonly settings?: ReportedSettings;
  /** Always sent, because the controller's image may come from a release that drops it. */
  readonly stateBytes?: number;
  /** Feature level 10. Absent: there are none. */
  readonly loweredLimits?: LoweredLimits;
}
