/** One node's state memory: its limits, and the usage that the node's parts report for metrics and warnings. */
import { kindLimit, STATE_KINDS } from './kinds.ts';
import type { StateKind } from './kinds.ts';

/** Operators are warned from this share of a limit. */
export const WARNING_SHARE = 0.8;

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
  readonly #sources = new Map<StateKind, UsageSource>();
  readonly #described = new Map<StateKind, { readonly bytes: number; readonly text: string }>();

  constructor(stateBytes?: number) {
    this.stateBytes = stateBytes;
  }

  /** In bytes; Infinity if unknown. */
  limit(kind: StateKind): number {
    return kindLimit(this.stateBytes, kind);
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
      const grown = bytes > 0 && bytes >= limit * WARNING_SHARE ? this.#describe(kind, source, bytes) : null;
      return { kind, bytes, limitBytes: Number.isFinite(limit) ? limit : null, grown };
    });
  }

  /** Every health check asks, so a description is kept until the usage changes. */
  #describe(kind: StateKind, source: UsageSource, bytes: number): string {
    const known = this.#described.get(kind);
    const text = known?.bytes === bytes ? known.text : source.describe();
    this.#described.set(kind, { bytes, text });
    return text;
  }
}
