/** Warnings about settings that differ between nodes, for the status, `flotilla doctor` and the nodes' logs. */
import type { NodeId } from '../../raft/index.ts';
import { nodesText } from '../cluster/health/index.ts';
import {
  agreeingNodes,
  clusterConfigDefinition,
  describeOtherSettings,
  differingKeys,
  findOpening,
  openingFix,
  reportingNodes,
  settingsEdit,
} from '../cluster/metadata/index.ts';
import type { MetadataImage, ReportingNode } from '../cluster/metadata/index.ts';
import { RETENTION_KEYS, retentionAmong, retentionWithout } from './retention.ts';
import type { Setting } from './setting.ts';
import { SETTINGS } from './settings.ts';
import type { SettingKey } from './settings.ts';

export interface SettingWarning {
  /** The nodes that it is about. */
  readonly nodes: readonly NodeId[];
  readonly message: string;
  readonly fix: string;
}

const DEFINITIONS: Readonly<Record<string, Setting>> = SETTINGS;

export function settingWarnings(image: MetadataImage): readonly SettingWarning[] {
  const nodes = reportingNodes(image);
  return [
    ...openings(image, nodes),
    ...nodes.flatMap(({ node }) => {
      const found = describeOtherSettings(image, node);
      return found === null ? [] : { nodes: [node], ...found };
    }),
    ...differences(image),
    ...RETENTION_KEYS.flatMap((key) => heldRetention(image, nodes, key) ?? []),
  ];
}

function openings(image: MetadataImage, nodes: readonly ReportingNode[]): readonly SettingWarning[] {
  return nodes.flatMap(({ node, settings }) => {
    for (const model of nodes) {
      const opening = findOpening(settings, [model.settings]);
      if (opening === null) continue;
      const { values } = model.settings;
      const keys = differingKeys(image, settings.values, [values]).filter(
        (key) => governsAccess(key) || key === 'protocols',
      );
      const message = `the cluster is open: node ${node} ${opening.fault}, unlike node ${model.node}`;
      return { nodes: [node], message, fix: `${openingFix(opening, settingsEdit(keys, values))}, then restart it` };
    }
    return [];
  });
}

function governsAccess(key: string): boolean {
  return DEFINITIONS[key]?.compared === 'access';
}

/** Compares each group of members with equal settings with the largest one. */
function differences(image: MetadataImage): readonly SettingWarning[] {
  const groups: { readonly nodes: NodeId[]; readonly values: ReportingNode['settings']['values'] }[] = [];
  for (const { node, settings } of agreeingNodes(image)) {
    const same = groups.find(({ values }) => differingKeys(image, settings.values, [values]).length === 0);
    if (same === undefined) groups.push({ nodes: [node], values: settings.values });
    else same.nodes.push(node);
  }
  const [model, ...others] = groups.sort((a, b) => b.nodes.length - a.nodes.length);
  if (model === undefined) return [];
  return others.map(({ nodes, values }) => {
    const keys = differingKeys(image, values, [model.values]);
    const effect = keys.some(governsAccess) ? ', so the cluster is open to whatever any of them allows' : '';
    const subject = `${nodesText(nodes)} ${nodes.length === 1 ? 'differs' : 'differ'}`;
    return {
      nodes,
      message: `${keys.join(', ')} must agree, but ${subject} from ${nodesText(model.nodes)}${effect}`,
      fix: `finish the rolling change, or on ${nodesText(nodes)} ${settingsEdit(keys, model.values)}`,
    };
  });
}

function retentionFix(key: SettingKey, value: number | string): string {
  const config =
    clusterConfigDefinition(key) === null ? '' : `, or run \`flotilla config set cluster ${key}=${value}\``;
  return `set ${key}=${value} on every node${config}`;
}

function heldRetention(image: MetadataImage, nodes: readonly ReportingNode[], key: SettingKey): SettingWarning | null {
  const { value, holders, hasShorter } = retentionAmong(nodes, key);
  const [first] = holders;
  if (first === undefined || image.clusterConfigs.has(key)) return null;
  const after = retentionWithout(image, key, first);
  if (!hasShorter && after === null) return null;
  const removal = after === null ? '' : `; removing ${nodesText(holders)} would shorten it to ${after}`;
  const message = hasShorter
    ? `${key} differs between the nodes, and is held at the longest, ${value}, by ${nodesText(holders)}`
    : `${key}=${value} is set only on ${nodesText(holders)}`;
  return { nodes: holders, message: message + removal, fix: retentionFix(key, hasShorter ? 'VALUE' : value) };
}

/** What an operator must know before removing the node's machine. */
export function removalWarnings(image: MetadataImage, node: NodeId): readonly string[] {
  return RETENTION_KEYS.flatMap((key) => {
    const after = retentionWithout(image, key, node);
    if (after === null) return [];
    const { value } = retentionAmong(reportingNodes(image), key);
    return `removing node ${node} shortens ${key} from ${value} to ${after}; to keep it, ${retentionFix(key, value)}`;
  });
}
