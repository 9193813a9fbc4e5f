/**
 * The coordinators of a node, put together: groups, transactions, and what they and leaders tell each other.
 *
 * ```
 *  leaderships of internal topics ─▶ groups (__consumer_offsets) │ transactions (__transaction_state)
 *  produce ─▶ verifier ─▶ rpc ─▶ transactions ─▶ markers ─▶ rpc ─▶ leaders, groups
 * ```
 */
import { millis } from '../../raft/index.ts';
import type { StateMemory } from '../cluster/memory/index.ts';
import {
  GROUP_HEARTBEAT_INTERVAL,
  GROUP_SESSION_TIMEOUT,
  groupConfigNumber,
  lastLossTerm,
  shareConfig,
} from '../cluster/metadata/index.ts';
import type { MetadataImage, TopicChange } from '../cluster/metadata/index.ts';
import { retentionInForce } from '../config/index.ts';
import type { InternalTopicSettings, NodeConfig } from '../config/index.ts';
import { linkAllowance } from '../replication/rpc/index.ts';
import type { Rpc } from '../replication/rpc/index.ts';
import type { Hosting, Partition } from '../partition/index.ts';
import type { Ports } from '../platform/ports/index.ts';
import type { Router, TransactionPort } from '../queue/service/index.ts';
import { DEFAULT_COORDINATOR_SETTINGS, GroupCoordinator, OFFSETS_TOPIC } from './groups/index.ts';
import { coordinatorLog } from './log/index.ts';
import type { LedPartition } from './log/index.ts';
import {
  DEFAULT_TRANSACTION_SETTINGS,
  ForgottenTransactions,
  hasNewLoss,
  LostMarkers,
  MarkerSender,
  RemoteVerifier,
  TransactionCoordinator,
  TransactionPool,
  TRANSACTIONS_TOPIC,
} from './transactions/index.ts';
import { servePositions } from './commit-positions.ts';
import { ConsumerLag } from './consumer-lag.ts';
import { serveTermStarts } from './term-starts.ts';

/** A leader waits this long for the coordinator before it refuses the batch. */
const VERIFY_TIMEOUT = millis(2000);

const MINUTE_MS = 60_000;

export interface CoordinatorsOptions {
  readonly config: NodeConfig;
  readonly ports: Pick<Ports, 'clock' | 'random' | 'log' | 'patterns' | 'host'>;
  readonly image: () => MetadataImage;
  readonly isStale: () => boolean;
  readonly rpc: Rpc;
  readonly memory: StateMemory;
  readonly hosting: Pick<Hosting, 'all' | 'use'>;
  readonly producerIds: { next(): Promise<number | null> };
  /** Has an internal topic made, once at a time. */
  readonly ensureTopic: (name: string, settings: InternalTopicSettings) => void;
}

function hasNewLossTerm({ before, after }: TopicChange): boolean {
  return after?.partitions.some((each) => lastLossTerm(each) !== lastLossTerm(before?.partitions[each.index])) === true;
}

export class Coordinators {
  readonly groups: GroupCoordinator;
  readonly lag: ConsumerLag;
  readonly transactions: TransactionCoordinator;
  readonly verifier: RemoteVerifier;
  readonly #hosting: Pick<Hosting, 'all'>;
  #forgotten: ForgottenTransactions | null = null;
  #lostMarkers: LostMarkers | null = null;
  #pool: TransactionPool | null = null;

