/** Records a digest of the commands' outcomes, and compares a replay with it. Of a rejection, only the fact counts. */
import { crc32c } from '../../../storage/index.ts';
import type { AppliedFile, OutcomeSum } from '../applied-file.ts';
import type { CommittedBatch } from '../contract.ts';
import { isFailure } from './outcome.ts';
import type { Outcome } from './outcome.ts';

/** Below this length, a loop is faster than a call into Node. */
const SHORT = 64;

function mix(hash: number, value: number): number {
  const product = Math.imul(hash ^ value, 0x9e37_79b1);
  return product ^ (product >>> 15);
}

function digestOfText(kind: number, text: string): number {
  let hash = mix(0, kind);
  if (text.length > SHORT) return mix(hash, crc32c(Buffer.from(text)));
  for (let index = 0; index < text.length; index += 1) hash = mix(hash, text.charCodeAt(index));
  return hash;
}

/** Part of the format of the file `applied`. */
export function digestOf(outcome: Outcome): number {
  if (typeof outcome === 'number' && (outcome | 0) === outcome) return outcome;
  if (typeof outcome === 'string') return digestOfText(1, outcome);
  if (isFailure(outcome)) return digestOfText(2, outcome.kind);
  return Buffer.isBuffer(outcome) ? crc32c(outcome) : digestOfText(3, String(outcome));
}

export class ReplayCheck {
  /** What the replay has to arrive at. Until it has, the record and the snapshot must stay as they are. */
  expected: { readonly end: number; readonly commands: number; readonly sum: number } | null = null;
  readonly #file: Pick<AppliedFile, 'record' | 'write'>;
  readonly #onChanged: (description: string) => void;
  #sum = 0;
  #snapshots: readonly [OutcomeSum, OutcomeSum] = [
    [0, 0],
    [0, 0],
  ];

  /** The new outcomes are accepted unless `onChanged` throws. */
  constructor(file: Pick<AppliedFile, 'record' | 'write'>, onChanged: (description: string) => void) {
    this.#file = file;
    this.#onChanged = onChanged;
  }

  /** A state was loaded that has applied this many commands. */
  loaded(commands: number): void {
    const { record } = this.#file;
    const known = record?.snapshots.find(([count]) => count === commands);
    const start = known ?? [commands, 0];
    this.#snapshots = [start, start];
    this.#sum = start[1];
    const isCovered = record !== null && known !== undefined && record.latest[0] > commands;
    this.expected = isCovered ? { end: record.end, commands: record.latest[0], sum: record.latest[1] } : null;
  }

  /** `commands` is the index of the last of these outcomes. */
  applied({ end, term }: CommittedBatch, commands: number, outcomes: readonly Outcome[]): void {
    let index = commands - outcomes.length;
    for (const outcome of outcomes) this.#sum = (this.#sum + mix(mix(0, ++index), digestOf(outcome))) >>> 0;
    const { expected } = this;
    if (expected !== null) {
      if (commands < expected.commands) return;
      if (this.#sum !== expected.sum)
        this.#onChanged(
          `replaying commands ${this.#snapshots[0][0] + 1} to ${expected.commands} gave other outcomes than their first run`,
        );
      this.expected = null;
    }
    this.#file.write({ end, term, latest: [commands, this.#sum], snapshots: this.#snapshots });
  }

  snapshotStarted(commands: number): void {
    this.#snapshots = [this.#snapshots[0], [commands, this.#sum]];
  }

  snapshotStored(): void {
    this.#snapshots = [this.#snapshots[1], this.#snapshots[1]];
  }
}
