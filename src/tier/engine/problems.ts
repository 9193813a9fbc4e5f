/** The problems that the operator must know of. Each is logged when it begins and when it ends. */
import type { Ports } from '../../platform/ports/index.ts';
import type { TierProblem } from '../status.ts';

/** A status lists no more. */
const LISTED_MAX = 100;

export class TierProblems {
  readonly #ports: Pick<Ports, 'clock' | 'log'>;
  readonly #open = new Map<string, TierProblem>();

  constructor(ports: Pick<Ports, 'clock' | 'log'>) {
    this.#ports = ports;
  }

  /** Replaces the problem with the same key. The caller must clear it, also when its partition is gone. */
  report(key: string, problem: Omit<TierProblem, 'sinceMs'>): void {
    const known = this.#open.get(key);
    const isNew = known?.kind !== problem.kind;
    this.#open.set(key, { ...problem, sinceMs: isNew ? this.#ports.clock.wallNow() : known.sinceMs });
    const { message, ...fields } = problem;
    if (isNew && this.#open.size <= LISTED_MAX)
      this.#ports.log.log('warn', 'tiered storage has a problem', { reason: message, ...fields });
  }

  clear(key: string): void {
    const known = this.#open.get(key);
    if (known === undefined) return;
    const { message: _message, next: _next, sinceMs: _sinceMs, ...fields } = known;
    if (this.#open.size <= LISTED_MAX) this.#ports.log.log('info', 'tiered storage problem resolved', fields);
    this.#open.delete(key);
  }

  /** The oldest, but at least one of each kind. */
  list(): readonly TierProblem[] {
    const kinds = new Set<string>();
    return [...this.#open.values()].filter(({ kind }, at) => {
      const isFirst = !kinds.has(kind);
      kinds.add(kind);
      return isFirst || at < LISTED_MAX;
    });
  }
}
