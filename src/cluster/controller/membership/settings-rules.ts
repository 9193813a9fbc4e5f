/** What the controller concludes from the settings that a node reports. See docs/internals/node-settings.md. */
import type { NodeId } from '../../../../raft/index.ts';
import {
  agreeingNodes,
  applyRecords,
  differingKeys,
  hasOtherSettings,
  reportingNodes,
  whyInsecure,
} from '../../metadata/index.ts';
import type { Broker, MetadataImage, MetadataRecord, NodeSettings, ReportedSettings } from '../../metadata/index.ts';
import { refusal } from '../commands/refusal.ts';
import type { Refusal } from '../commands/refusal.ts';
import type { BrokerHeartbeat, RegisterBroker } from './broker-command.ts';

export function refuseInsecure(image: MetadataImage, command: RegisterBroker): Refusal | null {
  const reason = command.settings === undefined ? null : whyInsecure(image, command, command.settings);
  return reason === null ? null : refusal('insecure-node', reason);
}

/** The part of a registration record that holds the settings. */
export function registeredSettings(image: MetadataImage, command: RegisterBroker): Pick<Broker, 'settings'> {
  const { node, directory, settings: reported } = command;
  if (reported === undefined) return {};
  const before = image.brokers.get(node);
  // Founders register in any order, so the first of them must not decide for the others.
  const joins = before === undefined ? !image.assignedVoters.includes(node) : before.directory !== directory;
  const inherited = [...(before?.settings?.follows ?? []), ...(joins ? newlyFollowed(image, before) : [])];
  const follows = [...new Set(inherited)].filter((key) => reported.retention[key] === undefined);
  const differs = joins || hasOtherSettings(image, node) ? differencesFromMembers(image, reported) : [];
  const retention = { ...reported.retention, ...keptRetention(image, node, follows) };
  return { settings: { ...reported, retention, follows, differs } };
}

/** An emptied node keeps its earlier value while no other node has it, so that its new settings shorten nothing. */
function keptRetention(image: MetadataImage, node: NodeId, follows: readonly string[]): ReportedSettings['retention'] {
  const others = reportingNodes(image).filter((each) => each.node !== node);
  const earlier = Object.entries(image.brokers.get(node)?.settings?.retention ?? {});
  const isUnique = (key: string, value: string): boolean =>
    others.every(({ settings }) => settings.retention[key] !== value);
  return Object.fromEntries(earlier.filter(([key, value]) => follows.includes(key) && isUnique(key, value)));
}

/** An emptied node whose default counted before must not shorten the retention by following the others. */
function newlyFollowed(image: MetadataImage, before: Broker | undefined): readonly string[] {
  if (before !== undefined) return Object.keys(before.settings?.retention ?? {});
  return reportingNodes(image).flatMap(({ settings }) => Object.keys(settings.retention));
}

function differencesFromMembers(image: MetadataImage, { values }: ReportedSettings): readonly string[] {
  const members = agreeingNodes(image).map(({ settings }) => settings.values);
  return differingKeys(image, values, members);
}

function settingsSet({ node, incarnation }: Broker, settings: NodeSettings): MetadataRecord {
  return { kind: 'broker-settings-set', node, incarnation, settings };
}

/** A node whose registration lacks its settings, or whose limits on state have changed, sends them with a heartbeat. */
export function lateSettings(image: MetadataImage, heartbeat: BrokerHeartbeat): MetadataRecord[] {
  const { node, incarnation, settings, stateBytes, loweredLimits } = heartbeat;
  const broker = image.brokers.get(node);
  if (broker?.incarnation !== incarnation) return [];
  if (broker.settings === undefined)
    return settings === undefined ? [] : [settingsSet(broker, { ...settings, follows: [], differs: [] })];
  const { loweredLimits: recorded, ...kept } = broker.settings;
  const isKnown = stateBytes === kept.stateBytes && JSON.stringify(loweredLimits) === JSON.stringify(recorded);
  if (stateBytes === undefined || isKnown) return [];
  return [settingsSet(broker, { ...kept, stateBytes, ...(loweredLimits && { loweredLimits }) })];
}

function changesComparison(record: MetadataRecord): boolean {
  if (record.kind === 'config-set' || record.kind === 'config-removed') return record.scope.kind === 'cluster';
  return record.kind === 'broker-registered' || record.kind === 'broker-unregistered';
}

/** Compares the differing nodes again. One agrees once the members have its values, or have all left. */
export function withSettingsReview(
  image: MetadataImage,
  records: readonly MetadataRecord[],
): readonly MetadataRecord[] {
  if (!records.some(changesComparison)) return records;
  const joinsDiffering = records.some((each) => each.kind === 'broker-registered' && each.settings?.differs.length);
  if (!joinsDiffering && ![...image.brokers.keys()].some((node) => hasOtherSettings(image, node))) return records;
  const reviewed = [...records];
  for (let after = applyRecords(image, records, image.end, image.term); ;) {
    const change = nextReview(after);
    if (change === null) return reviewed;
    reviewed.push(change);
    after = applyRecords(after, [change], after.end, after.term);
  }
}

function nextReview(image: MetadataImage): MetadataRecord | null {
  for (const broker of image.brokers.values()) {
    const { settings } = broker;
    if (settings === undefined || settings.differs.length === 0) continue;
    const differs = differencesFromMembers(image, settings);
    if (differs.join() !== settings.differs.join()) return settingsSet(broker, { ...settings, differs });
  }
  return null;
}
