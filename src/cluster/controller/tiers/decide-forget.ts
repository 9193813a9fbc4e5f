/** Forgets a retired tier. A live or unknown tier stays as it is, so the command may be repeated. */
import type { AdminEntry } from '../commands/entry.ts';
import { done } from '../commands/refusal.ts';
import * as is from '../commands/shapes.ts';
import type { TierAnswer } from './decide-tier.ts';

/** The sender has deleted all objects of this tier. */
export interface ForgetTier {
  readonly kind: 'forget-tier';
  readonly tierId: string;
}

export const FORGET_TIER: AdminEntry<ForgetTier, TierAnswer> = {
  sender: 'admin',
  fields: () => ({ tierId: is.name }),
  decide({ tiers, end }, { tierId }) {
    if (!tiers.retired.has(tierId)) return { records: [], answer: done({ end }) };
    return { records: [{ kind: 'tier-forgotten', tierId }], answer: done({ end: end + 1 }) };
  },
};
