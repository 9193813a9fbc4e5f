/** A link on which the client receives: its credit, `drain` and `echo`, and the messages that wait for the session's window. */
import type { Composite } from './codec/composites.ts';
import { SettleMode } from './codec/spec.ts';
import { Fault } from './codec/values.ts';
import { unsupported } from './faults.ts';
import { Link } from './link.ts';
import { sizeOf } from './transfers.ts';
import type { Payload, Sender } from './transfers.ts';

/** Keeps the arithmetic of serial numbers exact. */
const CREDIT_MAX = 2 ** 31 - 1;

export abstract class OutgoingLink<Item> extends Link implements Sender {
  protected readonly isSettled = this.attach.sndSettleMode === SettleMode.settled;
  protected credit = 0;
  /** Taken from the source, and not started. */
  protected waiting: Item[] = [];
  #deliveryCount = 0;
  /** `exhausted`: the source has nothing more, so the credit is given up once `waiting` is sent. */
  #drain: 'off' | 'asked' | 'exhausted' = 'off';
  /** Counts the requests to drain. */
  #drains = 0;
  #isDraining = false;
  #owesEcho = false;

  onFlow({ deliveryCount, linkCredit, drain, echo, properties }: Composite<'flow'>): void {
    if (properties?.get('txn-id') != null) return this.fail(unsupported('transactional acquisition'));
    if (linkCredit !== null) {
      const underWay = (this.#deliveryCount - (deliveryCount ?? 0)) >>> 0;
      this.credit = Math.min(Math.max(0, linkCredit - underWay), CREDIT_MAX);
    }
    this.#drain = drain === true ? 'asked' : 'off';
    this.#drains += 1;
    this.#owesEcho ||= echo === true;
    this.pump();
  }

  /** Sends what may be sent, and tells the source how much more is wanted. Call it whenever a limit has changed. */
  pump(): void {
    if (this.state !== 'attached') return;
    const { transfers } = this.context;
    if (this.waiting.length > 0) this.#sendWaiting();
    if (this.state !== 'attached') return;
    if (this.credit > transfers.room || this.waiting.length > 0 || transfers.isSending(this)) transfers.wait(this);
    if (!transfers.isSending(this)) this.#answer();
    this.demand(this.#drain === 'exhausted' ? 0 : this.#wanted);
    if (this.#drain === 'asked' && !this.#isDraining && this.#wanted > 0) void this.#runDrain();
  }

  protected abstract encode(item: Item): Payload;
  protected abstract onSent(item: Item, deliveryId: number): void;
  /** Replaces the number of messages that the source may add to `waiting`. */
  protected abstract demand(count: number): void;
  /** Adds what is ready now, within the demand. False: it was limited by something else than the credit, so ask again. */
  protected abstract drainSource(): Promise<boolean>;
  /** `count` messages have left `waiting`. */
  protected onBatch(_count: number, _bytes: number): void {}

  protected onAttached(): void {
    this.pump();
  }

  /** Returns the messages that were not started. */
  protected stopSending(): Item[] {
    const { transfers } = this.context;
    transfers.forget(this);
    return this.waiting.splice(0);
  }

  get #wanted(): number {
    const { transfers, connection } = this.context;
    return this.waiting.length > 0 || connection.isBacklogged ? 0 : Math.min(this.credit, transfers.room);
  }

  #sendWaiting(): void {
    const { transfers, connection } = this.context;
    const bytesMax = this.attach.maxMessageSize || Infinity;
    let [count, bytes, refused] = [0, 0, 0];
    for (const item of this.waiting) {
      if (this.credit === 0 || transfers.room === 0) break;
      const payload = this.encode(item);
      const size = sizeOf(payload);
      if (size > bytesMax) {
        refused = size;
        break;
      }
      this.credit -= 1;
      this.#deliveryCount = (this.#deliveryCount + 1) >>> 0;
      this.onSent(item, transfers.send(this, this.isSettled, payload));
      count += 1;
      bytes += size;
    }
    if (count > 0) {
      this.waiting = this.waiting.slice(count);
      connection.flushSoon();
      this.onBatch(count, bytes);
    }
    if (refused > 0)
      this.fail(
        new Fault('link:message-size-exceeded', `a message of ${refused} bytes exceeds max-message-size (${bytesMax})`),
      );
  }

  #answer(): void {
    const isDrained =
      this.#drain !== 'off' && (this.credit === 0 || (this.#drain === 'exhausted' && this.waiting.length === 0));
    if (isDrained) {
      this.#deliveryCount = (this.#deliveryCount + this.credit) >>> 0;
      this.credit = 0;
      this.#drain = 'off';
    }
    if (!isDrained && !this.#owesEcho) return;
    this.#owesEcho = false;
    const [deliveryCount, linkCredit, drain] = [this.#deliveryCount, this.credit, isDrained || this.#drain !== 'off'];
    this.context.sendFlow({ handle: this.handle, deliveryCount, linkCredit, drain });
  }

  async #runDrain(): Promise<void> {
    const drains = this.#drains;
    const isUnlimited = this.#wanted === this.credit;
    const before = this.#deliveryCount;
    this.#isDraining = true;
    const isComplete = await this.drainSource();
    this.#isDraining = false;
    // The window may have stopped it early, and a later request must see the messages of its own time.
    const wasLimited = (!isUnlimited && this.#deliveryCount !== before) || this.#wanted === 0;
    if (isComplete && !wasLimited && drains === this.#drains && this.#drain === 'asked') this.#drain = 'exhausted';
    this.pump();
  }
}
