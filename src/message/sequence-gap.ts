/** A leader names the sequence number that it expects. Produce responses have no field for it, so it travels in the error message. */

const SEQUENCES = 2 ** 31;

export function describeSequenceGap(sent: number, expected: number): string {
  return `sequence ${sent} where ${expected} was expected`;
}

/** The leader lacks a batch before the refused one. It then has neither the refused batch nor a later one. */
export function lacksEarlierBatch(message: string): boolean {
  const match = /sequence (\d+) where (\d+) was expected/.exec(message);
  return match !== null && (Number(match[1]) - Number(match[2]) + SEQUENCES) % SEQUENCES < SEQUENCES / 2;
}
