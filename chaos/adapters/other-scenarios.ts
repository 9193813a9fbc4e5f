/** The scenarios of STOMP, beanstalkd, RocketMQ and the HTTP API, by name. */
import type { Scenario } from './scenario.ts';

export const OTHER_SCENARIOS: Readonly<Record<string, Scenario>> = {};
