/**
 * The names and constants of the most frequent stream items. From feature level 6, an envelope refers to them by index.
 * The list is part of that level's wire format: a different one needs a new level.
 */
export const KNOWN_STRINGS: readonly string[] = [
  'from session sequence caller leader kind stream method target body result open data end ok value topicId partition',
  'publish committed base credit count take taken unused available appendedAt isSuspect',
  'deliveries offset timestamp key headers token attempts priority lockMs acksMayWait',
  'settle group runs settlement receipts ack mayLinger isUnawaited report',
].flatMap((line) => line.split(' '));
