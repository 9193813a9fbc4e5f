/**
 * A consumer on the node that its client is connected to. It shares its prefetch and credit among the partitions of its sources.
 *
 * A single partition gets all of it in advance, so a new message is pushed without a round trip. With several, credit given in
 * advance would sit idle on an empty partition. Their leaders announce ready messages instead, and the consumer takes from those,
 * most urgent first and otherwise in rotation.
 */
import { millis } from '../../../raft/index.ts';
import { STATE_KINDS } from '../../cluster/memory/index.ts';
import type { HeldMemory } from '../../cluster/memory/index.ts';
import type { Topic } from '../../cluster/metadata/index.ts';
import type { Timer } from '../../platform/ports/index.ts';
import { Phase } from '../../replication/rpc/index.ts';
import type { EndOfTurn } from '../../replication/rpc/index.ts';
import { holderPrefix, QUEUE_GROUP } from '../engine/index.ts';
import type * as engine from '../engine/index.ts';
import type { CloseReport } from './close-report.ts';
import type { Enlistment } from './commit/types.ts';
import { creditUnder, SMALL_DELIVERY_BYTES } from './congestion.ts';
import type { Congestion } from './congestion.ts';
import { ConsumerLane } from './consumer-lane.ts';
import type { LaneOwner } from './consumer-lane.ts';
import type { ConsumerRegistry } from './consumer-registry.ts';
import { Isolation } from './isolation.ts';
import { attachmentBytes } from './leader-consume.ts';
import type { RelayedDelivery } from './leader-consume.ts';
import { MESSAGES_MAX, outOfRange } from './limits.ts';
import type { Delivery, FailedParent, MessageId, Settlement, Source, SourcedReceipt } from './messages.ts';
import type { Consumer, ConsumerOptions } from './queue-service.ts';
import { REQUEST_TIMEOUT_MS, timedOut } from './relay/router.ts';
import type { Router } from './relay/router.ts';
import { OK, ok, queueError } from './result.ts';
import type { QueueError, Result } from './result.ts';
import type { Settler } from './settler.ts';

/** Most messages requested and not yet received, whatever the prefetch. */
const GRANTED_MAX = 4096;
/** So many messages make a take worth its commit. */
const TAKE_MESSAGES = 32;
/** A prefetch is split into so many takes from partitions with a backlog. */
const TAKES = 3;
/** A partition with a backlog keeps its turn for up to so many takes and messages. */
const TURN_TAKES = 8;
const TURN_MESSAGES = 128;
/** How long a partition without a responding leader holds up the other partitions, and a `drain`. */
const PROBE_TIMEOUT_MS = 2000;
const DRAIN_TIMEOUT_MS = 3000;
const OWN_WORK = 'the node itself';
const CLOSED = queueError('stale', 'the consumer is closed');
const RETURN: Settlement = { kind: 'release', uncounted: true };

export interface ConsumerContext {
  readonly router: Router;
  readonly turn: EndOfTurn;
  readonly settler: Settler;
  readonly consumers: ConsumerRegistry;
  readonly consumerMemory: HeldMemory;
  /** Who is charged. Null: the node's own work, which is never refused. */
  readonly client: string | null;
  readonly newHolder: () => string;
  /** The node's response memory cannot even take the deliveries that are on their way. */
  readonly isOverrun: () => boolean;
  /** See `DeliveryMemory.consumerBytesMax`. */
  readonly consumerBytesMax: () => number;
  /** See `TransientQueues.keep`. */
  readonly keep: (topicId: string) => void;
}

/** Finds the topic of a source and authorizes reading it. */
export type ResolveSource = (source: Source) => Result<Topic>;

const isSame = (left: Source, right: Source): boolean => left.topic === right.topic && left.group === right.group;

function lowest(lanes: readonly ConsumerLane[], valueOf: (lane: ConsumerLane) => number): ConsumerLane[] {
  const least = Math.min(...lanes.map(valueOf));
  return lanes.filter((lane) => valueOf(lane) === least);
}

