/** Counts the records in a request or a response, for a connection's counters. Only batch headers are read. */
import { BATCH_HEADER_SIZE } from '../../../../storage/batch/index.ts';
import { API_TABLE } from '../../../kafka-wire/index.ts';
import type {
  ApiSchema,
  FetchResponse,
  ProduceRequest,
  QueueReceiveResponse,
  ShareFetchResponse,
} from '../../../kafka-wire/index.ts';

const LENGTH_AT = 8;
const COUNT_AT = BATCH_HEADER_SIZE - 4;

function int32At(bytes: Uint8Array, at: number): number {
  return ((bytes[at] ?? 0) << 24) | ((bytes[at + 1] ?? 0) << 16) | ((bytes[at + 2] ?? 0) << 8) | (bytes[at + 3] ?? 0);
}

/** The batches need not be valid. */
function recordsIn(batches: Uint8Array): number {
  let count = 0;
  for (let at = 0; at + BATCH_HEADER_SIZE <= batches.length;) {
    count += Math.max(0, int32At(batches, at + COUNT_AT));
    at += Math.max(BATCH_HEADER_SIZE, LENGTH_AT + 4 + int32At(batches, at + LENGTH_AT));
  }
  return count;
}

export function publishedRecords(api: ApiSchema, request: unknown): number {
  if (api !== API_TABLE.produce.schema) return 0;
  let count = 0;
  for (const { partitionData } of (request as ProduceRequest).topicData)
    for (const { records } of partitionData) count += records === null ? 0 : recordsIn(records);
  return count;
}

export function deliveredRecords(api: ApiSchema, body: unknown): number {
  if (api === API_TABLE.queueReceive.schema) return (body as QueueReceiveResponse).messages.length;
  let count = 0;
  if (api === API_TABLE.fetch.schema) {
    for (const { partitions } of (body as FetchResponse).responses)
      for (const { records } of partitions)
        for (const batches of records instanceof Uint8Array ? [records] : (records ?? []))
          count += batches instanceof Uint8Array ? recordsIn(batches) : batches.records;
  } else if (api === API_TABLE.shareFetch.schema) {
    for (const { partitions } of (body as ShareFetchResponse).responses)
      for (const { acquiredRecords } of partitions)
        for (const { firstOffset, lastOffset } of acquiredRecords) count += lastOffset - firstOffset + 1;
  }
  return count;
}
