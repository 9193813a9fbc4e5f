/** The check of `flotilla doctor` that compares a node's timeouts with its longest round trip. */
import type { NodeConfig } from '../../../config/index.ts';

type Timing = NodeConfig['timing'];

/**
 * Each setting, with the round trips that it must cover and those that are advised. The advice keeps the proportions of the
 * defaults, and leaves room for the queue of a full link.
 */
const TIMEOUTS = [
  ['peer.heartbeat.ms', 'heartbeat', 0, 4 / 3],
  ['election.timeout.min.ms', 'electionTimeoutMin', 3, 4],
  ['election.timeout.max.ms', 'electionTimeoutMax', 0, 8],
  ['broker.session.timeout.ms', 'brokerSession', 6, 40 / 3],
  ['replica.lag.time.max.ms', 'lagMax', 6, 40 / 3],
] as const;
/** The advice is for the next multiple of this. */
const STEP_MS = 75;

/** The lines to set, or none if the timeouts suit this round trip. */
export function timeoutAdvice(timing: Timing, roundTripMs: number): readonly string[] {
  if (TIMEOUTS.every(([, field, needed]) => timing[field] >= needed * roundTripMs)) return [];
  const advisedMs = Math.ceil(roundTripMs / STEP_MS) * STEP_MS;
  return TIMEOUTS.flatMap(([key, field, , advised]) => {
    const value = Math.round(advised * advisedMs);
    return timing[field] >= value ? [] : `${key}=${value}`;
  });
}
