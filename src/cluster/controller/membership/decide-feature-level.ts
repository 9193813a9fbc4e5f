/**
 * Raises the cluster feature level once every voter and registered broker is connected and supports it.
 *
 * A disconnected node blocks the upgrade, because it may have been downgraded since it was last seen.
 */
import { describeLevels, supportsLevel } from '../../../platform/feature-level/index.ts';
import type { MetadataImage } from '../../metadata/index.ts';
import type { Decision, DecisionContext, MemberVersion } from '../commands/decision.ts';
import type { AdminEntry } from '../commands/entry.ts';
import { done, refusal } from '../commands/refusal.ts';
import type { ItemResult } from '../commands/refusal.ts';
import * as is from '../commands/shapes.ts';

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
  const blockers = context.versions.members(image).flatMap((member) => blocker(member, level) ?? []);
  if (blockers.length > 0) return refuse(blockers.join('; '));
  if (validateOnly) return { records: [], answer: done(null) };
  return { records: [{ kind: 'feature-level-set', level }], answer: done(null) };
}

function blocker({ node, software }: MemberVersion, level: number): string | null {
  if (software === null) return `node ${node} is not connected to the controller`;
  return supportsLevel(software, level) ? null : `node ${node} supports only ${describeLevels(software)}`;
}

function refuse(message: string): Decision<ItemResult> {
  return { records: [], answer: { kind: 'refused', refusal: refusal('invalid-feature-level', message) } };
}
