/** What the beanstalkd connections of one node share: settings, job ids, and the counters that `stats` reports. */
import { sharedReads } from '../../client/index.ts';
import type { SharedReads } from '../../client/index.ts';
import type { ProtocolConfig } from '../../config/index.ts';
import { limitedLog } from '../../platform/ports/index.ts';
import type { Clock, LogSink } from '../../platform/ports/index.ts';
import type { Counts, Result } from '../../queue/service/index.ts';
import type { Principal } from '../../security/index.ts';
import type { NodeServices } from '../index.ts';
import { JobIds } from './job-ids.ts';

export const DEFAULT_TUBE = 'default';

/** The counts of each tube's partitions. */
export type Tubes = Result<ReadonlyMap<string, readonly Counts[]>>;

/** What `stats` needs to know of a connection. */
export interface ClientState {
  used: string;
  readonly watched: Set<string>;
  isProducer: boolean;
  isWorker: boolean;
  isWaiting: boolean;
}

export class ServerState {
  readonly node: NodeServices;
  readonly clock: Clock;
  readonly log: Pick<LogSink, 'log'>;
  readonly jobBytesMax: number;
  readonly principal: Principal;
  readonly ids: JobIds;
  readonly startedAt: number;
  readonly clients = new Set<ClientState>();
  readonly commandCounts = new Map<string, number>();
  /** The pauses that were requested through this node, by tube. */
  readonly pauses = new Map<string, { readonly count: number; readonly seconds: number }>();
  /** By the client's address. All connections have the same principal, but ACLs can name a host. */
  readonly tubeReads: SharedReads<Tubes>;
  totalConnections = 0;

  constructor(node: NodeServices, { settings }: ProtocolConfig) {
    const { clock, log } = node.options.ports;
    this.node = node;
    this.clock = clock;
    this.log = limitedLog(log, clock);
    this.jobBytesMax = Number(settings['beanstalk.max.job.bytes']);
    this.principal = settings['beanstalk.principal'] as Principal;
    this.ids = new JobIds(() => node.image());
    this.tubeReads = sharedReads(clock);
    this.startedAt = clock.now();
  }

  /** The tubes that connections to this node use or watch. */
  referencedTubes(): Set<string> {
    return new Set([DEFAULT_TUBE, ...[...this.clients].flatMap(({ used, watched }) => [used, ...watched])]);
  }

  countClients(matches: (client: ClientState) => boolean): number {
    return [...this.clients].filter(matches).length;
  }
}
