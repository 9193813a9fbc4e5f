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

const atLevel2 = (scenario: Scenario): Scenario => ({ ...scenario, worksAtLevel2: true });

export const AMQP_SCENARIOS: Readonly<Record<string, Scenario>> = {
  'amqp-work': atLevel2(work),
  'amqp-shared': atLevel2(shared),
  'amqp-requeue': atLevel2(requeue),
  'amqp-poison': poison,
  'amqp-long-jobs': longJobs,
  'amqp-recreate': recreate,
  'amqp-reject-and-leave': rejectAndLeave,
  'amqp-in-use': inUse,
  'amqp-exclusive': atLevel2(exclusive),
  'amqp-replies': atLevel2(replies),
  'amqp-bindings': atLevel2(bindings),
  'amqp-delayed': atLevel2(delayed),
  'amqp-deleted-delays': deletedDelays,
  'amqp-fan-out': atLevel2(fanOut),
  'amqp-hashed': hashed,
  'amqp-refused': refusedDeadLetters,
  'amqp-targets': deadLetterTargets,
  'amqp-length-limit': atLevel2(lengthLimit),
  'amqp-policies': atLevel2(policies),
  'amqp-retry-loop': atLevel2(retryLoop),
  'amqp-zero-ttl': zeroTtl,
  'amqp-priorities': priorities,
  'amqp-streams': streams,
  'amqp-stalls': stalls,
};