  constructor(options: CoordinatorsOptions) {
    const { config, ports, image, rpc, producerIds, ensureTopic } = options;
    const { clock, log: sink } = ports;
    this.#hosting = options.hosting;
    const heap = { state: options.memory, host: ports.host };
    const rewrites = {
      compactionBytesMin: config.thresholds?.coordinatorRewrite ?? DEFAULT_COORDINATOR_SETTINGS.compactionBytesMin,
      rewriteBatchBytes: config.thresholds?.coordinatorRewriteBatch ?? DEFAULT_COORDINATOR_SETTINGS.rewriteBatchBytes,
    };
    this.groups = new GroupCoordinator({
      settings: {
        ...DEFAULT_COORDINATOR_SETTINGS,
        ...config.groups,
        ...rewrites,
        get offsetsRetentionMs(): number {
          const minutes = config.groups.offsetsRetentionMs / MINUTE_MS;
          return retentionInForce(image(), 'offsets.retention.minutes', minutes) * MINUTE_MS;
        },
        initialRebalanceDelayMs: config.groupInitialRebalanceDelayMs,
        ofGroup: (groupId) => ({
          sessionTimeoutMs: groupConfigNumber(image(), groupId, GROUP_SESSION_TIMEOUT),
          heartbeatIntervalMs: groupConfigNumber(image(), groupId, GROUP_HEARTBEAT_INTERVAL),
        }),
        ofShareGroup: (groupId) => shareConfig(image(), groupId),
      },
      clock,
      patterns: ports.patterns,
      random: ports.random.fork('groups'),
      sink,
      image,
      heap,
      isStale: options.isStale,
      servesRocketMq: config.protocols.some(({ name }) => name === 'rocketmq'),
      ensureOffsetsTopic: () => ensureTopic(OFFSETS_TOPIC, config.topics.offsets),
      rpc,
      askTermStarts: serveTermStarts(rpc, options.hosting),
      verify: (request) => this.verifier.verify(request),
    });
    this.lag = new ConsumerLag(config.node, this.groups, rpc);
    const settings = {
      ...DEFAULT_TRANSACTION_SETTINGS,
      ...config.transactions,
      ...rewrites,
      get idExpirationMs(): number {
        return retentionInForce(image(), 'transactional.id.expiration.ms', config.transactions.idExpirationMs);
      },
    };
    this.transactions = new TransactionCoordinator({
      settings,
      clock,
      sink,
      image,
      heap,
      ensureTopic: () => ensureTopic(TRANSACTIONS_TOPIC, config.topics.transactions),
      markers: new MarkerSender({ rpc, image, clock, sink, settings }),
      freshProducerId: () => producerIds.next(),
    });
    this.verifier = new RemoteVerifier({
      rpc,
      topic: this.transactions.topic,
      timeout: millis(VERIFY_TIMEOUT + linkAllowance(config.timing)),
      clock,
    });
    this.#reportUsage(options.memory);
  }

  #reportUsage(memory: StateMemory): void {
    const { groups, transactions } = this;
    memory.report('groups', {
      bytes: () => groups.memory.bytes(),
      limit: () => groups.memory.limit(),
      describe: () => groups.describeGroups(),
    });
    memory.report('transactions', {
      bytes: () => transactions.memory.bytes(),
      limit: () => transactions.memory.limit(),
      describe: () => transactions.describeIds(),
    });
  }

  /** Call it once. The queue service commits its transactions through the result. */
  serveQueues(router: Router, incarnation: string): TransactionPort {
    const { transactions: coordinator, verifier } = this;
    this.#forgotten = new ForgottenTransactions(router, coordinator, ({ id }, marker) => {
      if (id.topic === OFFSETS_TOPIC) this.groups.transactionEnded(id.index, marker);
    });
    this.#lostMarkers = new LostMarkers(router, coordinator);
    const positions = servePositions(router, this.groups);
    this.#pool = new TransactionPool({
      self: router.context.self,
      incarnation,
      router,
      coordinator,
      verifier,
      positions,
    });
    return this.#pool;
  }

  /** This node leads the partition in a new term, or leads it no more. */
  onLeadership(partition: Partition): void {
    const { leading, id } = partition;
    this.#forgotten?.check(partition);
    const coordinator = id.topic === OFFSETS_TOPIC ? this.groups : this.transactions;
    if (id.topic !== OFFSETS_TOPIC && id.topic !== TRANSACTIONS_TOPIC)
      return this.#lostMarkers?.onLeadership(partition);
    if (leading === null) coordinator.resign(id.index, partition.replica.term);
    else coordinator.lead(coordinatorLog(partition, leading.term, leading.termStart));
  }

  /** Records of the partition are about to be given up. A coordinator that has read them writes its state again. */
  beforeGap({ id: { topic, index } }: Partition): void {
    const isLoaded = (led: LedPartition): boolean => led.options.log.partition === index && led.unavailable() === 0;
    if (topic === OFFSETS_TOPIC) this.groups.partitions().find(isLoaded)?.writer.rewrite.require();
    if (topic === TRANSACTIONS_TOPIC) this.transactions.partitions().find(isLoaded)?.rewriteLog();
  }

  onImage(image: MetadataImage, changes: readonly TopicChange[]): void {
    this.transactions.onImage(image);
    if (changes.some(hasNewLossTerm)) this.groups.onLossTerm();
    if (changes.some(({ before, after }) => after?.name === TRANSACTIONS_TOPIC && hasNewLoss(before, after)))
      for (const partition of this.#hosting.all()) this.#forgotten?.check(partition);
  }

  /** Ends all; every waiting request is answered with 16. */
  stop(): void {
    this.groups.close();
    this.transactions.close();
    this.#pool?.close();
  }
}
