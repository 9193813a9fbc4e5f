/**
 * Faults of the store, for seeds with tiering. Their budget: an upload is lost or damaged only before a node may have checked
 * it, and an older index loses only one of its copies. Anything else may be the last copy, so it is only misread for a while.
 */
import type { Partition } from '../../src/cluster/metadata/index.ts';
import { unsyncedMs } from '../checkers/index.ts';
import type { CallFault, ObjectDamage } from '../schedule/store-decisions.ts';
import type { StoreCondition } from '../sim/index.ts';
import { duration, leaderOfSomething, pick } from './harm.ts';
import type { FaultContext } from './harm.ts';
import { once } from './recipe-steps.ts';

type Fault = (context: FaultContext) => void;

const DAMAGES: readonly ObjectDamage[] = ['flip', 'truncate', 'extend'];
const PATIENCE_MS = 6000;

/** A fragile topic's leader may be the only replica that could upload a lost object again. */
function tieredTopic({ cluster, random, budget }: FaultContext): string | null {
  const topics = [...(cluster.image()?.topicsById.values() ?? [])];
  return pick(
    random,
    topics.flatMap(({ name, tier }) => (tier === undefined || budget.isFragile(name) ? [] : name)),
  );
}

function forAll(...conditions: readonly StoreCondition[]): Fault {
  return ({ act, random, later }) => {
    if (!act({ kind: 'store', condition: pick(random, conditions) ?? 'down' })) return;
    later(duration(random, 100, 4000), () => act({ kind: 'store', condition: 'up' }));
  };
}

function forOne(context: FaultContext, conditions: readonly StoreCondition[]): void {
  const { act, random, later, cluster } = context;
  const node = random.below(3) === 0 ? cluster.controller() : leaderOfSomething(context);
  if (node === null || !act({ kind: 'store-link', node, condition: pick(random, conditions) ?? 'down' })) return;
  later(duration(random, 300, 5000), () => act({ kind: 'store-link', node, condition: 'up' }));
}

/** Only a directory can turn into an empty one under a running node. */
function wrongStore(context: FaultContext): void {
  const isDirectory = context.cluster.config(1).store?.location.startsWith('/') === true;
  forOne(context, [isDirectory ? 'unmounted' : 'absent']);
}

function calls(...faults: readonly CallFault['fault'][]): Fault {
  return ({ act, random, later }) => {
    const [fault, every] = [pick(random, faults) ?? 'fail', pick(random, [1, 2, 3, 7]) ?? 1];
    if (!act({ kind: 'store-calls', fault, every, afterMs: Math.round(duration(random, 20, 3000)) })) return;
    later(duration(random, 100, 3000), () => act({ kind: 'store-calls', fault: 'none', every: 1, afterMs: 0 }));
  };
}

function spoil(context: FaultContext, how: ObjectDamage): void {
  const topic = tieredTopic(context);
  const every = 1 + context.random.below(3);
  if (topic !== null)
    context.act({ kind: 'store-spoil', topic, how, milliseconds: unsyncedMs(context.cluster), every });
}

function damageIndex(context: FaultContext): void {
  const { act, random } = context;
  const topic = tieredTopic(context);
  const [how, copy] = [pick(random, [...DAMAGES, 'forget'] as const) ?? 'flip', random.below(2) === 0 ? 0 : 1] as const;
  if (topic !== null)
    act({ kind: 'store-index', topic, how, nth: random.below(100), copy, milliseconds: unsyncedMs(context.cluster) });
}

/** A follower is away until the tier has passed its log end. The leader then dies, and the follower is elected uncleanly. */
function staleSuccessor(context: FaultContext): void {
  const { cluster, random, act, restart } = context;
  const image = cluster.image();
  const unclean = [...(image?.topicsById.values() ?? [])].filter(
    ({ tier, configs }) => tier !== undefined && configs.get('unclean.leader.election.enable') === 'true',
  );
  const isPair = ({ replicas, isr }: Partition): boolean => replicas.length === 2 && isr.length === 2;
  const partition = pick(random, unclean.flatMap(({ partitions }) => partitions).filter(isPair));
  const leader = partition?.leader ?? null;
  const follower = partition?.replicas.find((node) => node !== leader);
  if (partition === null || leader === null || follower === undefined) return;
  const hosted = (node: number) => cluster.node(node)?.node.hosting.partition(partition.topicId, partition.index);
  const end = hosted(follower)?.logEnd;
  if (end === undefined || !act({ kind: 'kill', node: follower })) return;
  restart(follower, PATIENCE_MS);
  const isPassed = (): boolean => (hosted(leader)?.tier?.tieredEnd ?? 0) > end;
  once(context, isPassed, PATIENCE_MS, () => {
    if (act({ kind: 'kill', node: leader })) restart(leader, duration(random, 3000, 8000));
    restart(follower, 0);
  });
}

export const STORE_FAULTS = {
  'store-outage': forAll('down', 'down', 'denied', 'read-only'),
  'store-hang': forAll('hung'),
  'store-cut-off': (context) => forOne(context, ['down', 'hung', 'denied']),
  'wrong-store': wrongStore,
  'store-errors': calls('fail', 'hang', 'garble'),
  'store-lost-responses': calls('lose-response'),
  'store-late-calls': calls('apply-late', 'delay'),
  'store-omits-keys': calls('omit'),
  'store-forgets': (context) => spoil(context, 'forget'),
  'store-corrupts': (context) => spoil(context, pick(context.random, DAMAGES) ?? 'flip'),
  'store-damaged-index': damageIndex,
  'stale-successor': staleSuccessor,
} as const satisfies Readonly<Record<string, Fault>>;
