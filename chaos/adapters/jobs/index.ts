/** The scenarios of the job features of `flotilla/client`, by name. */
import type { Scenario } from '../scenario.ts';

export const JOB_SCENARIOS: Readonly<Record<string, Scenario>> = {};
