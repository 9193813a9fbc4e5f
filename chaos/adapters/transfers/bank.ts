/** The queues of the scenario `transfers`. It draws what each transfer sends and keeps the ledger, so a mover only speaks its protocol. */
import { HEADERS } from '../../../src/message/index.ts';
import type { TrackedDelivery, TrackedQueue, TransferHistory } from '../ledger/index.ts';
import { checkRefusal, compose } from '../programs/index.ts';
import type { Outgoing } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';

export interface Accounts {
  readonly source: TrackedQueue;
  readonly debits: TrackedQueue;
  readonly credits: TrackedQueue;
  /** Every transfer sends to these, so that concurrent ones can share a transaction. Default: each draws its own. */
  readonly targets?: readonly TrackedQueue[];
  /** A plain topic. */
  readonly events: TrackedQueue;
  /** Sets of full or deleted queues. Some transfers also send to one set, and may fail for it. */
  readonly hazards: readonly [readonly TrackedQueue[], ...(readonly TrackedQueue[])[]];
}

export interface Output extends Outgoing {
  readonly target: string;
  readonly isTopic: boolean;
}

/** `refused`: the broker said that nothing took effect. `reason` is empty if it said nothing. */
export type CommitOutcome =
  | { readonly kind: 'committed' }
  | { readonly kind: 'refused' | 'unknown'; readonly reason: string };

/** Consumes `bank.source` for ever, and passes each delivery to `bank.transfer`. After a failure it gives its inputs back. */
export type Mover = (context: ScenarioContext, user: User, bank: Bank) => Promise<void>;

export class Bank {
  readonly source: TrackedQueue;
  readonly #context: ScenarioContext;
  readonly #accounts: Accounts;

  constructor(context: ScenarioContext, accounts: Accounts) {
    this.source = accounts.source;
    this.#context = context;
    this.#accounts = accounts;
  }

  /**
   * Resolves to whether it is known to be committed.
   *
   * @param commit sends the outputs and acknowledges the inputs in one transaction
   */
  async transfer(
    user: User,
    inputs: readonly TrackedDelivery[],
    commit: (outputs: readonly Output[]) => Promise<CommitOutcome>,
  ): Promise<boolean> {
    const context = this.#context;
    const { transfers, now } = context.ledger;
    const owed = this.#drawTargets(user).map((queue) => this.#withId(user, this.#output(user, queue, true), inputs));
    const hazards = context.isBusy() && user.oneIn(5) ? user.pick(...this.#accounts.hazards) : [];
    const outputs = [...owed, ...hazards.map((queue) => this.#output(user, queue, false))];
    const transfer: TransferHistory = {
      name: `transfer ${transfers.length + 1} of ${user.name}`,
      inputs: inputs.map(({ message }) => message),
      outputs: owed.map(({ message }) => message),
      since: Math.min(...inputs.map(({ at }) => at)),
      outcome: 'open',
    };
    transfers.push(transfer);
    const settlements = inputs.map((input) => input.settle('ack'));
    const outcome = await commit(outputs);
    transfer.outcome = outcome.kind;
    for (const { message } of outputs) {
      if (outcome.kind === 'committed') message.confirmed();
      else if (outcome.kind === 'refused') message.refused('');
      else message.unknown();
    }
    const mayBeExpired = inputs.some(({ consumer }) => now() >= consumer.since + consumer.lockMs);
    if (outcome.kind === 'committed') for (const settlement of settlements) settlement.committed();
    else if (outcome.reason !== '' && hazards.length === 0 && !mayBeExpired)
      checkRefusal(context, transfer.since, `${transfer.name} failed (${outcome.reason})`);
    return outcome.kind === 'committed';
  }

  /** A lone acknowledgement, or one with a send to its own queue, may touch only one partition. */
  #drawTargets(user: User): readonly TrackedQueue[] {
    const { source, debits, credits, events, targets } = this.#accounts;
    if (targets !== undefined) return targets;
    if (this.#context.isBusy() && user.oneIn(3)) return user.pick([], [source], [source], [source], [source, debits]);
    return user.pick([debits, credits], [debits, credits, events], [credits, events, credits, debits]);
  }

  /** All attempts on an input share the id, so the debit would be lost if an aborted one claimed it. */
  #withId(user: User, output: Output, [input]: readonly TrackedDelivery[]): Output {
    const isExact = !this.#context.health.mayBeUnsynced(0, Infinity);
    if (input === undefined || output.target !== this.#accounts.debits.name || !isExact || user.oneIn(2)) return output;
    return { ...output, headers: { ...output.headers, [HEADERS.dedupeId]: input.message.id } };
  }

  #output(user: User, queue: TrackedQueue, mayDelay: boolean): Output {
    const isTopic = queue === this.#accounts.events;
    const plan = { topic: queue.name, everyMs: 0, delays: mayDelay && !isTopic, next: () => ({ to: [queue] }) };
    return { ...compose(this.#context, user, plan), target: queue.name, isTopic };
  }
}