export class NodeConsumer implements Consumer, LaneOwner {
  readonly #context: ConsumerContext;
  readonly #options: ConsumerOptions;
  readonly #resolve: ResolveSource;
  #sources: readonly Source[] = [];
  /** Least recently served first. */
  readonly #lanes = new Set<ConsumerLane>();
  /** Messages are mostly settled in the order of their delivery, so it is likely to hold the next one too. */
  #lastHolder: ConsumerLane | null = null;
  readonly #allowanceMs: number;
  readonly #isolation: Isolation;
  /** Since when it has had room without a break. */
  #roomSince: number | null = null;
  #prefetch: number;
  #credit: number;
  /** While its connection is congested: what the credit would otherwise be. */
  #underWay = 0;
  #waitsForMemory = false;
  /** The average size of the values that arrived last. */
  #messageBytes = Infinity;
  /** While it runs, nothing is taken until every lane knows its next message. */
  #probe: Timer | null = null;
  #draining: { readonly timer: Timer; readonly waiting: ((isComplete: boolean) => void)[] } | null = null;
  /** Of its latest lane. A session's consumer has only one queue. */
  #topicId = '';
  /** The deliveries since it last held nothing, without those that were returned unstarted. One is alone with the consumer. */
  #heldTogether = 0;
  /** It has finished a message. */
  #hasProgressed = false;
  /** How many groups of deliveries have arrived. */
  #arrivals = 0;
  wantsFailedParents = false;
  #cancelled = false;
  #closed = false;

