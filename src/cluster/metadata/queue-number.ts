/**
 * A small number that identifies a queue, for protocols whose message ids are single integers. It is part of the topic id, so it
 * needs no metadata record: the controller draws ids for a new queue until the number is unused.
 */
import { PersistentMap } from './persistent-map.ts';

export const QUEUE_NUMBERS = 2 ** 14;

export function queueNumber(topicId: string): number {
  return Buffer.from(topicId, 'base64url').readUInt16BE(14) % QUEUE_NUMBERS;
}

/**
 * Unused tubes are deleted, so their numbers are soon used again. The metadata keeps where the ids of each such number ended, and the
 * next queue counts from there: a late request for a deleted job never names a new one. The base follows this mark in the topic id,
 * which a restore keeps.
 */
const BASE_MARK = Buffer.from('ibase');
const MARK_AT = 5;
const BASE_AT = MARK_AT + BASE_MARK.length;
/** A number whose ids have reached it counts as taken. */
export const ID_BASE_MAX = 2 ** 32 - 1;

type IdBases = ReadonlyMap<string, number>;

/** The base that a new queue with this topic id needs. */
export function nextIdBase(bases: IdBases, topicId: string): number {
  return bases.get(String(queueNumber(topicId))) ?? 0;
}

export function raiseIdBase(bases: IdBases, number: number, base: number): IdBases {
  const raised = Math.min(Math.max(base, bases.get(String(number)) ?? 0), ID_BASE_MAX);
  return PersistentMap.from(bases).with(String(number), raised);
}

export function withIdBase(topicId: string, base: number): string {
  if (base === 0) return topicId;
  const bytes = Buffer.from(topicId, 'base64url').fill(BASE_MARK, MARK_AT, BASE_AT);
  bytes.writeUInt32BE(base, BASE_AT);
  return bytes.toString('base64url');
}

export function idBase(topicId: string): number {
  const bytes = Buffer.from(topicId, 'base64url');
  return BASE_MARK.equals(bytes.subarray(MARK_AT, BASE_AT)) ? bytes.readUInt32BE(BASE_AT) : 0;
}
