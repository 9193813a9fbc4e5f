/**
 * What a consumer may be given while its connection is congested.
 *
 * If only other clients cause that, it gets one small message. Once it has read that, the server layer lets it go on (output.ts).
 */

export const SMALL_DELIVERY_BYTES = 64 << 10;

/** Who causes it. With `others`, messages must not expire or overflow instead of reaching this consumer. */
export type Congestion = 'none' | 'own' | 'others';

export function creditUnder(congestion: Congestion, credit: number, mayBeSmall: boolean): number {
  if (congestion === 'none') return credit;
  return congestion === 'others' && mayBeSmall ? Math.min(credit, 1) : 0;
}
