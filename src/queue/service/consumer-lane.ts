/** One partition of a consumer, on the consumer's node: what it holds there, and what it has asked the leader for. */
import { millis } from '../../../raft/index.ts';
import type { Timer } from '../../platform/ports/index.ts';
import { among, IDLE_STATUS } from '../engine/index.ts';
import type * as engine from '../engine/index.ts';
import type { Enlistment } from './commit/types.ts';
import { CONSUME } from './leader-consume.ts';
import type {
  Announcement,
  ConsumeCommand,
  ConsumeEvent,
  ConsumeRequest,
  Holdings,
  RelayedDelivery,
} from './leader-consume.ts';
import { progressOf } from './close-report.ts';
import type { CloseReport } from './close-report.ts';
import type { FailedParent, Source } from './messages.ts';
import type { PartitionRef } from './queue-service.ts';
import { Attachment, REQUEST_TIMEOUT_MS } from './relay/router.ts';
import type { Router } from './relay/router.ts';
import { ok } from './result.ts';
import type { QueueError, Result } from './result.ts';
import type { SettlementOwner } from './settler.ts';

export interface LaneOwner {
  onDeliveries(lane: ConsumerLane, deliveries: readonly RelayedDelivery[]): void;
  onRevoked(lane: ConsumerLane, receipts: readonly engine.Receipt[]): void;
  readonly wantsFailedParents: boolean;
  onFailedParent(parent: FailedParent): void;
  /** The caller of `acquire` has timed out. */
  onUnwanted(lane: ConsumerLane, receipt: engine.Receipt): void;
  /** A commit has settled this delivery. */
  onCommitted(lane: ConsumerLane, receipt: engine.Receipt): void;
  /** Its credit or what it knows of ready messages has changed. */
  schedule(): void;
  onEnd(lane: ConsumerLane, error: QueueError): void;
  /** How long the consumer has had room; undefined if it has none. */
  waitedMs(): number | undefined;
}

const receiptsOf = (tokens: ReadonlyMap<number, number>): engine.Receipt[] =>
  Array.from(tokens, ([offset, token]) => ({ offset, token }));

export class ConsumerLane implements SettlementOwner {
  readonly source: Source;
  readonly target: PartitionRef;
  /** Deliveries whose settlement is not confirmed yet. They are reclaimed too, or a failover would release them. */
  readonly settling = new Set<readonly engine.Receipt[]>();
  /** False: it gets no credit, and is kept only for what it holds. */
  isActive = true;
  /** It has returned a message, so it returns those behind it too until none is under way. */
  isReturning = false;
  /** The order is `group`, which must survive a failover: nothing is requested until the returns are committed. */
  isGrouped = false;
  /** Messages that may still arrive. */
  granted = 0;
  /** Whether the leader may have unused credit. */
  hasCredit = false;
  /** `take` commands without a response. */
  taking = 0;
  /** Its last `take` asked for messages, and got them all. */
  isBacklogged = false;
  /** The count of the last `take`. */
  lastTake = 0;
  /** Asked for since it last went to the end of its consumer's rotation. */
  takenInTurn = 0;
  /** The next ready message; null while that is not known. */
  next: Announcement | null = null;
  /** What the port knows of its close, with this lane's deliveries. Null: the consumer is lost. */
  closeReport: CloseReport<engine.Receipt> | null = null;
  /** See `progressOf`. */
  chargedMax = Infinity;
  readonly #router: Router;
  readonly #request: Omit<ConsumeRequest, 'reclaim'>;
  readonly #owner: LaneOwner;
  readonly #held = new Map<number, number>();
  /** Numbers by offset, which order the deliveries of all lanes. Empty while its consumer has no other lane. */
  readonly #arrivals = new Map<number, number>();
  /** The offsets in `held` whose locks have ended. */
  readonly #revoked = new Set<number>();
  /** Tokens by offset of the deliveries in a commit. The leader reports them as lost if it has settled them already. */
  readonly #committing = new Map<number, number>();
  /** Tokens by offset of the deliveries that it took over from another consumer. */
  readonly #adopted = new Map<number, number>();
  /** Deliveries whose settlement timed out, until the leader has heard of that. */
  #unsettled: readonly engine.Receipt[] = [];
  readonly #acquiring = new Map<number, (result: Result<RelayedDelivery | null>) => void>();
  #attachment: Attachment<ConsumeCommand, ConsumeEvent>;
  #status = IDLE_STATUS;
  /** What the leader said with its last delivery. */
  #leaderLetsAcksWait = false;
  /** The part of `granted` that may still be waiting for a frame. The leader always has at least as much. */
  #lateCredit = 0;
  /** Set once it is closed. With a timer, it attaches again until a leader has taken the close. */
  #closing: { readonly release: boolean; readonly timer: Timer | null } | null = null;

