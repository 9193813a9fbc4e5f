/** A link on which the client sends: its credit, and the joining of transfers into messages. */
import type { AnyComposite, Composite } from './codec/composites.ts';
import { ReceiverSettleMode } from './codec/spec.ts';
import { Fault } from './codec/values.ts';
import { noMemory, unsupported } from './faults.ts';
import { Link } from './link.ts';
import type { Ending } from './link.ts';
import { PartialMessage } from './partial-message.ts';

export interface Incoming {
  readonly deliveryId: number;
  readonly isSettled: boolean;
  readonly state: AnyComposite | null;
  /** May be a view of a network chunk. */
  readonly bytes: Buffer;
}

function refuseFirst({
  deliveryId,
  resume,
  rcvSettleMode,
  settled,
  messageFormat,
}: Composite<'transfer'>): Fault | null {
  if (deliveryId === null) return new Fault('invalid-field', 'the first transfer of a message has no delivery-id');
  if (resume === true) return unsupported('link resumption');
  if ((messageFormat ?? 0) !== 0) return unsupported(`the message format ${messageFormat}`);
  return rcvSettleMode === ReceiverSettleMode.second && settled !== true
    ? unsupported('the receiver settle mode second')
    : null;
}

export abstract class IncomingLink extends Link {
  /** Messages that have no result yet. */
  running = 0;
  protected credit = 0;
  #deliveryCount = this.attach.initialDeliveryCount ?? 0;
  #partial: PartialMessage | null = null;
  #idle: PromiseWithResolvers<void> | null = null;

  onFlow({ echo, deliveryCount }: Composite<'flow'>): void {
    if (this.state !== 'attached') return;
    // A sender may give up credit by advancing its count.
    const skipped = ((deliveryCount ?? this.#deliveryCount) - this.#deliveryCount) | 0;
    if (skipped > 0 && this.#partial === null) {
      this.#deliveryCount = (this.#deliveryCount + skipped) >>> 0;
      this.credit = Math.max(0, this.credit - skipped);
      this.renewCredit();
    }
    if (echo === true) this.grant(this.credit);
  }

  onTransfer(transfer: Composite<'transfer'>, payload: Buffer): void {
    if (this.state !== 'attached') return this.#discard(transfer);
    const fault = this.#receive(transfer, payload);
    if (fault === null) return;
    this.#discard(transfer, fault);
    this.fail(fault);
  }

  whenIdle(): Promise<void> {
    return this.running === 0 ? Promise.resolve() : (this.#idle ??= Promise.withResolvers()).promise;
  }

  protected abstract onMessage(message: Incoming): void;
  /** Called whenever credit has been used. */
  protected abstract renewCredit(): void;

  /** The link is detaching, and the client hears why. */
  protected onDiscarded(_transfer: Composite<'transfer'>): void {}

  protected onAttached(): void {
    this.renewCredit();
  }

  protected grant(credit: number): void {
    this.credit = credit;
    this.context.sendFlow({ handle: this.handle, deliveryCount: this.#deliveryCount, linkCredit: credit });
  }

  /** Ends one of `running`. */
  protected finish(): void {
    this.running -= 1;
    if (this.running > 0) return;
    this.#idle?.resolve();
    this.#idle = null;
  }

  /** The client gets the outcomes of its messages before the detach. */
  protected async release(_ending: Ending): Promise<Fault | null> {
    if (this.#partial !== null) this.#failTransaction(this.#partial.first);
    this.#dropPartial();
    await this.whenIdle();
    return null;
  }

  #discard(transfer: Composite<'transfer'>, cause?: Fault): void {
    this.#failTransaction(transfer, cause);
    this.onDiscarded(transfer);
  }

  /** A client waits only for the discharge, which must not commit without a send that was lost with its link. */
  #failTransaction({ state }: Composite<'transfer'>, cause?: Fault): void {
    if (state?.kind !== 'transactional-state') return;
    const transaction = this.transactions.find(state.txnId);
    if (!(transaction instanceof Fault))
      transaction.fail(cause ?? new Fault('illegal-state', 'the link of one of its sends has ended'));
  }

  #dropPartial(): void {
    this.#partial?.free();
    this.#partial = null;
  }

  #receive(transfer: Composite<'transfer'>, payload: Buffer): Fault | null {
    const { bodyBytesMax, unfinished } = this.context;
    let partial = this.#partial;
    const first = partial?.first ?? transfer;
    if (partial === null) {
      if (this.credit === 0) return new Fault('link:transfer-limit-exceeded', 'a transfer exceeds the link credit');
      const refusal = refuseFirst(transfer);
      if (refusal !== null) return refusal;
    } else if ((transfer.deliveryId ?? first.deliveryId) !== first.deliveryId)
      return new Fault(
        'invalid-field',
        `delivery ${transfer.deliveryId} starts before ${first.deliveryId} is complete`,
      );
    const size = (partial?.bytes ?? 0) + payload.length;
    if (size > bodyBytesMax)
      return new Fault('link:message-size-exceeded', `the message exceeds amqp.max.message.bytes (${bodyBytesMax})`);
    const isSettled = transfer.settled === true || partial?.isSettled === true;
    const isAborted = transfer.aborted === true;
    if (!isAborted && (partial !== null || transfer.more === true)) {
      partial = this.#partial ??= new PartialMessage(unfinished, transfer);
      partial.isSettled = isSettled;
      if (!partial.add(payload)) return noMemory('the unfinished messages of several links');
      if (transfer.more === true) return null;
    }
    this.#dropPartial();
    this.credit -= 1;
    this.#deliveryCount = (this.#deliveryCount + 1) >>> 0;
    if (!isAborted) {
      const bytes = partial === null ? payload : partial.join();
      this.onMessage({ deliveryId: first.deliveryId ?? 0, isSettled, state: transfer.state ?? first.state, bytes });
    }
    if (this.state === 'attached') this.renewCredit();
    return null;
  }
}
