/** The consumers of one subscription on one partition: which of them wait for messages, and which go first. */
import type { RecordHeader } from '../../../../storage/batch/index.ts';
import type { FilterKey } from '../../../message/index.ts';
import { ConsumerLine } from './consumer-line.ts';
import { familyOf, isWorker, ownerOf, succeeds } from './holders.ts';
import { FRONT } from './ready-line.ts';
import type { Position } from './ready-line.ts';
import { SetMap } from './set-map.ts';
import { TimeHeap, UNLISTED } from './time-heap.ts';
import type { Timed } from './time-heap.ts';
import type { Receipt } from './types.ts';

export interface MachineConsumerOptions {
  /** Unique per consumer, at most 255 bytes. Attaching again replaces the earlier consumer with this name. */
  readonly holder: string;
  /** Most messages held at once. Default: unlimited. */
  readonly prefetch?: number | undefined;
  /** Messages that may be pushed; each push uses one. Default: 0, for a consumer that calls `take`. May be Infinity. */
  readonly credit?: number | undefined;
  /** Overrides the policy's lock duration. A message's own duration overrides both. */
  readonly lockMs?: number | undefined;
  /** Consumers with a lower one get messages only while this one cannot. Default: 0. */
  readonly priority?: number | undefined;
  /** Messages that do not match stay queued for other consumers. */
  readonly selector?: ((headers: readonly RecordHeader[]) => boolean) | undefined;
  /** The key of `selector`. Without it, the consumer judges every message itself. */
  readonly selectorKey?: FilterKey | undefined;
  /** With `queue.order=group`, a message that is scheduled or that its selector refuses does not hold back its group. */
  readonly looksAhead?: boolean | undefined;
  /** An expired lock does not count towards the delivery limit. */
  readonly requeueOnExpiry?: boolean | undefined;
  /** An expired lock is a failure of its message, whatever else the consumer holds. */
  readonly failsOnExpiry?: boolean | undefined;
  /** From their second attempt on, messages that it loses by a disconnect or an expired lock wait for their retry delay. */
  readonly delaysLost?: boolean | undefined;
  /**
   * With a single active consumer. `exempt`: it gets messages beside the active one. `eager`: once it is active, it does not wait for
   * the messages of a cancelled predecessor. `exclusive`: while it is attached, any queue has a single active consumer, which is an
   * exclusive one.
   */
  readonly singleActive?: 'exempt' | 'eager' | 'exclusive' | undefined;
  /**
   * How it gets a suspect (attempts.ts). By default, while it holds nothing else. `batches`: the same, and it releases whole batches.
   * `on-request`: it has other partitions, and asks when it is ready. `none`: its messages fail independently, so it has no suspects.
   */
  readonly isolation?: 'batches' | 'on-request' | 'none' | undefined;
  /**
   * What the holder really holds from an earlier attachment. Its other acquisitions are released. Without this list
   * it keeps them all.
   */
  readonly reclaim?: readonly Receipt[] | undefined;
  /** What it had, but failed to settle. With this list, acquisitions in neither list never reached it and are returned. */
  readonly unsettled?: readonly Receipt[] | undefined;
  /** False while nothing can be sent to it. It keeps its credit. */
  readonly mayPush?: (() => boolean) | undefined;
  /** How long it has been waiting for messages before it attached. */
  readonly waitedMs?: number | undefined;
}

/** What only the consumer's own node knows. */
export interface ConsumerStatus {
  /** It has room beyond its credit, and will ask for a message that is ready. */
  readonly hasRoom: boolean;
  /** With `hasRoom`: how many messages it can hold, in all its partitions. */
  readonly capacity?: number | undefined;
  /** It holds messages of other partitions. */
  readonly holdsOthers: boolean;
  /** It is busy with a suspect, and takes the messages behind other suspects. */
  readonly skipsSuspects: boolean;
  /** It has been busy for so long that suspects with at most these doublings of their wait count as ordinary messages. */
  readonly sharesUpTo?: number | undefined;
  /** It takes nothing more, and stays attached only for what it holds. */
  readonly isCancelled: boolean;
  /** It has a listener for parents whose wait has failed. */
  readonly wantsFailedParents?: true | undefined;
}