  constructor(
    router: Router,
    place: { readonly source: Source; readonly target: PartitionRef },
    request: Omit<ConsumeRequest, 'reclaim'>,
    owner: LaneOwner,
  ) {
    this.source = place.source;
    this.target = place.target;
    this.#router = router;
    this.#request = request;
    this.#owner = owner;
    this.#attachment = this.#attach();
  }

  get holder(): string {
    return this.#request.holder;
  }

  get isOpen(): boolean {
    return this.#attachment.isOpen;
  }

  get acksMayWait(): boolean {
    return this.#leaderLetsAcksWait && this.isActive && this.#closing === null;
  }

  /** Tokens by offset of the deliveries that count against the prefetch. A redelivery replaces the delivery that it ended. */
  get held(): ReadonlyMap<number, number> {
    return this.#held;
  }

  /** The number of its first held delivery; Infinity if it has none. */
  get firstArrival(): number {
    for (const offset of this.#held.keys()) return this.#arrivals.get(offset) ?? 0;
    return Infinity;
  }

  get adoptedCount(): number {
    return this.#adopted.size;
  }

  get isUnused(): boolean {
    const locked = this.#held.size - this.#revoked.size + this.#adopted.size;
    return locked + this.settling.size + this.granted + this.#acquiring.size === 0;
  }

  has(offset: number, token: number): boolean {
    return this.#held.get(offset) === token || this.#adopted.get(offset) === token;
  }

  isLocked({ offset, token }: engine.Receipt): boolean {
    return this.#closing === null && this.#held.get(offset) === token && !this.#revoked.has(offset);
  }

  hold(offset: number, token: number, arrival?: number): void {
    this.#held.set(offset, token);
    if (arrival !== undefined) this.#arrivals.set(offset, arrival);
    if (this.#revoked.size > 0) this.#revoked.delete(offset);
  }

  drop({ offset, token }: engine.Receipt): void {
    if (this.#held.get(offset) !== token) return void this.#adopted.delete(offset);
    this.#held.delete(offset);
    if (this.#arrivals.size > 0) this.#arrivals.delete(offset);
    if (this.#revoked.size > 0) this.#revoked.delete(offset);
  }

  /** The delivery counts as settling, but keeps its place in the prefetch until its commit has succeeded. */
  enlist({ offset, token }: engine.Receipt): Enlistment {
    const receipts = [{ offset, token }];
    this.settling.add(receipts);
    this.#committing.set(offset, token);
    const end = (isCommitted: boolean): void => {
      this.settling.delete(receipts);
      if (this.#committing.get(offset) === token) this.#committing.delete(offset);
      if (isCommitted && this.has(offset, token)) this.drop({ offset, token });
      if (isCommitted) this.#owner.onCommitted(this, { offset, token });
      this.#owner.schedule();
    };
    return { topicId: this.target.topicId, end };
  }

  adopt(receipt: engine.Receipt): void {
    if (this.#held.get(receipt.offset) === receipt.token) return;
    if (receipt.token >= (this.#adopted.get(receipt.offset) ?? 0)) this.#adopted.set(receipt.offset, receipt.token);
    this.#attachment.send({ kind: 'adopt', receipt });
  }

  /** Attaching again makes the leader release the messages that the consumer no longer has. */
  onSettled(failed: readonly engine.Receipt[]): void {
    if (failed.length > 0) this.#unsettled = [...this.#unsettled, ...failed];
    if (failed.length > 0 && this.isOpen && this.#closing === null) {
      this.#attachment.stop();
      this.#onInterrupted();
      this.#attachment = this.#attach();
      this.#onReopened();
    }
    if (!this.isActive || this.isReturning) this.#owner.schedule();
  }

  /** Sends the status if it has changed. `capacity` is 0 if the consumer has no room beyond its credit. */
  report(capacity: number, holdsElsewhere: boolean, skipsSuspects: boolean, sharesUpTo?: number): void {
    const last = this.#status;
    const holdsOthers = this.#held.size === 0 ? last.holdsOthers : holdsElsewhere;
    const isCancelled = !this.isActive;
    const hasSameMessages = last.skipsSuspects === skipsSuspects && last.sharesUpTo === sharesUpTo;
    const isSame = (last.capacity ?? 0) === capacity && last.holdsOthers === holdsOthers && hasSameMessages;
    const wantsFailedParents = this.#owner.wantsFailedParents || undefined;
    const hasSameRole = last.isCancelled === isCancelled && last.wantsFailedParents === wantsFailedParents;
    if ((isSame && hasSameRole) || !this.isOpen) return;
    if (!hasSameMessages) this.next = null;
    this.#status = {
      hasRoom: capacity > 0,
      capacity,
      holdsOthers,
      skipsSuspects,
      sharesUpTo,
      isCancelled,
      wantsFailedParents,
    };
    this.#attachment.send({ kind: 'status', status: this.#status });
  }

  addCredit(count: number): void {
    this.granted += count;
    this.hasCredit = true;
    this.#lateCredit += count;
    const mayWait = this.acksMayWait && this.granted >= 2 * this.#lateCredit;
    if (!mayWait) this.#lateCredit = 0;
    this.#attachment.send({ kind: 'credit', count }, mayWait);
  }

  /** With 0 it only takes the credit back and learns the next message. */
  take(count: number, acceptsSuspect?: true): void {
    this.granted += count;
    this.hasCredit = false;
    this.taking += 1;
    this.isBacklogged = count > 0;
    this.lastTake = count;
    this.#attachment.send({ kind: 'take', count, acceptsSuspect });
  }

  /** One call per offset at a time. */
  acquire(offset: number): Promise<Result<RelayedDelivery | null>> {
    if (this.#acquiring.has(offset)) return Promise.resolve(ok(null));
    this.#attachment.send({ kind: 'acquire', offset });
    return new Promise((resolve) => this.#acquiring.set(offset, resolve));
  }

  abandonAcquire(offset: number, error: QueueError): void {
    this.#acquiring.get(offset)?.(error);
    this.#acquiring.delete(offset);
  }

  close(release: boolean, error: QueueError): void {
    // Without the close, the leader releases everything after the grace period, also what was to be kept or never arrived.
    const mayHold = !this.isUnused || !this.isOpen || this.#unsettled.length > 0;
    const { clock } = this.#router.context;
    const timer = mayHold ? clock.setTimer(millis(REQUEST_TIMEOUT_MS), () => this.#attachment.stop()) : null;
    this.#closing = { release, timer };
    for (const offset of this.#acquiring.keys()) this.abandonAcquire(offset, error);
    this.#sendClose(release);
  }

  #attach(): Attachment<ConsumeCommand, ConsumeEvent> {
    return new Attachment(this.#router, CONSUME, this.target, {
      request: (): ConsumeRequest => ({
        ...this.#request,
        // A closed lane must not bring back a subscription that was deleted.
        start: this.#closing === null ? this.#request.start : undefined,
        reclaim: [...this.#locked(), ...[...this.settling].flat()],
        unsettled: this.#unsettled,
        waitedMs: this.#owner.waitedMs(),
      }),
      onReopened: () => this.#onReopened(),
      onMessage: (event) => this.#onEvent(event),
      onInterrupted: () => this.#onInterrupted(),
      onEnd: (result) => {
        this.#closing?.timer?.cancel();
        if (result.kind === 'ok' || this.#closing !== null) return;
        this.#closing = { release: false, timer: null };
        for (const offset of this.#acquiring.keys()) this.abandonAcquire(offset, result);
        this.#owner.onEnd(this, result);
      },
    });
  }

  #locked(): engine.Receipt[] {
    return [...receiptsOf(this.#held), ...receiptsOf(this.#adopted)];
  }

  #sendClose(release: boolean): void {
    const [held, settling] = [this.#locked(), [...[...this.settling].flat(), ...this.#unsettled]];
    const holdings = { held, settling, release, ...(release && this.#explain(among(held, settling, false))) };
    this.#attachment.send({ kind: 'close', holdings });
  }

  #explain(held: readonly engine.Receipt[]): Pick<Holdings, 'requeued' | 'closed'> {
    const report = this.closeReport;
    if (report === null) return {};
    if (report.by === 'broker') return { requeued: held };
    return { closed: progressOf(held, report, this.chargedMax) };
  }

  #onReopened(): void {
    if (this.#closing !== null) {
      // The status is gone, so assume what dead-letters nothing.
      this.#attachment.send({ kind: 'status', status: { ...IDLE_STATUS, holdsOthers: true } });
      return this.#sendClose(this.#closing.release);
    }
    for (const offset of this.#acquiring.keys()) this.#attachment.send({ kind: 'acquire', offset });
    this.#owner.schedule();
  }

  #onInterrupted(): void {
    if (this.#closing?.timer === null) return this.#attachment.stop();
    this.granted = 0;
    this.#leaderLetsAcksWait = false;
    this.taking = 0;
    this.hasCredit = false;
    this.next = null;
    this.#status = IDLE_STATUS;
    this.#owner.schedule();
  }

  #onEvent(event: ConsumeEvent): void {
    if (this.#closing !== null) return;
    if (this.#unsettled.length > 0) this.#unsettled = [];
    switch (event.kind) {
      case 'deliveries':
        this.granted -= event.deliveries.length;
        this.#leaderLetsAcksWait = event.acksMayWait === true;
        if (this.granted < 2 * this.#lateCredit) this.#sendLateCredit();
        this.isGrouped = event.isGrouped === true;
        this.#owner.onDeliveries(this, event.deliveries);
        break;
      case 'taken':
        this.granted -= event.unused;
        this.taking -= 1;
        this.isBacklogged &&= event.unused === 0 && event.priority !== null;
        this.next = event;
        break;
      case 'available':
        this.next = event;
        // The leader gives back the credit of a delivery that it has revoked, even after a `take`.
        if (event.isSuspect === true && this.granted > 0) this.hasCredit = true;
        break;
      case 'acquired':
        this.#onAcquired(event.offset, event.delivery);
        break;
      case 'failed-parent':
        return this.#owner.onFailedParent(event.parent);
      case 'revoked':
        this.#onRevoked(event.receipts);
    }
    this.#owner.schedule();
  }

  #sendLateCredit(): void {
    this.#lateCredit = 0;
    this.#attachment.flush();
  }

  #onRevoked(receipts: readonly engine.Receipt[]): void {
    for (const { offset, token } of receipts) if (this.#adopted.get(offset) === token) this.#adopted.delete(offset);
    const own = receipts.filter(({ offset, token }) => this.#held.get(offset) === token);
    for (const { offset } of own) this.#revoked.add(offset);
    const lost = own.filter(({ offset, token }) => this.#committing.get(offset) !== token);
    if (lost.length > 0) this.#owner.onRevoked(this, lost);
  }

  #onAcquired(offset: number, delivery: RelayedDelivery | null): void {
    const resolve = this.#acquiring.get(offset);
    this.#acquiring.delete(offset);
    if (delivery !== null) this.hold(offset, delivery.token);
    if (resolve !== undefined) resolve(ok(delivery));
    else if (delivery !== null) this.#owner.onUnwanted(this, delivery);
  }
}
