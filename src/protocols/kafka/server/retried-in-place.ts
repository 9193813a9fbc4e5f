/** Errors after which stock clients send the request to the same node again. A node without a controller would give them for ever. */
import { errorCode } from '../../../kafka-wire/index.ts';
import type { ApiSchema } from '../../../kafka-wire/index.ts';

const CODES: ReadonlySet<unknown> = new Set([
  errorCode('NOT_ENOUGH_REPLICAS'),
  errorCode('CONCURRENT_TRANSACTIONS'),
  errorCode('COORDINATOR_LOAD_IN_PROGRESS'),
  // The topic may have been created since.
  errorCode('UNKNOWN_TOPIC_OR_PARTITION'),
  // They refresh their metadata first, in which such a node names itself.
  errorCode('NOT_CONTROLLER'),
]);

/** Looks at every level of a response. */
export function isRetriedInPlace(body: unknown): boolean {
  if (Array.isArray(body)) return body.some(isRetriedInPlace);
  if (typeof body !== 'object' || body === null || ArrayBuffer.isView(body)) return false;
  return Object.entries(body).some(([key, value]) =>
    key === 'errorCode' || key === 'partitionErrorCode'
      ? CODES.has(value)
      : Array.isArray(value) && isRetriedInPlace(value),
  );
}

type Rows = readonly { readonly errorCode: number }[];

interface TopicResponses {
  readonly responses: readonly { readonly partitionResponses?: Rows; readonly partitions?: Rows }[];
}

/**
 * A Produce or Fetch response that refuses every partition as led by another node. The metadata of a deposed leader without a
 * controller would send the client back, and kafkajs forgets a node only if the connection closes during a request.
 */
export function isLedElsewhere({ name }: ApiSchema, body: unknown): boolean {
  if (name !== 'Produce' && name !== 'Fetch') return false;
  const rows = (body as TopicResponses).responses.flatMap(
    (topic) => topic.partitionResponses ?? topic.partitions ?? [],
  );
  return rows.length > 0 && rows.every((row) => row.errorCode === errorCode('NOT_LEADER_OR_FOLLOWER'));
}