export const IDLE_STATUS: ConsumerStatus = {
  hasRoom: false,
  holdsOthers: false,
  skipsSuspects: false,
  isCancelled: false,
};

export interface MachineConsumer {
  readonly options: MachineConsumerOptions;
  /** The hash of the holder's name. */
  readonly owner: number;
  readonly priority: number;
  prefetch: number;
  credit: number;
  heldCount: number;
  status: ConsumerStatus;
  /** The wall time since which it has had credit or room without a break; Infinity if it has neither. */
  waitingSince: number;
  /** Its entry in the heap of those times. */
  readonly wait: Timed;
  /** The wall time at which it began to wait for this leader; null once it has been used. */
  waitedSince: number | null;
  /** It has reported room but not come for a ready message, so that room is ignored until it asks. */
  isStuck: boolean;
  /** Its last acquisition was a suspect. */
  tookSuspect: boolean;
  /** The receipts of `reclaim` that were no longer valid. */
  readonly lost: Receipt[];
  /** It cannot take any ready message before this position. */
  searchFrom: Position;
}

/** How many more messages a waiting consumer would take. What it holds of other partitions is not known here. */
export function wantedBy({ credit, status: { hasRoom, capacity = 0 }, isStuck, heldCount }: MachineConsumer): number {
  return hasRoom && !isStuck ? Math.max(credit, capacity - heldCount, 1) : credit;
}

/** What {@link Consumers.isActive} needs to know of the locks. */
interface Holdings extends Readonly<Record<'size' | 'orphans' | 'inGrace', number>> {
  readonly holding: ReadonlySet<MachineConsumer>;
}

export class Consumers {
  /** Those with credit, least recently served first. */
  readonly credited = new ConsumerLine<MachineConsumer>();
  /** Those with credit or room. */
  readonly waiting = new ConsumerLine<MachineConsumer>();
  /** Those that want to hear of their next message. */
  readonly watching = new ConsumerLine<MachineConsumer>();
  readonly #lines = [this.credited, this.waiting, this.watching];
  readonly #waits = new TimeHeap<Timed>();
  /** The owners that are workers, by `familyOf`. */
  readonly #sessions = new SetMap<number, number>();
  /** In the order of attachment. */
  readonly #byOwner = new Map<number, MachineConsumer>();
  readonly #wallNow: () => number;
  readonly #exclusive = new Set<MachineConsumer>();
  #prioritized = 0;
  #active: MachineConsumer | null = null;

  constructor(wallNow: () => number) {
    this.#wallNow = wallNow;
  }

  get size(): number {
    return this.#byOwner.size;
  }

  get hasExclusive(): boolean {
    return this.#exclusive.size > 0;
  }

  get hasPriorities(): boolean {
    return this.#prioritized > 0;
  }

