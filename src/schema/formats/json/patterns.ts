/** Runs users' patterns with RE2, in linear time, and counts the work. JavaScript's own engine never sees them. */
import { RE2JS } from 're2js';
import { compileBounded } from '../../../platform/pattern/index.ts';
import type { Budget } from '../limits.ts';

/** Instructions times characters that take about as long as a step. */
const WORK_PER_STEP = 32;
const STEPS_PER_INSTRUCTION = 20;

export class Patterns {
  readonly #compiled = new Map<string, RE2JS>();

  test(pattern: string, text: string, budget: Budget): boolean {
    const compiled = this.#compiled.get(pattern) ?? this.#compile(pattern, budget);
    budget.spend(1 + (compiled.programSize() * text.length) / WORK_PER_STEP);
    return compiled.matcher(text).find();
  }

  #compile(pattern: string, budget: Budget): RE2JS {
    const compiled = compileBounded(RE2JS, RE2JS.translateRegExp(pattern));
    if (compiled === null)
      throw new Error(
        `the pattern ${pattern.slice(0, 100)} is too large or is not RE2, which has no lookaround or back-references`,
      );
    budget.spend(pattern.length + compiled.programSize() * STEPS_PER_INSTRUCTION);
    this.#compiled.set(pattern, compiled);
    return compiled;
  }
}
