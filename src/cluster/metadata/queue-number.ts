/**
 * A small number that identifies a queue, for protocols whose message ids are single integers. It is part of the topic id, so it
 * needs no metadata record: the controller draws ids for a new queue until the number is unused.
 */
export const QUEUE_NUMBERS = 2 ** 14;

export function queueNumber(topicId: string): number {
  return Buffer.from(topicId, 'base64url').readUInt16BE(14) % QUEUE_NUMBERS;
}

/**
 * Transient queues come and go, so their numbers are soon used again. Each therefore counts its message ids from a random base, and a
 * late request for a deleted message is unlikely to name a new one. These bytes of the topic id say that the next two are the base.
 */
const BASE_MARK = Buffer.from('idbase');
const MARK_AT = 6;
const BASE_AT = MARK_AT + BASE_MARK.length;

export function withIdBase(topicId: string): string {
  return Buffer.from(topicId, 'base64url').fill(BASE_MARK, MARK_AT, BASE_AT).toString('base64url');
}

export function idBase(topicId: string): number {
  const bytes = Buffer.from(topicId, 'base64url');
  return BASE_MARK.equals(bytes.subarray(MARK_AT, BASE_AT)) ? bytes.readUInt16BE(BASE_AT) : 0;
}