  /** The single active consumer: the earliest of those with the highest priority. */
  get active(): MachineConsumer | null {
    return (this.#active ??= this.#chooseActive());
  }

  /** Of the consumer that has waited longest. */
  get waitingSince(): number {
    return this.#waits.earliest;
  }

  /** Whether a consumer may get messages under `queue.single.active.consumer`. A new one waits for its predecessor's messages. */
  isActive(consumer: MachineConsumer, locks: Holdings): boolean {
    const { singleActive } = consumer.options;
    if (singleActive === 'exempt') return true;
    if (this.active !== consumer) return false;
    if (locks.size === consumer.heldCount) return true;
    const isEager = singleActive === 'eager';
    for (const other of locks.holding) {
      const isIgnored =
        other === consumer || other.options.singleActive === 'exempt' || (isEager && other.status.isCancelled);
      if (!isIgnored && this.has(other)) return false;
    }
    return (isEager ? locks.inGrace : locks.orphans) === 0;
  }

  /** Whether a later session of this worker is attached. */
  hasSuccessor(owner: number): boolean {
    return [...this.#sessions.get(familyOf(owner))].some((each) => succeeds(each, owner));
  }

  get(owner: number): MachineConsumer | undefined {
    return this.#byOwner.get(owner);
  }

  has(consumer: MachineConsumer): boolean {
    return this.#byOwner.get(consumer.owner) === consumer;
  }

  /** An earlier consumer with the same holder is replaced, and its place in the order is kept. */
  add(options: MachineConsumerOptions): MachineConsumer {
    const consumer: MachineConsumer = {
      options,
      owner: ownerOf(options.holder),
      priority: options.priority ?? 0,
      prefetch: options.prefetch ?? Infinity,
      credit: 0,
      heldCount: 0,
      status: IDLE_STATUS,
      waitingSince: Infinity,
      wait: { at: Infinity, slot: UNLISTED },
      waitedSince: options.waitedMs === undefined ? null : this.#wallNow() - options.waitedMs,
      isStuck: false,
      tookSuspect: false,
      lost: [],
      searchFrom: FRONT,
    };
    const earlier = this.#byOwner.get(consumer.owner);
    if (earlier !== undefined) this.#forget(earlier);
    this.#byOwner.set(consumer.owner, consumer);
    if (isWorker(consumer.owner)) this.#sessions.add(familyOf(consumer.owner), consumer.owner);
    if (options.singleActive === 'exclusive') this.#exclusive.add(consumer);
    if (consumer.priority !== 0) this.#prioritized += 1;
    this.#active = null;
    return consumer;
  }

  remove(consumer: MachineConsumer): void {
    this.#byOwner.delete(consumer.owner);
    this.#sessions.delete(familyOf(consumer.owner), consumer.owner);
    this.#forget(consumer);
  }

  setStatus(consumer: MachineConsumer, status: ConsumerStatus): void {
    if (status.isCancelled !== consumer.status.isCancelled) this.#active = null;
    consumer.status = status;
    consumer.isStuck &&= status.hasRoom;
    this.wake(consumer);
    this.update(consumer);
  }

  /** It has searched all ready messages, and none is for it, or `withTeam` for any consumer with its selector. */
  rest(consumer: MachineConsumer, withTeam: boolean): void {
    for (const line of this.#lines) line.rest(consumer, withTeam);
  }

  /** There may be a message for it again. */
  wake(consumer: MachineConsumer | undefined): void {
    if (consumer !== undefined) for (const line of this.#lines) line.wake(consumer);
  }

  wakeSelector(text: string): void {
    for (const line of this.#lines) line.wakeSelector(text);
  }

  /** Wakes those without a `selectorKey`. */
  wakeUnindexed(): void {
    for (const line of this.#lines) line.wakeUnindexed();
  }

  wakeAll(): void {
    for (const line of this.#lines) line.wakeAll();
  }

  /** Call it after changing a consumer's credit. */
  update(consumer: MachineConsumer): void {
    if (!this.has(consumer)) return;
    if (consumer.credit >= 1) this.credited.add(consumer);
    else this.credited.delete(consumer);
    if (consumer.credit < 1 && (!consumer.status.hasRoom || consumer.isStuck)) {
      this.waiting.delete(consumer);
      consumer.waitingSince = Infinity;
      this.#waits.delete(consumer.wait);
    } else if (consumer.waitingSince === Infinity) {
      this.waiting.add(consumer);
      consumer.waitingSince = Math.floor(consumer.waitedSince ?? this.#wallNow());
      consumer.waitedSince = null;
      this.#waits.set(consumer.wait, consumer.waitingSince);
    }
  }

  #chooseActive(): MachineConsumer | null {
    let best: MachineConsumer | null = null;
    for (const consumer of this.#exclusive.size === 1 ? this.#exclusive : this.#byOwner.values()) {
      if (this.hasExclusive && !this.#exclusive.has(consumer)) continue;
      const isCandidate = consumer.options.singleActive !== 'exempt' && !consumer.status.isCancelled;
      if (isCandidate && consumer.priority > (best?.priority ?? -Infinity)) best = consumer;
      if (best !== null && !this.hasPriorities) break;
    }
    return best;
  }

  #forget(consumer: MachineConsumer): void {
    for (const line of this.#lines) line.delete(consumer);
    this.#waits.delete(consumer.wait);
    this.#exclusive.delete(consumer);
    if (consumer.priority !== 0) this.#prioritized -= 1;
    this.#active = null;
  }
}
