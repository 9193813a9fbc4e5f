/** Lends the clock port of a client or a runner to `flotilla/nestjs`, which is another bundle. */
import type { Clock } from '../../platform/ports/index.ts';

export const CLOCK: unique symbol = Symbol.for('flotilla.clock');

/** Null for an application's mock. */
export function clockOf(owner: object | null): Clock | null {
  return (owner as { readonly [CLOCK]?: Clock } | null)?.[CLOCK] ?? null;
}
