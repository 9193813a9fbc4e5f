/** What the metadata knows of each node's own settings. See docs/internals/node-settings.md. */
import type { NodeId } from '../../../raft/index.ts';
import type { MetadataImage } from './image.ts';
import { ACCESS_LEVELS, GUARDS } from './node-settings-types.ts';
import type {
  Guard,
  LoweredLimits,
  NodeSettings,
  ReportedSettings,
  SettingValues as Values,
} from './node-settings-types.ts';

/** A read-only broker config that only a node with other settings has. It names them. */
export const OTHER_SETTINGS = 'flotilla.differing.settings';

export interface ReportingNode {
  readonly node: NodeId;
  readonly settings: NodeSettings;
}

type Brokers = Pick<MetadataImage, 'brokers'>;

/** By node id. */
export function reportingNodes({ brokers }: Brokers): readonly ReportingNode[] {
  return [...brokers.values()]
    .flatMap(({ node, settings }) => (settings === undefined ? [] : { node, settings }))
    .sort((a, b) => a.node - b.node);
}

/** The nodes whose settings a new node must match. */
export function agreeingNodes(image: Brokers): readonly ReportingNode[] {
  return reportingNodes(image).filter(({ settings }) => settings.differs.length === 0);
}

/** It gets only the replicas that no other node can take, and is the last choice to lead. */
export function hasOtherSettings({ brokers }: Brokers, node: NodeId): boolean {
  return (brokers.get(node)?.settings?.differs.length ?? 0) > 0;
}

/** The keys whose value in `own` none of `others` has. A cluster config overrides the nodes, so its key is left out. */
export function differingKeys(
  { clusterConfigs }: Pick<MetadataImage, 'clusterConfigs'>,
  own: Values,
  others: readonly Values[],
): readonly string[] {
  if (others.length === 0) return [];
  const keys = new Set([own, ...others].flatMap((values) => Object.keys(values)));
  return [...keys].filter((key) => !clusterConfigs.has(key) && others.every((each) => each[key] !== own[key])).sort();
}

/** The edit that gives a node the values of `model` for these keys. */
export function settingsEdit(keys: readonly string[], model: Values): string {
  const added = keys.flatMap((key) => (model[key] === undefined ? [] : `${key}=${model[key]}`));
  const removed = keys.filter((key) => model[key] === undefined);
  return [
    ...(added.length > 0 ? [`add ${added.join(' and ')}`] : []),
    ...(removed.length > 0 ? [`remove ${removed.join(' and ')}`] : []),
  ].join(', and ');
}

/** Null unless the node has joined with other settings. */
export function describeOtherSettings(
  image: Brokers,
  node: NodeId,
): { readonly message: string; readonly fix: string } | null {
  const keys = image.brokers.get(node)?.settings?.differs ?? [];
  if (keys.length === 0) return null;
  const edit = settingsEdit(keys, agreeingNodes(image)[0]?.settings.values ?? {});
  return {
    message: `node ${node} joined with other settings, so it gets only the replicas that no other node can take, and leads last`,
    fix: `in its settings, ${edit}, then restart it`,
  };
}

interface Entry {
  readonly key?: string | null;
  readonly value?: string | null;
}

interface ReportMessage {
  readonly values?: Entry[] | null;
  readonly retention?: Entry[] | null;
  readonly guards?: string[] | null;
  readonly anonymous?: Entry[] | null;
  readonly stateBytes?: number | null;
}

interface SettingsMessage extends ReportMessage {
  readonly follows?: string[] | null;
  readonly differs?: string[] | null;
  readonly loweredLimits?: Entry[] | null;
}

const writeValues = (values: Values): Entry[] => Object.entries(values).map(([key, value]) => ({ key, value }));
const readValues = (entries: readonly Entry[] | null | undefined): Values =>
  Object.fromEntries((entries ?? []).map(({ key, value }) => [key ?? '', value ?? '']));

export function writeReportedSettings(settings: ReportedSettings): ReportMessage {
  const { values, retention, guards, anonymous, stateBytes } = settings;
  return {
    values: writeValues(values),
    retention: writeValues(retention),
    guards: [...guards],
    anonymous: writeValues(anonymous),
    stateBytes: stateBytes ?? null,
  };
}

export function readReportedSettings({
  values,
  retention,
  guards,
  anonymous,
  stateBytes,
}: ReportMessage): ReportedSettings {
  return {
    ...(stateBytes ? { stateBytes } : {}),
    values: readValues(values),
    retention: readValues(retention),
    guards: (guards ?? []).filter((guard): guard is Guard => Object.hasOwn(GUARDS, guard)),
    anonymous: Object.fromEntries(
      (anonymous ?? []).map(({ key, value }) => [key ?? '', ACCESS_LEVELS.find((level) => level === value) ?? 'full']),
    ),
  };
}

export function writeLoweredLimits(limits: LoweredLimits = {}): Entry[] {
  return Object.entries(limits).map(([key, bytes]) => ({ key, value: String(bytes) }));
}

export function readLoweredLimits(entries: readonly Entry[] | null | undefined): Pick<NodeSettings, 'loweredLimits'> {
  const limits = (entries ?? []).map(({ key, value }) => [key ?? '', Number(value)] as const);
  return limits.length === 0 ? {} : { loweredLimits: Object.fromEntries(limits) };
}

export function writeNodeSettings(settings: NodeSettings): SettingsMessage {
  return {
    ...writeReportedSettings(settings),
    follows: [...settings.follows],
    differs: [...settings.differs],
    loweredLimits: writeLoweredLimits(settings.loweredLimits),
  };
}

export function readNodeSettings(message: SettingsMessage): NodeSettings {
  return {
    ...readReportedSettings(message),
    follows: message.follows ?? [],
    differs: message.differs ?? [],
    ...readLoweredLimits(message.loweredLimits),
  };
}
