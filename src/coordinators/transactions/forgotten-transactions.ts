/** Aborts the open transactions whose record a coordinator has lost, or whose marker a partition has lost. No timeout would end them. */
import { TERM_JUMP } from '../../cluster/metadata/index.ts';
import type { Topic } from '../../cluster/metadata/index.ts';
import { isImportedProducer } from '../../partition/index.ts';
import type { Partition } from '../../partition/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import { ok } from '../../queue/service/index.ts';
import type { LeaderCall, Router } from '../../queue/service/index.ts';
import type { LogMarker } from '../log/index.ts';
import { isPooledId } from './pooled-ids.ts';
import type { TransactionCoordinator } from './transaction-coordinator.ts';
import { includes, isIdle } from './transaction.ts';

const RETRY_MS = 250;
const TIMEOUT_MS = 5000;
/** A coordinator that tracks a transaction now may still forget it, and so may its successor. */
const TRACKED_RETRY_MS = 5000;

type OnAborted = (partition: Partition, marker: LogMarker) => void;

interface Question {
  readonly producerId: number;
  readonly topic: string;
  readonly index: number;
  /** A coordinator of an earlier term may not have seen the transaction begin. */
  readonly coordinatorTerm: number;
  /** Counts a pooled id as tracked: `LostMarkers` can tell its outcome. */
  readonly leavesPooled?: boolean;
}

/** Whether the coordinators may have lost records with this change of their topic. */
export function hasNewLoss(before: Topic | undefined, after: Topic): boolean {
  return (
    after.gaps !== before?.gaps ||
    after.partitions.some(({ uncleanTerm }, index) => uncleanTerm !== (before?.partitions[index]?.uncleanTerm ?? null))
  );
}

export class ForgottenTransactions {
  readonly #router: Router;
  readonly #coordinator: TransactionCoordinator;
  readonly #onAborted: OnAborted;
  /** Null: the coordinator cannot tell now. */
  readonly #isTracked: LeaderCall<Question, boolean | null>;

  constructor(router: Router, coordinator: TransactionCoordinator, onAborted: OnAborted) {
    this.#onAborted = onAborted;
    this.#router = router;
    this.#coordinator = coordinator;
    this.#isTracked = router.define('transaction-tracked', ({ id }, asked) =>
      Promise.resolve(ok(this.#answer(id.index, asked))),
    );
  }

  /** Call it for a new leader, and for every leader after {@link hasNewLoss}. */
  check(partition: Partition): void {
    const { topicsByName, topicsById } = this.#router.context.image();
    const topic = topicsByName.get(this.#coordinator.topic.name);
    if (topic === undefined || partition.leading === null) return;
    const { producers, id, leading } = partition;
    const mayLackRecords = topic.gaps !== undefined || topic.partitions.some(({ uncleanTerm }) => uncleanTerm !== null);
    // A forced quorum shows only in its term.
    const mayLackMarkers =
      topicsById.get(id.topicId)?.partitions[id.index]?.uncleanTerm != null || leading.term >= TERM_JUMP;
    if (!mayLackRecords && !mayLackMarkers) return;
    producers.whenReady(() => {
      for (const producerId of producers.state.transactions.openProducers)
        if (!isImportedProducer(producerId)) void this.#watch(partition, producerId, topic.gaps === undefined);
    });
  }

  #answer(own: number, { producerId, topic, index, coordinatorTerm, leavesPooled }: Question): boolean | null {
    const led = this.#coordinator.partitions().find(({ partition }) => partition === own);
    if (led?.unavailable() !== 0 || led.options.log.term < coordinatorTerm) return null;
    const found = led.image.transactions().find(({ transaction }) => transaction.producerId === producerId);
    if (found === undefined) return false;
    if (leavesPooled === true && isPooledId(found.transactionalId)) return true;
    return found.pending ? null : !isIdle(found.transaction) && includes(found.transaction.partitions, topic, index);
  }

  async #watch(partition: Partition, producerId: number, leavesPooled: boolean): Promise<void> {
    const { clock, image } = this.#router.context;
    const { leading, producers, id } = partition;
    const openFrom = producers.state.get(producerId)?.openFrom;
    const isOpen = (): boolean =>
      !this.#router.closed &&
      leading !== null &&
      partition.leading === leading &&
      producers.state.get(producerId)?.openFrom === openFrom;
    for (let isTracked = false; isOpen(); await sleep(clock, isTracked ? TRACKED_RETRY_MS : RETRY_MS)) {
      // The log does not have the transactional id, so any coordinator may be the one.
      const coordinators = image().topicsByName.get(this.#coordinator.topic.name)?.partitions ?? [];
      const asked = coordinators.map(async ({ topicId, index, leaderTerm: coordinatorTerm }) => {
        const question = { producerId, topic: id.topic, index: id.index, coordinatorTerm, leavesPooled };
        const result = await this.#isTracked({ topicId, partition: index }, question, TIMEOUT_MS);
        return result.kind === 'ok' ? result.value : null;
      });
      const answers = await Promise.all(asked);
      isTracked = answers.includes(true);
      const known = producers.state.get(producerId);
      if (isTracked || answers.includes(null) || known === null || !producers.ready || !isOpen()) continue;
      const marker = { producerId, producerEpoch: known.producerEpoch, committed: false };
      const coordinatorTerm = known.coordinatorTerm ?? 0;
      partition.writeMarker({ ...marker, coordinatorTerm, transactionVersion: 1 }, ({ kind }) => {
        if (kind !== 'written') return;
        this.#onAborted(partition, marker);
        const fields = { topic: id.topic, partition: id.index, producerId };
        this.#coordinator.options.sink.log('warn', 'aborted a transaction that no coordinator tracks', fields);
      });
    }
  }
}
