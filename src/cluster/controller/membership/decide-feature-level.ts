/**
 * Raises the cluster feature level once every voter and registered broker is connected and supports it.
 *
 * A disconnected node blocks the upgrade, because it may have been downgraded since it was last seen. Above the floor, so does
 * a node that lacks a setting which a cluster needs.
 */
import { describeLevels, FLOOR_LEVEL, supportsLevel } from '../../../platform/feature-level/index.ts';
import { formatAddress } from '../../../platform/ports/index.ts';
import {
  CHOOSE_PEER_TLS,
  countMachines,
  exposedClientPort,
  isClientPortSetting,
  machineOf,
  missingJoin,
  openPeerPort,
} from '../../metadata/index.ts';
import type { MetadataImage } from '../../metadata/index.ts';
import type { Decision, DecisionContext, MemberVersion } from '../commands/decision.ts';
import type { AdminEntry } from '../commands/entry.ts';
import { done, refusal } from '../commands/refusal.ts';
import type { ItemResult } from '../commands/refusal.ts';
import * as is from '../commands/shapes.ts';

const JOIN_ADDRESSES_SHOWN = 4;

export interface RaiseFeatureLevel {
  readonly kind: 'raise-feature-level';
  readonly level: number;
  readonly validateOnly: boolean;
}

export const RAISE_FEATURE_LEVEL: AdminEntry<RaiseFeatureLevel, ItemResult> = {
  sender: 'admin',
  fields: () => ({ level: is.whole, validateOnly: is.flag }),
  decide: decideRaiseFeatureLevel,
};

export function decideRaiseFeatureLevel(
  image: MetadataImage,
  { level, validateOnly }: RaiseFeatureLevel,
  context: DecisionContext,
): Decision<ItemResult> {
  if (level === image.featureLevel) return { records: [], answer: done(null) };
  if (level < image.featureLevel)
    return refuse(`the feature level is ${image.featureLevel} and cannot be lowered to ${level}`);
  const members = context.versions.members(image);
  const blockers = members.flatMap((member) => blocker(member, level) ?? []);
  if (level > FLOOR_LEVEL) blockers.push(...settingBlockers(image, members));
  if (blockers.length > 0) return refuse(blockers.join('; '));
  if (validateOnly) return { records: [], answer: done(null) };
  return { records: [{ kind: 'feature-level-set', level }], answer: done(null) };
}

/** The missing settings that keep the level at the floor, each with its fix. A single machine needs only those of client ports. */
export function settingBlockers(image: MetadataImage, members: readonly MemberVersion[]): readonly string[] {
  const lacking = (key: string): readonly number[] => [
    ...new Set(
      members.flatMap(({ node, missingSettings }) =>
        missingSettings?.includes(key) === true ? machineOf(image, node) : [],
      ),
    ),
  ];
  const named = (nodes: readonly number[]): string => `${nodes.length === 1 ? 'node' : 'nodes'} ${nodes.join(', ')}`;
  const exposed = [...new Set(members.flatMap(({ missingSettings = [] }) => missingSettings))]
    .filter(isClientPortSetting)
    .map((key) => exposedClientPort(key, named(lacking(key))));
  if (countMachines(image) < 2) return exposed;
  const peersOf = (founder: number): readonly string[] =>
    [...image.brokers.values()]
      .filter(({ node }) => node !== founder && machineOf(image, node) === node)
      .slice(0, JOIN_ADDRESSES_SHOWN)
      .map(({ peer }) => formatAddress(peer));
  const open = lacking('peer.tls');
  return [
    ...(open.length === 0 ? [] : [`${openPeerPort(named(open))}: ${CHOOSE_PEER_TLS}, and restart one node at a time`]),
    ...lacking('join').map((founder) => missingJoin(founder, peersOf(founder))),
    ...exposed,
  ];
}

function blocker({ node, software }: MemberVersion, level: number): string | null {
  if (software === null) return `node ${node} is not connected to the controller`;
  return supportsLevel(software, level) ? null : `node ${node} supports only ${describeLevels(software)}`;
}

function refuse(message: string): Decision<ItemResult> {
  return { records: [], answer: { kind: 'refused', refusal: refusal('invalid-feature-level', message) } };
}
