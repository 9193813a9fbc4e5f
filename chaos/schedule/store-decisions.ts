/**
 * What is done to the store of tiered storage.
 *
 *   store         its condition for all machines              store-link    its condition for one node
 *   store-calls   every n-th request meets a fault            store-spoil   recent uploads are forgotten or damaged
 *   store-index   one copy of a recorded index is damaged
 *
 * Keys contain digests, which change with the code, so no decision names one.
 */
import { indexKeys, parseKey } from '../../src/tier/format/index.ts';
import { isIntact } from '../checkers/store-copies.ts';
import { SimCluster } from '../cluster/index.ts';
import type { SimStore, StoreCondition, StoreFault } from '../sim/index.ts';
import type { Act, OnNode } from './act.ts';

export interface InCondition {
  readonly condition: StoreCondition;
}

export interface CallFault {
  readonly fault: StoreFault['kind'] | 'none';
  readonly every: number;
  /** For `apply-late` and `delay`. */
  readonly afterMs: number;
}

export type ObjectDamage = 'forget' | 'flip' | 'truncate' | 'extend';

export interface Spoil {
  readonly topic: string;
  readonly how: ObjectDamage;
  /** Of the objects that were first written within so many milliseconds, every n-th. */
  readonly milliseconds: number;
  readonly every: number;
}

export interface IndexDamage {
  readonly topic: string;
  readonly how: ObjectDamage;
  /** Counts the topic's ranges, and wraps around. */
  readonly nth: number;
  readonly copy: 0 | 1;
  /** The other copy must be intact, and at least this old. */
  readonly milliseconds: number;
}

function onStore<Arguments>(
  act: (store: SimStore, what: Arguments, cluster: SimCluster) => string | void,
): Act<Arguments> {
  return (cluster, what) => {
    if (!(cluster instanceof SimCluster) || cluster.config(1).store === undefined) return 'the cluster has no store';
    return act(cluster.store(), what, cluster) ?? null;
  };
}

function faultsOf({ fault: kind, every, afterMs }: CallFault): SimStore['fault'] {
  if (kind === 'none') return null;
  let requests = 0;
  const listed = new Set<string>();
  // Listings are minutes or hours apart in real time, so only the first one lacks a key.
  const keys = (key: string): boolean => !listed.has(key) && listed.add(key).size % every === 0;
  const fault = kind === 'omit' ? { kind, keys } : { kind, afterMs };
  return () => (kind === 'omit' || requests++ % every === 0 ? fault : null);
}

function damage(store: SimStore, key: string, how: ObjectDamage): void {
  if (how === 'forget') store.objects.delete(key);
  else store.corrupt(key, how);
}

function spoil(store: SimStore, { topic, how, milliseconds, every }: Spoil, cluster: SimCluster): string | void {
  const tierId = cluster.image()?.topicsByName.get(topic)?.tier?.id;
  const since = store.wallNow() - milliseconds;
  const recent = [...store.objects].filter(
    ([key, { modifiedMs, previous }]) =>
      modifiedMs >= since && previous === undefined && parseKey(key)?.tierId === (tierId ?? ''),
  );
  if (recent.length === 0) return `${topic} has no recent upload`;
  for (const [at, [key]] of recent.entries()) if (at % every === 0) damage(store, key, how);
}

function damageIndex(store: SimStore, what: IndexDamage, cluster: SimCluster): string | void {
  const image = cluster.image();
  const tierId = image?.topicsByName.get(what.topic)?.tier?.id;
  const copies = [...(image?.tiers.partitions.values() ?? [])]
    .filter((tier) => tier.tierId === tierId)
    .flatMap((tier) => tier.ranges.map(({ end, indexDigest: digest }) => indexKeys(tier, { end, digest })));
  const keys = copies[what.nth % copies.length];
  const isOld = (key: string): boolean =>
    (store.objects.get(key)?.modifiedMs ?? Infinity) < store.wallNow() - what.milliseconds;
  if (keys?.every((key) => isOld(key) && isIntact(store, key)) !== true)
    return `${what.topic} has no such range with two good copies of its index`;
  damage(store, keys[what.copy], what.how);
}

export const STORE_DECISIONS = {
  store: onStore<InCondition>((store, { condition }) => {
    store.condition = condition;
  }),
  'store-link': onStore<InCondition & OnNode>((store, { node, condition }, cluster) => {
    if (!cluster.numbers().includes(node)) return `there is no node ${node}`;
    if (condition === 'up') store.conditions.delete(cluster.host(node));
    else store.conditions.set(cluster.host(node), condition);
    return undefined;
  }),
  'store-calls': onStore<CallFault>((store, what) => {
    store.fault = faultsOf(what);
  }),
  'store-spoil': onStore(spoil),
  'store-index': onStore(damageIndex),
} as const satisfies Readonly<Record<string, Act<never>>>;
