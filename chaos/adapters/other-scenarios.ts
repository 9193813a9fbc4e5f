/** The scenarios of STOMP, OpenWire, beanstalkd, RocketMQ, the HTTP API and the native client, by name. */
import { beanstalkTubes } from './beanstalk/scenarios.ts';
import { consumeOnce } from './consumers/exactly-once.ts';
import { consumeKeys } from './consumers/keys.ts';
import { consumePoison } from './consumers/poison.ts';
import { httpQueue } from './http/scenarios.ts';
import { lookups } from './lookups/scenario.ts';
import { revocation } from './mixed/revocation.ts';
import { crossing, edges, fullQueue, halfMessages } from './mixed/scenarios.ts';
import { nativeSubscriptions } from './native/subscriptions.ts';
import { nativeWorkers } from './native/workers.ts';
import { jmsAttempts } from './openwire/attempts.ts';
import { rocketGroups, rocketLeases, rocketPull } from './rocketmq/scenarios.ts';
import type { Scenario } from './scenario.ts';
import { stompGroups, stompQueue, stompTopics } from './stomp/scenarios.ts';

export const OTHER_SCENARIOS: Readonly<Record<string, Scenario>> = {
  'stomp-queue': stompQueue,
  'stomp-groups': stompGroups,
  'stomp-topics': stompTopics,
  'jms-attempts': jmsAttempts,
  beanstalk: beanstalkTubes,
  'rocketmq-pull': rocketPull,
  'rocketmq-leases': rocketLeases,
  'rocketmq-groups': rocketGroups,
  http: httpQueue,
  workers: nativeWorkers,
  subscriptions: nativeSubscriptions,
  'half-messages': halfMessages,
  crossing,
  'full-queue': fullQueue,
  edges,
  revocation,
  lookups,
  'consume-keys': consumeKeys,
  'consume-once': consumeOnce,
  'consume-poison': consumePoison,
};