  constructor(context: ConsumerContext, options: ConsumerOptions, resolve: ResolveSource) {
    this.#context = context;
    this.#options = options;
    this.#resolve = resolve;
    this.#prefetch = options.prefetch;
    this.#credit = options.credit ?? Infinity;
    this.#allowanceMs = context.router.context.streams.allowanceMs;
    this.#isolation = new Isolation(context.router.context.clock, () => this.schedule(), this.#allowanceMs);
    this.#noteRoom(this.#room());
    context.consumers.set(this, this.#sources);
  }

  get sources(): readonly Source[] {
    return this.#sources;
  }

  get prefetch(): number {
    return this.#prefetch;
  }

  get unacknowledged(): number {
    let held = 0;
    for (const lane of this.#lanes) held += lane.held.size;
    return held;
  }

  setSources(sources: readonly Source[]): Result {
    if (this.#closed) return CLOSED;
    const wanted: { readonly source: Source; readonly topic: Topic }[] = [];
    for (const source of sources) {
      const topic = this.#resolve(source);
      if (topic.kind === 'ok') wanted.push({ source, topic: topic.value });
      else if (!this.#tolerates(topic)) return topic;
    }
    const partitions = wanted.reduce((sum, { topic }) => sum + topic.partitions.length, 0);
    // A consumer follows the growth of its queues whatever that costs.
    const full = sources === this.#sources ? null : this.#refuseLanes(partitions - this.#lanes.size);
    if (full !== null) return full;
    this.#sources = sources;
    this.#context.consumers.set(this, sources);
    for (const lane of this.#lanes) lane.isActive = false;
    for (const { source, topic } of wanted)
      for (const { index } of topic.partitions) this.#laneFor(source, topic.id, index).isActive = true;
    if (this.#options.oldestFirst === true && this.#credit > 0 && this.#active().length > 1) this.#startProbe();
    this.schedule();
    return OK;
  }

  /** The ACLs or the topic of a source have changed. */
  onImage(hasNewAcls: boolean): void {
    const result = (hasNewAcls ? this.#denial() : null) ?? this.setSources(this.#sources);
    if (result.kind === 'error') this.#context.turn.add(Phase.Consumers, () => this.#end(result));
  }

  setWantsFailedParents(wants: boolean): void {
    if (wants === this.wantsFailedParents) return;
    this.wantsFailedParents = wants;
    this.schedule();
  }

  setPrefetch(prefetch: number): void {
    this.#prefetch = prefetch;
    this.schedule();
  }

  setCredit(wanted: number, congestion: Congestion = 'none'): void {
    const mayBeSmall = this.#messageBytes <= SMALL_DELIVERY_BYTES || this.#messageBytes === Infinity;
    const credit = creditUnder(congestion, wanted, mayBeSmall);
    // Announcements may be under way, and the most urgent message must go first.
    if (this.#credit === 0 && credit > 0 && this.#active().length > 1) this.#startProbe();
    this.#credit = credit;
    this.#underWay = congestion === 'none' ? 0 : wanted;
    this.#waitsForMemory = congestion === 'others';
    this.schedule();
  }

  drain(): Promise<boolean> {
    if (this.#closed) return Promise.resolve(true);
    this.#startProbe();
    this.schedule();
    const { clock } = this.#context.router.context;
    const { waiting } = (this.#draining ??= {
      timer: clock.setTimer(millis(DRAIN_TIMEOUT_MS + this.#allowanceMs), () => this.#endDrain()),
      waiting: [],
    });
    return new Promise((resolve) => waiting.push(resolve));
  }

  async acquire(source: Source, { partition, offset }: MessageId): Promise<Result<Delivery | null>> {
    const topic = this.#closed ? CLOSED : (outOfRange({ offset }) ?? this.#resolve(source));
    if (topic.kind === 'error') return topic;
    if (topic.value.partitions[partition] === undefined) return ok(null);
    const lane = this.#laneFor(source, topic.value.id, partition);
    const timer = this.#context.router.context.clock.setTimer(millis(REQUEST_TIMEOUT_MS), () =>
      lane.abandonAcquire(offset, timedOut(REQUEST_TIMEOUT_MS, 'the leader did not respond')),
    );
    const result = await lane.acquire(offset);
    timer.cancel();
    if (result.kind === 'ok' && result.value !== null) this.#noteHeld(1);
    return result.kind === 'ok' ? ok(result.value && { ...result.value, source }) : result;
  }

  settle(receipt: SourcedReceipt, settlement: Settlement): Promise<Result> {
    // A receipt must not reach a later queue of the same name.
    if (this.#closed && this.#cancelled) return Promise.resolve(OK);
    const invalid = settlement.kind === 'ack' ? null : outOfRange(settlement);
    if (invalid !== null) return Promise.resolve(invalid);
    const lane = this.#holderOf(receipt);
    const settled = lane === null ? this.#settleUnheld(receipt, settlement) : this.#settle(lane, receipt, settlement);
    if (settlement.kind !== 'ack' || settlement.mayLinger !== true) this.#options.session?.onSettling(settled);
    return settled;
  }

  enlist(receipt: SourcedReceipt): Result<Enlistment | null> {
    const { topicsById } = this.#context.router.context.image();
    // As in RabbitMQ, settling a message of a deleted queue succeeds.
    if (this.#options.session !== undefined && !topicsById.has(this.#topicId)) return OK;
    const topic = this.#resolve(receipt.source);
    if (topic.kind === 'error') return topic;
    return ok(this.#holderOf(receipt)?.enlist(receipt) ?? { topicId: topic.value.id, end: () => undefined });
  }

  forget(receipt: SourcedReceipt): void {
    this.#holderOf(receipt)?.drop(receipt);
    this.schedule();
  }

  adopt({ source, partition, offset, token }: SourcedReceipt): void {
    const topic = this.#closed ? CLOSED : (outOfRange({ offset }) ?? this.#resolve(source));
    if (topic.kind === 'error' || topic.value.partitions[partition] === undefined) return;
    // A worker that is stopping has no active lane any more, and still runs its jobs.
    const lane = this.#laneFor(source, topic.value.id, partition);
    const isNew = !lane.has(offset, token);
    lane.adopt({ offset, token });
    if (isNew) this.#noteHeld(1);
  }

  cancel(): Promise<void> {
    this.#cancelled = true;
    if (this.unacknowledged > 0) this.setSources([]);
    else this.close();
    return this.#options.session?.onCancel() ?? Promise.resolve();
  }

  reportClose(report: CloseReport): void {
    if (this.#closed) return;
    for (const lane of this.#lanes) {
      const isOwn = (each: SourcedReceipt): boolean => this.#holderOf(each) === lane;
      lane.closeReport =
        report.by === 'broker'
          ? report
          : { ...report, started: report.started?.filter(isOwn), notStarted: report.notStarted?.filter(isOwn) };
    }
  }

  addNeighbour(): void {
    this.#heldTogether += 1;
  }

  close(unsettled: 'release' | 'keep' = 'release'): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#context.consumers.delete(this);
    this.#options.session?.onClosed();
    this.#probe?.cancel();
    this.#isolation.stop();
    this.#endDrain();
    this.#context.turn.add(Phase.Consumers, () => {
      this.#report(false, false, unsettled === 'release' && this.#heldTogether > 1);
      if (this.#hasProgressed) this.#chargeOnlyFirst();
      for (const lane of this.#lanes) this.#closeLane(lane, unsettled === 'release');
    });
  }

  /** A client that has finished messages and then closes has probably not started those behind its first one. */
  #chargeOnlyFirst(): void {
    const [first] = lowest([...this.#lanes], (lane) => lane.firstArrival);
    for (const lane of this.#lanes) lane.chargedMax = lane === first ? 1 : 0;
  }

  #closeLane(lane: ConsumerLane, release: boolean): void {
    lane.close(release, CLOSED);
    this.#deleteLane(lane);
  }

  #deleteLane(lane: ConsumerLane): void {
    if (this.#lanes.delete(lane)) this.#context.consumerMemory.add(this.#context.client ?? OWN_WORK, -this.#laneBytes);
  }

  /** With its leader's part, because this node may lead its partition at any time. */
  get #laneBytes(): number {
    return STATE_KINDS.consumers.costs.partition + attachmentBytes(this.#options.selector);
  }

  #refuseLanes(count: number): QueueError | null {
    const { consumerMemory, client } = this.#context;
    const fits = client === null || count <= 0 || consumerMemory.admits(client, count * this.#laneBytes);
    return fits ? null : queueError('full', consumerMemory.refusal);
  }

  #tolerates(error: QueueError): boolean {
    return error.code === 'not-found' && this.#options.waitForSources === true;
  }

  #end(error: QueueError): void {
    if (this.#closed) return;
    this.close();
    if (!this.#cancelled) this.#options.onEnd(error);
  }

  /** Covers the sources that it no longer consumes, but still holds messages of. */
  #denial(): QueueError | null {
    for (const lane of this.#lanes) {
      const topic = lane.isActive || lane.isUnused ? OK : this.#resolve(lane.source);
      if (topic.kind === 'error' && topic.code === 'denied') return topic;
    }
    return this.#options.authorize?.() ?? null;
  }

  #settleUnheld(receipt: SourcedReceipt, settlement: Settlement): Promise<Result> {
    const topic = outOfRange({ offset: receipt.offset }) ?? this.#resolve(receipt.source);
    if (topic.kind === 'error') return Promise.resolve(topic);
    return this.#context.settler.settle(topic.value.id, receipt.source.group ?? QUEUE_GROUP, receipt, settlement);
  }

  #settle(lane: ConsumerLane, receipt: engine.Receipt, settlement: Settlement): Promise<Result> {
    return this.#send(lane, receipt, this.#withCompany(settlement));
  }

  #send(lane: ConsumerLane, { offset, token, report }: engine.Receipt, settlement: Settlement): Promise<Result> {
    const { topicId, partition } = lane.target;
    const receipt = { partition, offset, token, report };
    const { settler } = this.#context;
    const group = lane.source.group ?? QUEUE_GROUP;
    if (settlement.kind === 'renew') return settler.settle(topicId, group, receipt, settlement);
    lane.drop(receipt);
    this.#onSettled(lane, receipt, settlement.kind !== 'release');
    this.schedule();
    return settler.settle(topicId, group, receipt, settlement, lane);
  }

  #onSettled(lane: ConsumerLane, receipt: engine.Receipt, isFinished: boolean): void {
    this.#hasProgressed ||= isFinished;
    this.#isolation.onSettled(lane, receipt, isFinished);
  }

  /** Call it after the lanes have taken these deliveries. */
  #noteHeld(count: number): void {
    let held = 0;
    for (const lane of this.#lanes) if ((held += lane.held.size + lane.adoptedCount) > count) break;
    this.#heldTogether = held > count ? this.#heldTogether + count : count;
  }

  /** Notes a return, and tells the leader whether an interrupted delivery was alone. */
  #withCompany(settlement: Settlement): Settlement {
    if (settlement.kind !== 'release') return settlement;
    if (settlement.uncounted === true && settlement.wasStarted !== true) this.#heldTogether -= 1;
    const isInterrupted = settlement.closed !== undefined || settlement.isShutdown === true;
    return isInterrupted && this.#heldTogether <= 1 ? { ...settlement, isAlone: true } : settlement;
  }

  #holderOf({ source, partition, offset, token }: SourcedReceipt): ConsumerLane | null {
    const holds = (lane: ConsumerLane): boolean =>
      lane.target.partition === partition && lane.has(offset, token) && isSame(lane.source, source);
    const last = this.#lastHolder;
    if (last !== null && holds(last) && this.#lanes.has(last)) return last;
    for (const lane of this.#lanes) if (holds(lane)) return (this.#lastHolder = lane);
    return null;
  }

  /** A new lane is inactive. */
  #laneFor(source: Source, topicId: string, partition: number): ConsumerLane {
    for (const lane of this.#lanes)
      if (lane.target.partition === partition && lane.target.topicId === topicId && isSame(lane.source, source))
        return lane;
    const { lockMs, start, selector, priority, requeueOnExpiry, delaysLost, singleActive, independent } = this.#options;
    const isolation = independent === true ? 'none' : 'on-request';
    const group = source.group ?? QUEUE_GROUP;
    if (this.#options.transient !== true) this.#context.keep(topicId);
    const { mobility } = this.#options;
    const holder = (mobility === undefined ? '' : holderPrefix(mobility, lockMs)) + this.#context.newHolder();
    const request = {
      group,
      start,
      lockMs,
      selector,
      priority,
      requeueOnExpiry,
      failsOnExpiry: this.#options.failsOnExpiry,
      delaysLost,
      singleActive,
      looksAhead: this.#options.looksAhead,
      isolation,
      holder,
    } as const;
    const lane = new ConsumerLane(this.#context.router, { source, target: { topicId, partition } }, request, this);
    lane.isActive = false;
    this.#lanes.add(lane);
    this.#context.consumerMemory.add(this.#context.client ?? OWN_WORK, this.#laneBytes);
    this.#topicId = topicId;
    return lane;
  }

  get holders(): readonly string[] {
    return [...this.#lanes].map((lane) => lane.holder);
  }

  waitedMs(): number | undefined {
    return this.#roomSince === null ? undefined : this.#context.router.context.clock.now() - this.#roomSince;
  }

  onRevoked({ source, target: { partition } }: ConsumerLane, receipts: readonly engine.Receipt[]): void {
    if (!this.#closed)
      this.#options.onRevoked?.(receipts.map(({ offset, token }) => ({ source, partition, offset, token })));
  }

  onFailedParent(parent: FailedParent): void {
    if (!this.#closed) this.#options.onFailedParent?.(parent);
  }

  onCommitted(lane: ConsumerLane, receipt: engine.Receipt): void {
    this.#onSettled(lane, receipt, true);
  }

  onUnwanted(lane: ConsumerLane, receipt: engine.Receipt): void {
    void this.#send(lane, receipt, RETURN);
  }

  onEnd(lane: ConsumerLane, error: QueueError): void {
    this.#deleteLane(lane);
    if (this.#tolerates(error)) this.schedule();
    else this.#end(error);
  }

  /** The limits may have been lowered since these were requested. */
  onDeliveries(lane: ConsumerLane, relayed: readonly RelayedDelivery[]): void {
    let bytes = 0;
    for (const { value } of relayed) bytes += value?.length ?? 0;
    this.#messageBytes = bytes / relayed.length;
    if (this.#waitsForMemory && this.#messageBytes > SMALL_DELIVERY_BYTES) this.#credit = 0;
    const credit = this.#underWay > this.#credit && !this.#context.isOverrun() ? this.#underWay : this.#credit;
    const room = lane.isActive && !lane.isReturning && !this.#closed ? this.#room(credit) : 0;
    if (relayed.length > room) lane.isReturning = true;
    const deliveries: Delivery[] = [];
    const arrival = this.#lanes.size > 1 ? (this.#arrivals += 1) : undefined;
    for (const each of relayed) {
      lane.hold(each.offset, each.token, arrival);
      this.#isolation.onDelivery(lane, each);
      each.source = lane.source;
      if (deliveries.length >= room) this.onUnwanted(lane, each);
      else deliveries.push(each as Delivery);
    }
    this.#credit = Math.max(0, this.#credit - deliveries.length);
    this.#underWay -= deliveries.length;
    if (deliveries.length === 0) return;
    this.#noteHeld(deliveries.length);
    this.#options.onDeliveries(deliveries);
  }

  #room(credit = this.#credit): number {
    const held = this.unacknowledged;
    return Math.max(0, Math.min(credit, this.#prefetch - held));
  }

  #wantedCredit(): number {
    return this.#waitsForMemory ? this.#underWay : this.#credit;
  }

  #grantedMax(): number {
    const bytesMax = this.#context.consumerBytesMax();
    if (bytesMax === Infinity) return GRANTED_MAX;
    return Math.max(1, Math.min(Math.floor(bytesMax / this.#messageBytes), GRANTED_MAX));
  }

  #noteRoom(room: number): void {
    this.#roomSince = room > 0 ? (this.#roomSince ?? this.#context.router.context.clock.now()) : null;
  }

  /** Tells the leaders what they cannot see from the credit. */
  #report(hasRoom: boolean, skipsSuspects: boolean, hadOthers = false): void {
    const held = this.#options.independent === true ? 0 : this.unacknowledged;
    const capacity = hasRoom ? Math.min(this.#prefetch, this.#wantedCredit() + this.unacknowledged, MESSAGES_MAX) : 0;
    const { sharesUpTo } = this.#isolation;
    for (const lane of this.#lanes)
      lane.report(lane.isActive ? capacity : 0, hadOthers || held > lane.held.size, skipsSuspects, sharesUpTo);
  }

  #active(): ConsumerLane[] {
    return [...this.#lanes].filter((lane) => lane.isActive);
  }

  #startProbe(): void {
    for (const lane of this.#lanes) lane.next = null;
    this.#probe ??= this.#context.router.context.clock.setTimer(millis(PROBE_TIMEOUT_MS + this.#allowanceMs), () => {
      this.#probe = null;
      this.schedule();
    });
  }

  schedule(): void {
    this.#context.turn.add(Phase.Consumers, this.#dispatch);
  }

  readonly #dispatch = (): void => {
    if (this.#cancelled && this.unacknowledged === 0) this.close();
    if (this.#closed) return;
    let granted = 0;
    let isReturning = false;
    for (const lane of this.#lanes) {
      granted += lane.granted;
      lane.isReturning &&= lane.granted + (lane.isGrouped ? lane.settling.size : 0) > 0;
      isReturning ||= lane.isReturning && lane.isGrouped;
      if (!lane.isActive && lane.isUnused) this.#closeLane(lane, true);
    }
    const active = this.#active();
    const phase = this.#isolation.phase(active);
    const isIsolating = phase === 'clearing' || phase === 'alone';
    const isHeldBack = isReturning || isIsolating || (active.length === 1 && active[0]?.isReturning === true);
    const room = isHeldBack ? 0 : this.#room();
    const grantedMax = this.#grantedMax();
    const free = Math.min(room, grantedMax) - granted;
    const pushes = active.length === 1 && this.#draining === null && !isHeldBack;
    const waitingRoom = this.#draining === null && !isIsolating ? this.#room(this.#wantedCredit()) : 0;
    this.#noteRoom(waitingRoom);
    // Before the status, so that the leader sees the consumer wait without a break.
    if (pushes && free > 0 && active[0]?.isOpen === true) active[0].addCredit(free);
    // A lock may expire because its message waited behind one that is finished by then.
    const hadOthers = this.#heldTogether > 1 && this.#options.independent !== true;
    this.#report(waitingRoom > (pushes ? Math.min(room, grantedMax) : 0), phase === 'skipping', hadOthers);
    if (isIsolating && this.#room() > granted)
      this.#isolation.request(active, this.unacknowledged + granted === 0, Math.min(this.#room(), grantedMax));
    const isCongested = this.#underWay > this.#credit;
    for (const lane of this.#lanes) {
      // A request that still waits for the leader's memory is withdrawn too.
      const withdrawsTake = isCongested && lane.taking > 0 && lane.lastTake > this.#credit;
      if (withdrawsTake || (lane.hasCredit && (free < 0 || !pushes || !lane.isActive))) lane.take(0);
    }
    if (!pushes) return this.#pull(active, free);
    this.#probe?.cancel();
    this.#probe = null;
  };

  #pull(active: readonly ConsumerLane[], free: number): void {
    const isKnown = (lane: ConsumerLane): boolean => lane.next !== null && lane.taking === 0;
    // Alone, a lane need not be compared with others.
    const first = active.length === 1 ? Math.max(free, 0) : 0;
    const unknown = active.filter((lane) => lane.isOpen && lane.next === null && lane.taking === 0);
    for (const lane of unknown) lane.take(first);
    if (this.#probe !== null && !active.every(isKnown)) return;
    this.#probe?.cancel();
    this.#probe = null;
    this.#takeReady(
      active.filter((lane) => isKnown(lane) && lane.next?.priority !== null && lane.next?.isSuspect !== true),
      free,
    );
    if (active.every((lane) => lane.granted === 0)) this.#endDrain();
  }

  #endDrain(): void {
    if (this.#draining === null) return;
    this.#credit = 0;
    this.#underWay = 0;
    this.#draining.timer.cancel();
    const isComplete = this.#closed || this.#active().every((lane) => lane.next !== null && lane.granted === 0);
    for (const resolve of this.#draining.waiting) resolve(isComplete);
    this.#draining = null;
  }

  #takeReady(ready: readonly ConsumerLane[], free: number): void {
    if (free <= 0) return;
    let urgent = lowest(ready, ({ next }) => next?.priority ?? Infinity);
    if (this.#options.oldestFirst === true) urgent = lowest(urgent, ({ next }) => next?.appendedAt ?? 0);
    // Each take costs a commit, so a prefetch is not split among all the partitions that have a backlog.
    const least = this.#options.oldestFirst === true ? 0 : Math.min(Math.ceil(this.#prefetch / TAKES), TAKE_MESSAGES);
    // Acknowledgements share a commit with the next take only if that goes to the same partition.
    const turn = least > 1 && this.#sources.length === 1 ? Math.min(TURN_TAKES * least, TURN_MESSAGES) : 0;
    let [left, takes] = [free, 0];
    for (const lane of this.#lanes) if (lane.taking > 0 && lane.lastTake > 0) takes += 1;
    for (const [index, lane] of urgent.entries()) {
      // Small takes would stay small, since each frees only its own places. They wait for the next response, and merge.
      if (left <= 0 || (lane.isBacklogged && left < least && takes >= TAKES)) return;
      takes += 1;
      const even = Math.ceil(left / (urgent.length - index));
      const share = lane.isBacklogged ? Math.max(even, Math.min(left, least)) : even;
      lane.takenInTurn = lane.isBacklogged && lane.takenInTurn + share < turn ? lane.takenInTurn + share : 0;
      lane.take(share);
      left -= share;
      if (lane.takenInTurn > 0) continue;
      this.#lanes.delete(lane);
      this.#lanes.add(lane);
    }
  }
}
