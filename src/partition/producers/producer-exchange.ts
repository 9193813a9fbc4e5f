/** Passes producer state to a replica that cannot replay it: after a reset, or above a hole. */
import type { LogPosition, NodeId } from '../../../raft/index.ts';
import { isName, isWhole } from '../../../storage/index.ts';
import type { Clock, PrefixState, Store } from '../../../storage/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import { defineMethod, hasFields } from '../../replication/rpc/index.ts';
import type { Rpc } from '../../replication/rpc/index.ts';
import type { Partition, PartitionId } from '../partition.ts';
import type { ProducerPeers } from './producer-replay.ts';

/** A node that returns may have thousands of logs to reset, and its other calls share the peers' limit. */
const CALLS_MAX = 64;

interface StateRequest {
  readonly topicId: string;
  readonly index: number;
  readonly start: LogPosition | null;
}

const isPosition = hasFields({ end: isWhole, term: isWhole });
const PRODUCER_STATE = defineMethod<StateRequest, PrefixState | null>('partition.producer-state', {
  timeoutMs: 2000,
  requestBytesMax: 1024,
  isRequest: hasFields({ topicId: isName, index: isWhole, start: (start) => start === null || isPosition(start) }),
});

export interface ProducerExchangeOptions {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly store: Pick<Store, 'checkpoint'>;
  readonly rpc: Pick<Rpc, 'serve' | 'call'>;
  readonly image: () => MetadataImage;
  readonly partition: (topicId: string, index: number) => Partition | null;
}

export class ProducerExchange {
  readonly #options: ProducerExchangeOptions;
  readonly #waiting: (() => void)[] = [];
  #calls = 0;

  constructor(options: ProducerExchangeOptions) {
    this.#options = options;
    options.rpc.serve(PRODUCER_STATE, (request) => this.#serve(request));
  }

  peersOf({ topicId, index }: PartitionId): ProducerPeers {
    const { self, clock, store, image } = this.#options;
    return {
      nodes: () => (image().topicsById.get(topicId)?.partitions[index]?.replicas ?? []).filter((node) => node !== self),
      fetch: (node, start) => this.#fetch(node, { topicId, index, start }),
      checkpoint: () => void store.checkpoint(),
      sleep: (durationMs, wakers) => sleep(clock, durationMs, wakers),
    };
  }

  async #fetch(node: NodeId, request: StateRequest): Promise<PrefixState | null> {
    if (this.#calls < CALLS_MAX) this.#calls += 1;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    const { value } = await this.#options.rpc.call(node, PRODUCER_STATE, request);
    const next = this.#waiting.shift();
    if (next === undefined) this.#calls -= 1;
    else next();
    return value ?? null;
  }

  async #serve({ topicId, index, start }: StateRequest): Promise<PrefixState | null> {
    const partition = this.#options.partition(topicId, index);
    if (partition === null) return null;
    const { producers } = partition;
    producers.load();
    // A leader asks only once, so a follower finishes loading first. A follower asks again.
    if (partition.leading === null) await new Promise<void>((resolve) => producers.whenSettled(resolve));
    return producers.copy(start);
  }
}
