/** The coordinator's side of a queue transaction. The decisions are those of Kafka's requests, with a new epoch for each (KIP-890). */
import { metadataClock } from '../../cluster/metadata/index.ts';
import { ERROR_CODES, errorName } from '../../kafka-wire/index.ts';
import { ok, queueError } from '../../queue/service/index.ts';
import type { CommitIdentity, Participant, QueueError, Result } from '../../queue/service/index.ts';
import { decideEnd } from './decide-end.ts';
import { decideInit } from './decide-init.ts';
import { decideAdd } from './decide-partitions.ts';
import type { ProducerIdentity } from './decision.ts';
import { isAbandoned } from './pooled-ids.ts';
import type { TransactionCoordinator } from './transaction-coordinator.ts';
import { isEnded, isEnding, NO_PARTITIONS } from './transaction.ts';

export interface BeginRequest {
  readonly transactionalId: string;
  /** Null: the id is new, or its state is not known. */
  readonly producer: ProducerIdentity | null;
  readonly participants: readonly Participant[];
  readonly timeoutMs: number;
  /** The caller's `metadataClock`. */
  readonly seenAt: number;
  readonly identities?: readonly CommitIdentity[] | undefined;
}

export interface EndRequest {
  readonly transactionalId: string;
  readonly producer: ProducerIdentity;
  readonly commits: boolean;
  /** It commits only if all of them may. */
  readonly identities?: readonly CommitIdentity[] | undefined;
  /** Nothing was or will be written under it, so its abort needs no markers. */
  readonly isUnused?: true;
}

export interface Ended {
  readonly isCommitted: boolean;
  /** All markers are committed. */
  readonly isMarked: boolean;
  readonly next: ProducerIdentity | null;
}

const { PRODUCER_FENCED, INVALID_PRODUCER_ID_MAPPING, INVALID_TXN_STATE, CONCURRENT_TRANSACTIONS } = ERROR_CODES;
const FORGOTTEN = queueError('conflict', 'the coordinator no longer knows the transaction');
const SUPERSEDED = queueError('conflict', 'the client has sent this commit again');

const isOutdated = (error: number): boolean =>
  error === PRODUCER_FENCED.code || error === INVALID_PRODUCER_ID_MAPPING.code;
const identityOf = ({ producerId, producerEpoch }: ProducerIdentity): ProducerIdentity => ({
  producerId,
  producerEpoch,
});

export const coordinatorError = (error: number): QueueError =>
  queueError('unavailable', `the transaction coordinator responded with ${errorName(error)}`);

/** Writes nothing if it has begun already. Null: the producer is out of date, for example because its id has expired. */
export async function beginPooled(
  coordinator: TransactionCoordinator,
  { transactionalId, producer, participants, timeoutMs, seenAt, identities = [] }: BeginRequest,
): Promise<Result<ProducerIdentity | null>> {
  const [found, image] = [coordinator.find(transactionalId), coordinator.options.image()];
  if (found.kind === 'refused') return coordinatorError(found.error);
  if (isAbandoned(image, transactionalId)) return queueError('unavailable', 'this node is fenced');
  if (!identities.every((identity) => found.partition.image.sessions.mayCommit(identity))) return SUPERSEDED;
  const partitions = new Map<string, Set<number>>();
  for (const { topicId, topic, index } of participants) {
    // A partition that the coordinator does not know would get no marker.
    if (image.topicsById.get(topicId)?.partitions[index] === undefined)
      return queueError(metadataClock(image) < seenAt ? 'unavailable' : 'not-found', `no partition ${topic}-${index}`);
    partitions.set(topic, (partitions.get(topic) ?? new Set<number>()).add(index));
  }
  const current =
    producer === null
      ? await found.partition.carryOut(transactionalId, (known, freshId, wallNow) =>
          decideInit(known, { timeoutMs, expected: null }, freshId, wallNow),
        )
      : { ...producer, error: 0 };
  if (current.error !== 0) return coordinatorError(current.error);
  const added = await found.partition.carryOut(transactionalId, (known, _freshId, wallNow) => {
    const decision = decideAdd(known, { ...current, partitions, clientVersion: 2 }, wallNow);
    return decision.kind === 'write' ? { ...decision, next: { ...decision.next, timeoutMs } } : decision;
  });
  if (added.error === 0) return ok(identityOf(added));
  return isOutdated(added.error) ? ok(null) : coordinatorError(added.error);
}

/** Whether an earlier attempt has committed. If none has, none can from now on. */
export async function resolvePooled(
  coordinator: TransactionCoordinator,
  index: number,
  identity: CommitIdentity,
): Promise<Result<Ended>> {
  const found = coordinator.findPartition(index);
  if (found.kind === 'refused') return coordinatorError(found.error);
  const { partition } = found;
  const { sessions } = partition.image;
  const wallNow = coordinator.options.clock.wallNow();
  if (sessions.mayHaveForgotten(identity, wallNow)) return FORGOTTEN;
  const committedBy = sessions.committedBy(identity);
  if (committedBy === null && !sessions.mayCommit(identity)) return SUPERSEDED;
  const error = await partition.writeSessions([
    ...sessions.update(identity, committedBy, wallNow),
    ...sessions.fence(identity, wallNow),
  ]);
  if (error !== 0) return coordinatorError(error);
  const isCommitted = committedBy !== null;
  return ok({ isCommitted, isMarked: !isCommitted || (await partition.untilMarked(committedBy)), next: null });
}

/** Responds when the markers are committed, or have taken a second. A repeat gets the same outcome. */
export async function endPooled(
  coordinator: TransactionCoordinator,
  { transactionalId, producer, commits, identities = [], isUnused }: EndRequest,
): Promise<Result<Ended>> {
  const found = coordinator.find(transactionalId);
  if (found.kind === 'refused') return coordinatorError(found.error);
  const { partition } = found;
  const { sessions } = partition.image;
  let committed = commits;
  const ended = await partition.carryOut(transactionalId, (known, freshId, wallNow) => {
    const deciding = known.transaction?.status === 'Ongoing' ? identities : [];
    committed = commits && deciding.every((identity) => sessions.mayCommit(identity));
    const decision = decideEnd(known, { ...producer, committed, clientVersion: 2 }, freshId, wallNow);
    if (decision.kind !== 'write') return decision;
    if (committed) return { ...decision, records: sessions.updateAll(deciding, transactionalId, wallNow) };
    return isUnused === true ? { ...decision, next: { ...decision.next, partitions: NO_PARTITIONS } } : decision;
  });
  if (ended.error === 0)
    return ok({
      isCommitted: committed,
      isMarked: await partition.untilMarked(transactionalId),
      next: identityOf(ended),
    });
  if (isOutdated(ended.error)) return FORGOTTEN;
  if (ended.error !== INVALID_TXN_STATE.code && ended.error !== CONCURRENT_TRANSACTIONS.code)
    return coordinatorError(ended.error);
  // It was decided earlier if its epoch has just ended: by a call whose response was lost, or by a timeout.
  const { transaction } = partition.image.known(transactionalId);
  const isNext =
    transaction?.producerId === producer.producerId && transaction.producerEpoch === producer.producerEpoch + 1;
  if (!isNext || !(isEnding(transaction) || isEnded(transaction)))
    return ended.error === INVALID_TXN_STATE.code ? FORGOTTEN : coordinatorError(ended.error);
  const isCommitted = transaction.status === 'PrepareCommit' || transaction.status === 'CompleteCommit';
  return ok({ isCommitted, isMarked: await partition.untilMarked(transactionalId), next: null });
}
