/** Errors after which stock clients send the request to the same node again. A node without a controller would give them for ever. */
import { errorCode } from '../../../kafka-wire/index.ts';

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
