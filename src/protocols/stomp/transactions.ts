/** BEGIN, COMMIT and ABORT. A transaction collects its frames in memory, and COMMIT hands them to the session in one call. */
import { keptCopy } from '../../../storage/batch/index.ts';
import type { Settlement } from '../../queue/service/index.ts';
import { noSessionMemory } from '../../server/index.ts';
import type { ChannelDetails } from '../../server/index.ts';
import { commitFrames } from './commit.ts';
import { memoryOfFrame, missingHeader, quoted, refusal } from './frame.ts';
import type { Frame, Refusal } from './frame.ts';
import type { Outgoing, Sender } from './sender.ts';
import type { SessionContext } from './session-context.ts';
import { DONE } from './step.ts';
import type { Outcome } from './step.ts';
import { settlementsOf } from './unacknowledged.ts';
import type { Pending, Unacknowledged } from './unacknowledged.ts';

/** For all open transactions of a connection together. */
const LIMITS = { transactions: 100, messages: 100_000, bytes: 32 << 20 };

export interface Transaction {
  readonly sends: Outgoing[];
  readonly settlements: { readonly taken: readonly Pending[]; readonly settlement: Settlement }[];
  messages: number;
  /** On the wire, and as decoded. */
  bytes: number;
  memory: number;
}

export class Transactions {
  readonly #context: SessionContext;
  readonly #sender: Sender;
  readonly #unacknowledged: Unacknowledged;
  readonly #open = new Map<string, Transaction>();
  #messages = 0;
  #bytes = 0;

  constructor(context: SessionContext, sender: Sender, unacknowledged: Unacknowledged) {
    this.#context = context;
    this.#sender = sender;
    this.#unacknowledged = unacknowledged;
  }

  details(): Pick<ChannelDetails, 'isTransactional' | 'uncommitted' | 'uncommittedAcks'> {
    const uncommitted = [...this.#open.values()].reduce((sum, { sends }) => sum + sends.length, 0);
    return { isTransactional: this.#open.size > 0, uncommitted, uncommittedAcks: this.#messages - uncommitted };
  }

  begin(frame: Frame): Outcome {
    const name = frame.headers.get('transaction');
    if (name === undefined) return missingHeader(frame, 'transaction');
    if (this.#open.has(name)) return refusal(`transaction: ${quoted(name)} has begun already`);
    if (this.#open.size >= LIMITS.transactions)
      return refusal(`a connection can have at most ${LIMITS.transactions} open transactions`);
    const transaction: Transaction = { sends: [], settlements: [], messages: 0, bytes: 0, memory: 0 };
    this.#open.set(name, transaction);
    return this.#charge(transaction, frame) ?? DONE;
  }

  /** The transaction that the frame names. */
  find(frame: Frame): Transaction | Refusal {
    const name = frame.headers.get('transaction');
    if (name === undefined) return missingHeader(frame, 'transaction');
    return this.#open.get(name) ?? refusal(`transaction: ${quoted(name)} has not begun`);
  }

  addSend(transaction: Transaction, outgoing: Outgoing, frame: Frame): Outcome {
    const refused =
      this.#sender.check(outgoing) ?? this.#grow(transaction, 1, frame.bytes) ?? this.#charge(transaction, frame);
    if (refused !== null) return refused;
    // The body is a view, which would keep its whole receive buffer.
    const { value } = outgoing.message;
    transaction.sends.push({ ...outgoing, message: { ...outgoing.message, value: value && keptCopy(value) } });
    return DONE;
  }

  addSettlement(transaction: Transaction, taken: readonly Pending[], settlement: Settlement): Outcome {
    this.#unacknowledged.hold(taken, 1);
    transaction.settlements.push({ taken, settlement });
    return this.#grow(transaction, taken.length, 0) ?? DONE;
  }

  abort(frame: Frame): Outcome {
    const transaction = this.#end(frame);
    if ('kind' in transaction) return transaction;
    this.#context.memory.remove(transaction.memory);
    for (const { taken } of transaction.settlements) this.#unacknowledged.hold(taken, -1);
    this.#unacknowledged.restore(transaction.settlements.flatMap(({ taken }) => taken));
    return DONE;
  }

  /** A failure closes the connection, which requeues its messages. */
  async commit(frame: Frame): Promise<Outcome> {
    const transaction = this.#end(frame);
    if ('kind' in transaction) return transaction;
    const { sends, settlements, memory } = transaction;
    for (const { taken } of settlements) this.#unacknowledged.hold(taken, -1);
    const settled = settlements.flatMap(({ taken, settlement }) => settlementsOf(taken, settlement));
    const outcome = await commitFrames(this.#context, sends, settled);
    this.#context.memory.remove(memory);
    this.#unacknowledged.forget(settlements.flatMap(({ taken }) => taken));
    return outcome;
  }

  #charge(transaction: Transaction, frame: Frame): Refusal | null {
    const bytes = memoryOfFrame(frame);
    if (!this.#context.memory.add(bytes)) return refusal(noSessionMemory('the transaction'));
    transaction.memory += bytes;
    return null;
  }

  #grow(transaction: Transaction, messages: number, bytes: number): Refusal | null {
    transaction.messages += messages;
    transaction.bytes += bytes;
    this.#messages += messages;
    this.#bytes += bytes;
    if (this.#messages <= LIMITS.messages && this.#bytes <= LIMITS.bytes) return null;
    return refusal(
      `the open transactions exceed ${LIMITS.messages} messages or ${LIMITS.bytes} bytes; commit more often`,
    );
  }

  #end(frame: Frame): Transaction | Refusal {
    const transaction = this.find(frame);
    if ('kind' in transaction) return transaction;
    this.#open.delete(frame.headers.get('transaction') ?? '');
    this.#messages -= transaction.messages;
    this.#bytes -= transaction.bytes;
    return transaction;
  }
}
