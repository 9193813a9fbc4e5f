/** A link that declares and discharges transactions (part 4 of the specification). Those that are open end with it. */
import { readComposite } from './codec/composites.ts';
import type { AnyComposite, Draft } from './codec/composites.ts';
import { bodyValue, readSections } from './codec/sections.ts';
import { caught, Fault } from './codec/values.ts';
import { unsupported } from './faults.ts';
import { IncomingLink } from './incoming-link.ts';
import type { Incoming } from './incoming-link.ts';
import type { Ending, Reply } from './link.ts';
import { ACCEPTED } from './outcomes.ts';

/** Also the most discharges that run at once. */
const CREDIT = 64;
const CAPABILITIES = ['amqp:local-transactions', 'amqp:multi-txns-per-ssn'];

/** Outside the link, so that no closure of a running discharge keeps the message. */
function commandOf(bytes: Buffer): AnyComposite | Fault {
  return caught(() => readComposite(bodyValue(bytes, readSections(bytes))));
}

export class CoordinatorLink extends IncomingLink {
  protected open(): Reply | Fault {
    const { target } = this.attach;
    const asked = (target?.kind === 'coordinator' && target.capabilities) || [];
    if (asked.some((each) => /^amqp:(distributed|promotable)-transactions$/.test(each))) return unsupported('XA');
    return { target: { kind: 'coordinator', capabilities: CAPABILITIES } };
  }

  protected renewCredit(): void {
    if (this.state === 'attached' && this.credit + this.running <= CREDIT / 2) this.grant(CREDIT - this.running);
  }

  protected onMessage({ deliveryId, isSettled, bytes }: Incoming): void {
    if (isSettled) return this.fail(new Fault('illegal-state', 'a message to the coordinator must not be settled'));
    const { transactions } = this;
    const command = commandOf(bytes);
    if (command instanceof Fault) return this.#reply(deliveryId, command);
    if (command.kind === 'declare') {
      const txnId = command.globalId === null ? transactions.declare(this.context, this) : unsupported('XA');
      return this.#reply(deliveryId, txnId instanceof Fault ? txnId : { kind: 'declared', txnId });
    }
    if (command.kind !== 'discharge')
      return this.#reply(
        deliveryId,
        new Fault('decode-error', `expected declare or discharge, but got ${command.kind}`),
      );
    const transaction = transactions.take(command.txnId);
    if (transaction instanceof Fault) return this.#reply(deliveryId, transaction);
    const { work } = this.context.connection;
    this.running += 1;
    work.started += 1;
    void (command.fail === true ? transaction.rollback() : transaction.commit()).then((fault) => {
      work.finished += 1;
      this.#reply(deliveryId, fault ?? ACCEPTED);
      this.finish();
      this.renewCredit();
    });
  }

  protected override async release(ending: Ending): Promise<Fault | null> {
    await Promise.all(this.transactions.takeAllOf(this).map((transaction) => transaction.rollback()));
    return super.release(ending);
  }

  #reply(deliveryId: number, outcome: Draft | Fault): void {
    const { outcomes, output } = this.context;
    outcomes.settle(
      deliveryId,
      outcome instanceof Fault ? { kind: 'rejected', error: output.error(outcome) } : outcome,
    );
  }
}
