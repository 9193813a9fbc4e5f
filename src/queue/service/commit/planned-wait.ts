/** A wait within a commit. Its report and its claims can be written only once the children have their offsets. */
import { encodeWait } from '../../engine/index.ts';
import type { FoundClaim, NamedPartition, SettleRun } from '../../engine/index.ts';
import type { Receipt } from '../messages.ts';
import type { PartitionRef } from '../queue-service.ts';
import type { Participant, WaitRequest } from './types.ts';

/** An estimate of what a batch adds to a wait, and of its claim. */
const BATCH_BYTES = 512;

interface PlannedBatch {
  readonly base: number;
  readonly records: readonly unknown[];
}

interface PlannedPart {
  readonly participant: Participant;
  readonly batches: readonly PlannedBatch[];
}

interface Definition extends WaitRequest {
  readonly parent: NamedPartition;
  readonly receipt: Receipt;
  readonly knownAt: number;
  /** Of the children. */
  readonly depth: number;
}

export interface PartitionClaims {
  readonly target: PartitionRef;
  readonly claims: FoundClaim[];
}

export class PlannedWait {
  readonly parent: NamedPartition;
  readonly run: SettleRun;
  readonly bytes: number;
  readonly #definition: Definition;
  readonly #batches: readonly (readonly [Participant, PlannedBatch])[];
  readonly #order: readonly number[];
  /** A shared transaction has this same object. */
  readonly #receipt: { readonly offset: number; readonly token: number; report?: Uint8Array };

  /** @param children the batch of each child, in the order of sending */
  constructor(definition: Definition, parts: readonly PlannedPart[], children: readonly PlannedBatch[]) {
    const { parent, receipt, state, timeoutMs } = definition;
    this.parent = parent;
    this.#definition = definition;
    this.#batches = parts.flatMap(({ participant, batches }) => batches.map((batch) => [participant, batch] as const));
    const positions = new Map(this.#batches.map(([, batch], at) => [batch, at]));
    this.#order = children.map((batch) => positions.get(batch) ?? 0);
    this.#receipt = { offset: receipt.offset, token: receipt.token };
    const settlement = { kind: 'wait', timeoutMs: children.length === 0 ? 0 : timeoutMs } as const;
    this.run = { settlement, receipts: [this.#receipt] };
    this.bytes = state.length + children.length + BATCH_BYTES * (1 + positions.size);
    if (children.length === 0) this.bind();
  }

  /** Writes the wait into its receipt, and returns its claims. */
  bind(): readonly (readonly [PartitionRef, FoundClaim])[] {
    const { stage, state, onFailure, knownAt, depth, receipt } = this.#definition;
    const { offset, token } = receipt;
    const batches = this.#batches.map(([{ topicId, topic, index }, { base, records }]) => ({
      topicId,
      topic,
      partition: index,
      first: base,
      last: base + records.length - 1,
    }));
    this.#receipt.report = encodeWait({ stage, state, token, onFailure, knownAt, batches, order: this.#order });
    const claim = { parent: { ...this.parent, offset }, token, onFailure, knownAt, depth };
    return batches.map(({ topicId, partition, first, last }) => [
      { topicId, partition },
      { ...claim, first, last },
    ]);
  }
}

export function bindWaits(waits: readonly PlannedWait[]): readonly PartitionClaims[] {
  const byPartition = new Map<string, PartitionClaims>();
  for (const [target, claim] of waits.flatMap((wait) => wait.bind())) {
    const key = `${target.topicId}:${target.partition}`;
    if (byPartition.get(key)?.claims.push(claim) === undefined) byPartition.set(key, { target, claims: [claim] });
  }
  return [...byPartition.values()];
}
