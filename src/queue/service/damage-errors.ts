/** Tells a caller that a hole in the log is why its call cannot go on. */
import type { Partition } from '../../partition/index.ts';
import type { QueueEngine } from '../engine/index.ts';
import { queueError } from './result.ts';
import type { QueueError } from './result.ts';

/** Null unless this node leads the partition, and repairs have failed. */
export function damageAdvice(engine: QueueEngine, partition: Partition): string | null {
  const [hole] = engine.lastingDamage(partition).holes;
  if (hole === undefined || partition.leading === null) return null;
  const { topic, index } = partition.id;
  const damage = `offsets ${hole.base} to ${hole.end - 1} of ${topic}-${index} are damaged and cannot be repaired`;
  return `${damage}: start all replicas, then run \`flotilla partition recover ${topic} ${index}\``;
}

/** For a call that has failed with `error`. With the code `conflict`, it is not repeated until its timeout. */
export function blameDamage(
  engine: QueueEngine,
  partition: Partition,
  error: QueueError,
  code: 'unavailable' | 'conflict',
): QueueError {
  const advice = error.code === 'unavailable' ? damageAdvice(engine, partition) : null;
  return advice === null ? error : queueError(code, advice);
}
