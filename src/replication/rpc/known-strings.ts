/**
 * The names and constants of the most frequent stream items. An envelope refers to them by index.
 * The list is part of the wire format: a different one needs a new feature level.
 */
export const KNOWN_STRINGS: readonly string[] = [
  'from session sequence caller leader kind stream method target body result open data end ok value topicId partition',
  'publish committed base credit count take taken unused available appendedAt isSuspect',
  'deliveries offset timestamp key headers token attempts priority lockMs acksMayWait',
  'settle group runs settlement receipts ack mayLinger isUnawaited report',
].flatMap((line) => line.split(' '));
