/** The AMQP scenarios, by name. */
import type { Scenario } from '../scenario.ts';
import { exclusive, inUse, recreate, rejectAndLeave, replies } from './deletions.ts';
import { hashed, refusedDeadLetters } from './exchanges.ts';
import { deletedDelays, fanOut } from './fan-outs.ts';
import { lengthLimit, policies, priorities, retryLoop, zeroTtl } from './limits.ts';
import { bindings, deadLetterTargets, delayed } from './routing.ts';
import { stalls } from './stalls.ts';
import { streams } from './streams.ts';
import { longJobs, poison, requeue, shared, work } from './work-queues.ts';

export const AMQP_SCENARIOS: Readonly<Record<string, Scenario>> = {
  'amqp-work': work,
  'amqp-shared': shared,
  'amqp-requeue': requeue,
  'amqp-poison': poison,
  'amqp-long-jobs': longJobs,
  'amqp-recreate': recreate,
  'amqp-reject-and-leave': rejectAndLeave,
  'amqp-in-use': inUse,
  'amqp-exclusive': exclusive,
  'amqp-replies': replies,
  'amqp-bindings': bindings,
  'amqp-delayed': delayed,
  'amqp-deleted-delays': deletedDelays,
  'amqp-fan-out': fanOut,
  'amqp-hashed': hashed,
  'amqp-refused': refusedDeadLetters,
  'amqp-targets': deadLetterTargets,
  'amqp-length-limit': lengthLimit,
  'amqp-policies': policies,
  'amqp-retry-loop': retryLoop,
  'amqp-zero-ttl': zeroTtl,
  'amqp-priorities': priorities,
  'amqp-streams': streams,
  'amqp-stalls': stalls,
};
