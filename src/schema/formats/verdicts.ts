/**
 * Remembers comparisons of types that may be recursive. A pair that is met again while it is being compared counts as compatible,
 * which is sound because each level of recursion describes a smaller value.
 */
import type { Budget } from './limits.ts';
import { checkDepth, FORMAT_LIMITS } from './limits.ts';

export class Verdicts {
  readonly #budget: Budget;
  readonly #known = new Map<string, readonly string[]>();
  /** The pairs that count as compatible, in the order in which they were begun. */
  readonly #assumed: string[] = [];
  #depth = 0;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  /** The first reasons why the pair is incompatible; none if it is compatible. */
  of(pair: string, compare: () => Iterable<string>): readonly string[] {
    this.#budget.spend(1 + (pair.length >> 6));
    const known = this.#known.get(pair);
    if (known !== undefined) return known;
    const position = this.#assumed.push(pair) - 1;
    this.#known.set(pair, []);
    checkDepth((this.#depth += 1), FORMAT_LIMITS.comparisonDepth);
    const found = new Set<string>();
    for (const reason of compare()) {
      this.#budget.spend(reason.length >> 8);
      if (found.add(reason).size === FORMAT_LIMITS.reasons) break;
    }
    this.#depth -= 1;
    // What was proved in the meantime may rest on this pair.
    if (found.size > 0) for (const later of this.#assumed.splice(position)) this.#known.delete(later);
    this.#known.set(pair, [...found]);
    return [...found];
  }
}
