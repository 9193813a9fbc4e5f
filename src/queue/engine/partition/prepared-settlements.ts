/**
 * Settlements that wait for the outcome of their transaction (docs/internals/queue-transactions.md).
 *
 * They are a note of the subscription, so checkpoints, reclaim and backups keep them. Every replica writes a marker's outcome into
 * the note. The leader then settles the messages as usual, and deletes the note in the same record.
 * A commit in one partition has no marker: its batch of sends follows the note directly, and commits it.
 */
import type { BatchHeader } from '../../../../storage/batch/index.ts';
import { importedProducerId } from '../../../partition/index.ts';
import { Decoder, Encoder } from '../index-store/index.ts';
import type { CommitProducer, Receipt, Settlement, SettleRun, SubscriptionMachine } from '../machine/index.ts';

const PREFIX = 'transaction/';
/** The first byte of the note. The runs follow. A leader finds a note `conditional` only if its sends were lost, and aborts it. */
const STATUS = { prepared: 0, committed: 1, aborted: 2, conditional: 3 } as const;

/** Further transactions wait while a subscription's notes have this size, because reclaim repeats them all in one record. */
const NOTE_BYTES_MAX = 8 << 20;

const prefixOf = ({ id, epoch }: CommitProducer): string => `${PREFIX}${id}/${epoch}/`;
const receiptsOf = (runs: readonly SettleRun[]): Receipt[] => runs.flatMap(({ receipts }) => receipts);

/** `position` is the offset of the record that will hold it. */
export function preparedNote(
  producer: CommitProducer,
  position: number,
  runs: readonly SettleRun[],
  status: 'prepared' | 'conditional',
): { readonly key: string; readonly value: Uint8Array } {
  const encoder = new Encoder();
  encoder.byte(STATUS[status]);
  encoder.number(runs.length);
  let previous: Receipt = { offset: 0, token: 0 };
  for (const { settlement, receipts } of runs) {
    encoder.text(JSON.stringify(settlement));
    encoder.number(receipts.length);
    for (const receipt of receipts) {
      encoder.number(receipt.offset - previous.offset);
      encoder.number(receipt.token - previous.token);
      encoder.number(Number(receipt.report instanceof Uint8Array));
      if (receipt.report instanceof Uint8Array) encoder.bytes(receipt.report);
      previous = receipt;
    }
  }
  return { key: prefixOf(producer) + position, value: new Uint8Array(encoder.finish()) };
}

function readRuns(note: Uint8Array): SettleRun[] {
  const decoder = new Decoder(note.subarray(1));
  let [offset, token] = [0, 0];
  return decoder.list(() => ({
    settlement: JSON.parse(decoder.text()) as Settlement,
    receipts: decoder.list(() => ({
      offset: (offset += decoder.number()),
      token: (token += decoder.number()),
      report: decoder.number() === 1 ? decoder.bytes() : undefined,
    })),
  }));
}

/** Applies the marker at `position`. A leader may already have the note of the producer's next transaction. */
export function decidePrepared(
  notes: Map<string, Uint8Array>,
  producerId: number,
  position: number,
  committed: boolean,
): void {
  for (const [key, value] of notes) {
    if (!key.startsWith(PREFIX) || value[0] !== STATUS.prepared) continue;
    const [, id = 0, , preparedAt = 0] = key.split('/').map(Number);
    // A restore changes the ids in batch headers, but not those in notes.
    if (importedProducerId(id) === importedProducerId(producerId) && preparedAt < position)
      notes.set(key, value.with(0, committed ? STATUS.committed : STATUS.aborted));
  }
}

/** Applies a batch of messages. After a torn append, any other batch may follow the note. */
export function decideConditional(notes: Map<string, Uint8Array>, header: BatchHeader): void {
  if (notes.size === 0 || header.producerId < 0) return;
  for (const [key, value] of notes) {
    if (value[0] !== STATUS.conditional || !key.startsWith(PREFIX)) continue;
    const [, id = 0, epoch, position] = key.split('/').map(Number);
    const isOwn = importedProducerId(id) === importedProducerId(header.producerId) && epoch === header.producerEpoch;
    if (isOwn && position === header.baseOffset - 1) notes.set(key, value.with(0, STATUS.committed));
  }
}

export interface PreparedHost {
  readonly notes: Map<string, Uint8Array>;
  readonly machine: SubscriptionMachine;
  /** Applies these runs and deletes the note, in one record. */
  finish(key: string, runs: readonly SettleRun[]): void;
}

/** The leader's side: a message's lock is pinned for as long as a note names it. */
export class PreparedSettlements {
  readonly #host: PreparedHost;
  readonly #runs = new Map<string, readonly SettleRun[]>();

  constructor(host: PreparedHost) {
    this.#host = host;
    for (const [key, value] of host.notes) if (key.startsWith(PREFIX)) this.add(key, value);
  }

  get isEmpty(): boolean {
    return this.#runs.size === 0;
  }

  get isFull(): boolean {
    let bytes = 0;
    for (const key of this.#runs.keys()) bytes += this.#host.notes.get(key)?.length ?? 0;
    return bytes >= NOTE_BYTES_MAX;
  }

  has(producer: CommitProducer): boolean {
    const prefix = prefixOf(producer);
    for (const key of this.#runs.keys()) if (key.startsWith(prefix)) return true;
    return false;
  }

  /** The note is in the log. */
  add(key: string, value: Uint8Array): void {
    const runs = readRuns(value);
    this.#host.notes.set(key, value);
    this.#runs.set(key, runs);
    this.#host.machine.setPinned(receiptsOf(runs), true);
  }

  /** Finishes those whose marker has arrived. After an abort, the messages stay with their holders. */
  turn(): void {
    if (this.#runs.size === 0) return;
    for (const [key, runs] of this.#runs) {
      const status = this.#host.notes.get(key)?.[0];
      if (status === STATUS.prepared) continue;
      this.#runs.delete(key);
      this.#host.machine.setPinned(receiptsOf(runs), false);
      this.#host.finish(key, status === STATUS.committed ? runs : []);
    }
  }

  /** For checkers. */
  inconsistency(): string | null {
    const { machine, notes } = this.#host;
    for (const key of notes.keys()) if (key.startsWith(PREFIX) && !this.#runs.has(key)) return `${key} pins nothing`;
    for (const [key, runs] of this.#runs)
      for (const { offset, token } of receiptsOf(runs))
        if (!machine.holds(offset, token) || !machine.isPinned(offset)) return `${key} has lost message ${offset}`;
    return null;
  }
}
