/** The AMQP scenarios, by name. */
import type { Scenario } from '../scenario.ts';

export const AMQP_SCENARIOS: Readonly<Record<string, Scenario>> = {};
