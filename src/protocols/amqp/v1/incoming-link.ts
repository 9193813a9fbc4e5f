/** A link on which the client sends: its credit, and the joining of transfers into messages. */
import { keptCopy } from '../../../../storage/batch/index.ts';
import type { Composite } from './codec/composites.ts';
import { ReceiverSettleMode } from './codec/spec.ts';
import { Fault } from './codec/values.ts';
import { noMemory, unsupported } from './faults.ts';
import { Link } from './link.ts';
import type { Ending } from './link.ts';
import { PartialMessage } from './partial-message.ts';
import { TXN_ID_BYTES_MAX, txnIdOf } from './transactions.ts';

const LINK_ENDED = new Fault('illegal-state', 'the link of one of its messages was not attached');

export interface Incoming {
  readonly deliveryId: number;
  readonly isSettled: boolean;
  /** Null outside a transaction. */
  readonly txnId: Buffer | null;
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
    const fault = this.state === 'attached' ? this.#receive(transfer, payload) : LINK_ENDED;
    if (fault === null) return;
    this.transactions.fail(txnIdOf(transfer.state), fault);
    this.#dropPartial(fault);
    if (fault !== LINK_ENDED) this.fail(fault);
    this.onDiscarded(transfer);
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
    this.#dropPartial(LINK_ENDED);
    await this.whenIdle();
    return null;
  }

  /** @param fault null if it is complete, or the client has aborted it */
  #dropPartial(fault: Fault | null): void {
    const partial = this.#partial;
    if (partial === null) return;
    this.#partial = null;
    partial.free();
    this.transactions.countUnfinished(partial.txnId, -1);
    if (fault !== null) this.transactions.fail(partial.txnId, fault);
  }

  #refuseTransfer(transfer: Composite<'transfer'>, bytes: number): Fault | null {
    const [partial, { bodyBytesMax }] = [this.#partial, this.context];
    if ((partial?.bytes ?? 0) + bytes > bodyBytesMax)
      return new Fault('link:message-size-exceeded', `the message exceeds amqp.max.message.bytes (${bodyBytesMax})`);
    if (partial === null)
      return this.credit === 0
        ? new Fault('link:transfer-limit-exceeded', 'a transfer exceeds the link credit')
        : refuseFirst(transfer);
    if ((transfer.deliveryId ?? partial.deliveryId) !== partial.deliveryId)
      return new Fault(
        'invalid-field',
        `delivery ${transfer.deliveryId} starts before ${partial.deliveryId} is complete`,
      );
    const txnId = txnIdOf(transfer.state);
    return txnId !== null && partial.txnId?.equals(txnId) === false
      ? new Fault('invalid-field', 'the transfers of a message name different transactions')
      : null;
  }

  /** False: there is no memory for it. */
  #addPart(transfer: Composite<'transfer'>, payload: Buffer): boolean {
    const partial = (this.#partial ??= new PartialMessage(this.context.unfinished, transfer.deliveryId ?? 0));
    const txnId = txnIdOf(transfer.state);
    partial.isSettled ||= transfer.settled === true;
    if (partial.txnId === null && txnId !== null) {
      partial.txnId = keptCopy(txnId.subarray(0, TXN_ID_BYTES_MAX));
      this.transactions.countUnfinished(partial.txnId, 1);
    }
    return partial.add(payload);
  }

  #receive(transfer: Composite<'transfer'>, payload: Buffer): Fault | null {
    const refusal = this.#refuseTransfer(transfer, payload.length);
    if (refusal !== null) return refusal;
    const isAborted = transfer.aborted === true;
    if (!isAborted && (this.#partial !== null || transfer.more === true)) {
      if (!this.#addPart(transfer, payload)) return noMemory('the unfinished messages of several links');
      if (transfer.more === true) return null;
    }
    const partial = this.#partial;
    this.#dropPartial(null);
    this.credit -= 1;
    this.#deliveryCount = (this.#deliveryCount + 1) >>> 0;
    if (!isAborted)
      this.onMessage({
        deliveryId: partial?.deliveryId ?? transfer.deliveryId ?? 0,
        isSettled: partial?.isSettled ?? transfer.settled === true,
        txnId: partial?.txnId ?? txnIdOf(transfer.state),
        bytes: partial?.join() ?? payload,
      });
    if (this.state === 'attached') this.renewCredit();
    return null;
  }
}
