/**
 * Ends the queue transactions whose marker a partition has lost in an unclean election. Their coordinator has finished with them,
 * and nothing else would release their messages or let the log start move.
 */
import type { Partition } from '../../partition/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import { ok } from '../../queue/service/index.ts';
import type { LeaderCall, Result, Router } from '../../queue/service/index.ts';
import { ERROR_CODES } from '../../kafka-wire/index.ts';
import type { ProducerIdentity } from './decision.ts';
import { isPooledId } from './pooled-ids.ts';
import { coordinatorError } from './pooled-requests.ts';
import type { TransactionCoordinator } from './transaction-coordinator.ts';
import { isEnding } from './transaction.ts';

const CHECK_MS = 5000;

/** `foreign`: no pooled id of this coordinator has the producer. `forgotten`: it was aborted, or the id has been used since. */
type Fate = 'foreign' | 'open' | 'committed' | 'forgotten';

/** A deposed coordinator knows only earlier states, so it can be wrong only by answering `open` or `foreign`. */
function fateOf(coordinator: TransactionCoordinator, index: number, asked: ProducerIdentity): Result<Fate> {
  const led = coordinator.partitions().find(({ partition }) => partition === index);
  if (led?.unavailable() !== 0) return coordinatorError(ERROR_CODES.COORDINATOR_NOT_AVAILABLE.code);
  const found = led.image.transactions().find(({ transaction }) => transaction.producerId === asked.producerId);
  if (found === undefined || !isPooledId(found.transactionalId)) return ok('foreign');
  const { producerEpoch, status } = found.transaction;
  if (producerEpoch <= asked.producerEpoch || isEnding(found.transaction)) return ok('open');
  return ok(status === 'CompleteCommit' && producerEpoch === asked.producerEpoch + 1 ? 'committed' : 'forgotten');
}

export class LostMarkers {
  readonly #router: Router;
  readonly #coordinator: TransactionCoordinator;
  readonly #ask: LeaderCall<ProducerIdentity, Fate>;

  constructor(router: Router, coordinator: TransactionCoordinator) {
    this.#router = router;
    this.#coordinator = coordinator;
    this.#ask = router.define('commit-fate', ({ id }, asked) => Promise.resolve(fateOf(coordinator, id.index, asked)));
  }

  /** Watches the transactions that a new leader finds open. */
  onLeadership(partition: Partition): void {
    if (partition.leading === null) return;
    const { producers } = partition;
    producers.whenReady(() => {
      for (const producerId of producers.state.transactions.openProducers)
        void this.#watch(partition, { producerId, producerEpoch: producers.state.get(producerId)?.producerEpoch ?? 0 });
    });
  }

  async #watch(partition: Partition, producer: ProducerIdentity): Promise<void> {
    const { clock, image } = this.#router.context;
    const { leading, producers, id } = partition;
    const isOpen = (): boolean =>
      !this.#router.closed && leading !== null && partition.leading === leading && producers.state.isOpen(producer);
    for (await sleep(clock, CHECK_MS); isOpen(); await sleep(clock, CHECK_MS)) {
      // The log does not have the transactional id, so any coordinator may be the one.
      const topic = image().topicsByName.get(this.#coordinator.topic.name);
      const asked = topic?.partitions.map(({ index }) =>
        this.#ask({ topicId: topic.id, partition: index }, producer, CHECK_MS),
      );
      const fates = (await Promise.all(asked ?? [])).map((result) => (result.kind === 'ok' ? result.value : 'open'));
      if (!isOpen() || fates.every((fate) => fate === 'foreign')) return;
      const committed = fates.includes('committed');
      if (!committed && !fates.includes('forgotten')) continue;
      const { producerId, producerEpoch } = producer;
      const coordinatorTerm = producers.state.get(producerId)?.coordinatorTerm ?? 0;
      const marker = { producerId, producerEpoch: producerEpoch + 1, committed, coordinatorTerm };
      partition.writeMarker({ ...marker, transactionVersion: 2 }, ({ kind }) => {
        const fields = { topic: id.topic, partition: id.index, producerId, committed };
        if (kind === 'written')
          this.#coordinator.options.sink.log('warn', 'replaced a lost transaction marker', fields);
      });
    }
  }
}
