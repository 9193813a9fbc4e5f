/**
 * A full queue refuses a batch whole. It tells the producer where to split the batch, so that the limit applies per message.
 * Produce responses have no field for this, so it travels at the end of the error message.
 */

/** The first `count` messages of a refused batch all fit, or none of them does. */
export interface BatchFit {
  readonly count: number;
  readonly fits: boolean;
}

export function describeBatchFit({ count, fits }: BatchFit): string {
  return `; ${fits ? 'room' : 'no room'} for the first ${count} of the batch`;
}

/** Returns the error message without the description, and the fit that it describes. */
export function readBatchFit(message: string): { readonly reason: string; readonly fit: BatchFit | null } {
  const match = /; (no )?room for the first ([1-9]\d*) of the batch$/.exec(message);
  if (match === null) return { reason: message, fit: null };
  return { reason: message.slice(0, match.index), fit: { count: Number(match[2]), fits: match[1] === undefined } };
}
