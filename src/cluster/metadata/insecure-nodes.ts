/** Whether a node is more open than the others. See docs/internals/node-settings.md. */
import type { NodeId } from '../../../raft/index.ts';
import type { MetadataImage } from './image.ts';
import { ACCESS_LEVELS, GUARDS } from './node-settings-types.ts';
import type { AccessLevel, Guard, ReportedSettings } from './node-settings-types.ts';
import { agreeingNodes, differingKeys, reportingNodes, settingsEdit } from './node-settings.ts';

export interface Opening {
  /** A predicate whose subject is the node. */
  readonly fault: string;
  /** The remedy where the others rely on an address, which is not among the reported values. */
  readonly binding: string | null;
}

function guardsOfAll(nodes: readonly ReportedSettings[]): readonly Guard[] {
  return nodes[0]?.guards.filter((guard) => nodes.every(({ guards }) => guards.includes(guard))) ?? [];
}

/** The guards that every registered node has. */
export function sharedGuards(image: Pick<MetadataImage, 'brokers'>): readonly Guard[] {
  return guardsOfAll(reportingNodes(image).map(({ settings }) => settings));
}

/**
 * The most that another node may grant on this port. A node without logins insists only on the credentials that it requires itself.
 * One with logins also insists on its loopback addresses, and on ACLs for a port that it does not serve.
 */
function accessLimit({ guards, anonymous }: ReportedSettings, port: string): AccessLevel {
  const level = anonymous[port] ?? 'acls';
  return level === 'none' || guards.includes('logins') ? level : 'full';
}

/** The first protection that all of `others` have and `own` lacks. */
export function findOpening(own: ReportedSettings, others: readonly ReportedSettings[]): Opening | null {
  if (others.length === 0) return null;
  const guard = guardsOfAll(others).find((each) => !own.guards.includes(each));
  if (guard !== undefined) {
    const isExposed = guard === 'logins' && others.some(({ anonymous }) => anonymous['kafka'] === 'local');
    return { fault: GUARDS[guard], binding: isExposed ? 'bind the listeners without a login to 127.0.0.1' : null };
  }
  for (const [port, level] of Object.entries(own.anonymous)) {
    const limits = others.map((other) => accessLimit(other, port));
    if (limits.some((limit) => ACCESS_LEVELS.indexOf(limit) >= ACCESS_LEVELS.indexOf(level))) continue;
    return {
      fault: `admits clients without credentials on the ${port} port`,
      binding: limits.includes('local') ? `bind the ${port} port to 127.0.0.1` : null,
    };
  }
  return null;
}

/** `edit` gives the node the others' values, and may be empty. */
export function openingFix({ binding }: Opening, edit: string): string {
  return `in its settings, ${[edit, binding ?? ''].filter((step) => step !== '').join(', and ')}`;
}

/** Why a node with this data directory must not join. A member may restart with any settings. */
export function whyInsecure(
  image: Pick<MetadataImage, 'brokers' | 'clusterConfigs'>,
  { node, directory }: { readonly node: NodeId; readonly directory: string },
  own: ReportedSettings,
): string | null {
  if (image.brokers.get(node)?.directory === directory) return null;
  const members = reportingNodes(image).map(({ settings }) => settings);
  const opening = findOpening(own, members);
  if (opening === null) return null;
  const model = agreeingNodes(image)[0]?.settings.values ?? {};
  const edit = settingsEdit(differingKeys(image, own.values, [model]), model);
  return `node ${node} would open a secured cluster, because it ${opening.fault}; ${openingFix(opening, edit)}`;
}
