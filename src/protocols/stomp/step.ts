/** How the execution of a frame ends, and whether later frames may start before it does. */
import type { Refusal } from './frame.ts';

export type Outcome = { readonly kind: 'ok' } | Refusal;
export const DONE: Outcome = { kind: 'ok' };

/** A plain promise holds up the later frames. One in `overlapping` does not: its effect already has its place in the order. */
export type Step = Outcome | Promise<Outcome> | { readonly kind: 'overlapping'; readonly outcome: Promise<Outcome> };

export function overlapping(outcome: Promise<Outcome>): Step {
  return { kind: 'overlapping', outcome };
}

export function outcomeOf(step: Step): Outcome | Promise<Outcome> {
  return step instanceof Promise || step.kind !== 'overlapping' ? step : step.outcome;
}

export async function firstRefusal(outcomes: readonly (Outcome | Promise<Outcome>)[]): Promise<Outcome> {
  const all = await Promise.all(outcomes.map(async (outcome) => outcome));
  return all.find(({ kind }) => kind === 'error') ?? DONE;
}
