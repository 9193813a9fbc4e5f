/** What the parts of a group are charged, in bytes of heap. */
import { STATE_KINDS } from '../../cluster/memory/index.ts';

const { costs } = STATE_KINDS.groups;

export const GROUP_COST = costs.group;

export function textCost(text: string): number {
  return text.length * costs.character;
}

export function offsetCost(metadata: string): number {
  return costs.offset + textCost(metadata);
}

/** For each topic in which a group has offsets. */
export function topicCost(group: string, topic: string): number {
  return costs.topic + textCost(group) + textCost(topic);
}

/** A record of a group, a member or a share partition, with what is decoded from it. 0 bytes: there is none. */
export function recordCost(bytes: number): number {
  return bytes === 0 ? 0 : costs.record + bytes * costs.recordByte;
}
