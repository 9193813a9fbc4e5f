/** One node's state memory: its limits, and the usage that the node's parts report for metrics and warnings. */
import type { LoweredLimits } from '../metadata/index.ts';
import { HeldMemory } from './held-memory.ts';
import { kindLimit, kindReserve, STATE_KINDS } from './kinds.ts';
import type { StateKind } from './kinds.ts';

/** Operators are warned from this share of a limit. */
export const WARNING_SHARE = 0.8;

const HEAP_KINDS = (Object.keys(STATE_KINDS) as StateKind[]).filter((kind) => !('isOffHeap' in STATE_KINDS[kind]));
/** Their limits are read from the metadata, also on other nodes. */
const REPORTED_KINDS: readonly StateKind[] = [
  'replicas',
  'groups',
  'configs',
  'transactions',
  'schedules',
  'routing',
  'schemas',
  'security',
  'tiers',
];
/** Of the state memory. Each change of a reported limit is a record in the metadata, so it moves in steps. */
const REPORT_STEP = 1 / 64;
/** Even the smallest node serves a few hundred clients. */
const HELD_BYTES_MIN = 8 << 20;

export interface UsageSource {
  /** What is charged. Called for every scrape, so it must be cheap. */
  bytes(): number;
  /** What has grown, such as `9000 groups, most named "app-*"`. Called only for a warning, so it may scan. */
  describe(): string;
  /** Where growth is refused, if not at this node's share. */
  limit?(): number;
}

export interface KindUsage {
  readonly kind: StateKind;
  readonly bytes: number;
  /** Null: unlimited. */
  readonly limitBytes: number | null;
  /** What has grown. Null below {@link WARNING_SHARE}. */
  readonly grown: string | null;
}

export class StateMemory {
  /** Undefined: unknown, which limits nothing. */
  readonly stateBytes: number | undefined;
  readonly connections: HeldMemory;
  readonly consumers: HeldMemory;
  readonly locks: HeldMemory;
  /** How often the heap has become nearly full. */
  shortages = 0;
  #isHeapShort = false;
  #lowered: LoweredLimits = {};
  /** As of the last {@link recount}, because some sources visit every partition. Connections, consumers and locks are not in it. */
  readonly #counted = new Map<StateKind, number>();
  readonly #caches: (() => void)[] = [];
  readonly #sources = new Map<StateKind, UsageSource>();
  readonly #described = new Map<StateKind, { readonly bytes: number; readonly text: string }>();

  /** @param heldBytes replaces the limits of connections, consumers and locks, for tests */
  constructor(stateBytes?: number, heldBytes?: number) {
    this.stateBytes = stateBytes;
    this.connections = this.#held('connections', heldBytes);
    this.consumers = this.#held('consumers', heldBytes);
    this.locks = this.#held('locks', heldBytes);
  }

  /** While true, nothing may grow. */
  get isHeapShort(): boolean {
    return this.#isHeapShort;
  }

  setHeapShort(isShort: boolean): void {
    this.#isHeapShort = isShort;
    if (!isShort) return;
    this.shortages += 1;
    for (const drop of this.#caches) drop();
  }

  /** `drop` is called when the heap becomes nearly full. */
  addCache(drop: () => void): void {
    this.#caches.push(drop);
  }

  /** The kind's share in bytes; Infinity if unknown. */
  limit(kind: StateKind): number {
    return kindLimit(this.stateBytes, kind);
  }

  /**
   * Its share, or less if the other kinds and their reserves leave less of the state memory. What clients hold leaves
   * each stored kind its reserve on top of its usage, so that a leak does not stop its growth.
   */
  available(kind: StateKind): number {
    const { stateBytes } = this;
    if (stateBytes === undefined) return this.limit(kind);
    const isHeld = (each: StateKind): boolean => this.#sources.get(each) instanceof HeldMemory;
    let left = stateBytes;
    for (const other of HEAP_KINDS) {
      const bytes = this.#counted.get(other) ?? this.#sources.get(other)?.bytes() ?? 0;
      const reserve = kindReserve(stateBytes, other);
      const kept = isHeld(kind) && !isHeld(other) ? Math.min(bytes + reserve, this.limit(other)) : reserve;
      if (other !== kind) left -= Math.max(bytes, kept);
    }
    return Math.min(this.limit(kind), Math.max(left, kindReserve(stateBytes, kind)));
  }

  /**
   * Counts the kinds again, for a heartbeat. Returns the limits that are below their share, if any. One falls as soon as it is too
   * high, and rises once it is two steps too low.
   */
  recount(): LoweredLimits | undefined {
    const { stateBytes } = this;
    if (stateBytes === undefined) return undefined;
    for (const kind of HEAP_KINDS) {
      const source = this.#sources.get(kind);
      if (source !== undefined && !(source instanceof HeldMemory)) this.#counted.set(kind, source.bytes());
    }
    const lowered = REPORTED_KINDS.flatMap((kind) => {
      // A limit lags by up to two steps, which must not use up the kind's room to grow.
      const step = Math.ceil(Math.min(stateBytes * REPORT_STEP, kindReserve(stateBytes, kind) / 3));
      const [bytes, last = Infinity] = [this.available(kind), this.#lowered[kind]];
      if (bytes >= this.limit(kind)) return [];
      if (last <= bytes && bytes < last + 2 * step) return [[kind, last] as const];
      return [[kind, Math.max(bytes - (bytes % step), kindReserve(stateBytes, kind))] as const];
    });
    this.#lowered = Object.fromEntries(lowered);
    return lowered.length === 0 ? undefined : this.#lowered;
  }

  /** A kind has one source. */
  report(kind: StateKind, source: UsageSource): void {
    this.#sources.set(kind, source);
  }

  /** What all kinds are charged in the heap. */
  heapBytes(): number {
    let bytes = 0;
    for (const [kind, source] of this.#sources) if (!('isOffHeap' in STATE_KINDS[kind])) bytes += source.bytes();
    return bytes;
  }

  usage(): readonly KindUsage[] {
    return [...this.#sources].map(([kind, source]) => {
      const [bytes, limit] = [source.bytes(), source.limit?.() ?? this.limit(kind)];
      // A limit of 0 means that a heap is nearly full, which has a warning of its own.
      const isFilling = limit > 0 && bytes >= limit * WARNING_SHARE && !('isCache' in STATE_KINDS[kind]);
      const grown = isFilling ? this.#describe(kind, source, bytes) : null;
      return { kind, bytes, limitBytes: Number.isFinite(limit) ? limit : null, grown };
    });
  }

  #held(kind: StateKind, fixedBytes: number | undefined): HeldMemory {
    const floor = fixedBytes ?? Math.max(HELD_BYTES_MIN, kindReserve(this.stateBytes ?? Infinity, kind));
    const limit = (): number => fixedBytes ?? Math.max(floor, this.available(kind));
    const held = new HeldMemory(kind, { floor, limit, isHeapShort: () => this.#isHeapShort });
    this.report(kind, held);
    return held;
  }

  /** Every health check asks, so a description is kept until the usage changes. */
  #describe(kind: StateKind, source: UsageSource, bytes: number): string {
    const known = this.#described.get(kind);
    const text = known?.bytes === bytes ? known.text : source.describe();
    this.#described.set(kind, { bytes, text });
    return text;
  }
}
