/** The fault schedule of `chaos exec`: a function of the seed, the node count and the fault kinds. One fault at a time. */
import { seededRandom } from '../../../raft/index.ts';
import type { Random } from '../../../raft/index.ts';
import type { DrawnDecision } from '../../report/index.ts';
import { duration, pick } from '../fault-context.ts';

export interface ScheduledFault {
  /** The quiet time before it. */
  readonly afterMs: number;
  readonly forMs: number;
  readonly action: string;
  readonly family: DrawnDecision['family'];
  readonly body: Readonly<Record<string, unknown>>;
  /** Null: it applies to all nodes. */
  readonly node: number | null;
}

/** Errors that a healthy Kafka cluster returns during a failover or a rebalance. */
const ERRORS = [
  ['Produce', 'NOT_LEADER_OR_FOLLOWER'],
  ['Produce', 'NOT_ENOUGH_REPLICAS'],
  ['Fetch', 'NOT_LEADER_OR_FOLLOWER'],
  ['OffsetCommit', 'NOT_COORDINATOR'],
  ['Heartbeat', 'REBALANCE_IN_PROGRESS'],
] as const;
const DROPPED = ['Produce', 'Produce', 'OffsetCommit', 'Fetch'];

/** `hasProtocols`: the cluster serves more than Kafka. */
type Draw = (random: Random, node: number, hasProtocols: boolean) => Pick<ScheduledFault, 'family' | 'body'>;

const onNode =
  (family: ScheduledFault['family']): Draw =>
  (_, node) => ({ family, body: { node } });

const onMessages: Draw = (random) => ({ family: 'request', body: { times: 1 + random.below(3) } });

const DRAWS = {
  kill: onNode('process'),
  stop: onNode('process'),
  pause: onNode('process'),
  'power-loss': onNode('disk'),
  'fill-disk': onNode('disk'),
  partition: (_, node) => ({ family: 'network', body: { nodes: [node] } }),
  isolate: onNode('network'),
  slow: (random, node) => ({ family: 'network', body: { node, ms: duration(random, 20, 300) } }),
  'fail-requests': (random, _, hasProtocols) => {
    const isPublish = hasProtocols && random.below(2) === 0;
    const [api, error] = isPublish ? ['publish', 'unavailable'] : (pick(random, ERRORS) ?? ERRORS[0]);
    return { family: 'request', body: { api, error, times: 1 + random.below(3) } };
  },
  'drop-responses': (random, _, hasProtocols) => ({
    family: 'request',
    body: { api: hasProtocols && random.below(2) === 0 ? 'ack' : pick(random, DROPPED), times: 1 + random.below(3) },
  }),
  'drop-confirms': onMessages,
  'deliver-twice': onMessages,
  'expire-locks': onMessages,
} as const satisfies Readonly<Record<string, Draw>>;

export type ExecFault = keyof typeof DRAWS;
export const EXEC_FAULTS = Object.keys(DRAWS) as readonly ExecFault[];
/** Injected by default only with `--protocols`, so that a seed without it keeps its schedule. */
export const QUEUE_FAULTS: readonly ExecFault[] = ['drop-confirms', 'deliver-twice', 'expire-locks'];

/** Endless. A kind that is listed twice is twice as likely. */
export function* faultSchedule(
  seed: string,
  nodes: number,
  kinds: readonly ExecFault[],
  hasProtocols = false,
): Generator<ScheduledFault> {
  const random = seededRandom(`exec ${seed}`);
  for (let action = pick(random, kinds); action !== null; action = pick(random, kinds)) {
    const node = 1 + random.below(nodes);
    const { family, body } = DRAWS[action](random, node, hasProtocols);
    const times = { afterMs: duration(random, 300, 1500), forMs: duration(random, 700, 4000) };
    yield { ...times, action, family, body, node: family === 'request' ? null : node };
  }
}
