/** Reads the arguments and flags of `basic.consume`. Existing programs may send any of them, so none is refused. */
import { DURATION_MAX_MS } from '../../message/index.ts';
import type { ConsumeOptions, LockOptions, QueueTraits } from '../../queue/routing/index.ts';
import type { Fields } from './codec/methods.ts';

export interface ConsumerOptions {
  readonly options: LockOptions & Pick<ConsumeOptions, 'priority' | 'singleActive' | 'stream'>;
  /** What happens instead, by option. */
  readonly ignored: ReadonlyMap<string, string>;
}

const PRIORITY_MAX = 2 ** 31 - 1;

export function lockOptions({ isQuorum, hasNoTimeout }: QueueTraits): LockOptions {
  if (isQuorum) return { requeueOnExpiry: true };
  return hasNoTimeout ? { lockMs: DURATION_MAX_MS } : {};
}

export function consumerOptions(method: Fields<'basic.consume'>, traits: QueueTraits): ConsumerOptions {
  let options: ConsumerOptions['options'] = { ...lockOptions(traits), singleActive: 'eager' };
  const ignored = new Map<string, string>();
  if (method.noLocal) ignored.set('no-local', 'the consumer also gets what its own connection publishes');
  for (const [name, { value }] of method.arguments) {
    const integer = typeof value === 'bigint' ? Number(value) : NaN;
    if (name === 'x-priority') {
      if (Math.abs(integer) <= PRIORITY_MAX) options = { ...options, priority: integer };
      else if (Number.isNaN(integer)) ignored.set(name, 'it is not an integer, so the priority is 0');
      else options = { ...options, priority: Math.sign(integer) * PRIORITY_MAX };
    } else if (name !== 'x-consumer-timeout') ignored.set(name, 'it is unknown and has no effect');
    else if (traits.isTemporary) ignored.set(name, 'deliveries of an exclusive queue never time out');
    else if (integer > 0) options = { ...options, lockMs: integer };
    else ignored.set(name, "it is not a positive integer, so the queue's timeout applies");
  }
  return { options, ignored };
}
