/** The longest retention among the registered nodes applies, so that what is kept does not depend on who leads. */
import type { NodeId } from '../../raft/index.ts';
import { isCordoned, machineOf, reportingNodes } from '../cluster/metadata/index.ts';
import type { MetadataImage, NodeValues, ReportingNode } from '../cluster/metadata/index.ts';
import type { Setting } from './setting.ts';
import { SETTINGS } from './settings.ts';
import type { SettingKey } from './settings.ts';

export const RETENTION_KEYS = (Object.entries(SETTINGS) as [SettingKey, Setting][]).flatMap(([key, { compared }]) =>
  compared === 'retention' ? key : [],
);

const UNLIMITED = -1;

type Brokers = Pick<MetadataImage, 'brokers'>;

export interface Retention {
  readonly value: number;
  /** The nodes that have this value. */
  readonly holders: readonly NodeId[];
  readonly hasShorter: boolean;
}

function longer(a: number, b: number): number {
  return a === UNLIMITED || b === UNLIMITED ? UNLIMITED : Math.max(a, b);
}

export function retentionAmong(nodes: readonly ReportingNode[], key: SettingKey): Retention {
  const unset = Number(SETTINGS[key].default);
  const counted = nodes
    .filter(({ settings }) => settings.retention[key] !== undefined || !settings.follows.includes(key))
    .map(({ node, settings }) => ({ node, value: Number(settings.retention[key] ?? unset) }));
  const value = counted.length === 0 ? unset : counted.map((each) => each.value).reduce(longer);
  const holders = counted.filter((each) => each.value === value).map(({ node }) => node);
  return { value, holders, hasShorter: holders.length < counted.length };
}

/** Every partition asks when the brokers change. */
const cache = new WeakMap<MetadataImage['brokers'], Map<SettingKey, (own: number) => number>>();

/** @param own this node's value, which counts until every node has reported its own */
export function retentionInForce(image: Brokers, key: SettingKey, own: number): number {
  const rules = cache.get(image.brokers) ?? new Map<SettingKey, (own: number) => number>();
  const rule = rules.get(key) ?? ruleOf(image, key);
  cache.set(image.brokers, rules.set(key, rule));
  return rule(own);
}

function ruleOf(image: Brokers, key: SettingKey): (own: number) => number {
  const nodes = reportingNodes(image);
  if (nodes.length === 0) return (own) => own;
  const { value } = retentionAmong(nodes, key);
  return nodes.length < image.brokers.size ? (own) => longer(own, value) : () => value;
}

/** A node's values as DescribeConfigs and backups show them. */
export function withRetentionInForce(image: Brokers, values: NodeValues): NodeValues {
  const changed = RETENTION_KEYS.flatMap((key) => {
    const own = values.get(key)?.value ?? null;
    const value = own === null ? null : String(retentionInForce(image, key, Number(own)));
    return value === own ? [] : [[key, { value, source: 'node' }] as const];
  });
  return changed.length === 0 ? values : new Map([...values, ...changed]);
}

/** The shorter value that applies once the node's machine and the drained nodes have left. Null if none does. */
export function retentionWithout(image: MetadataImage, key: SettingKey, node: NodeId): number | null {
  if (image.clusterConfigs.has(key)) return null;
  const nodes = reportingNodes(image);
  const { value, holders } = retentionAmong(nodes, key);
  if (!holders.includes(node)) return null;
  const machine = machineOf(image, node);
  const staying = nodes.filter((each) => machineOf(image, each.node) !== machine && !isCordoned(image, each.node));
  const after = retentionAmong(staying, key).value;
  return staying.length > 0 && longer(after, value) !== after ? after : null;
}
