/** From a command to a decision: the command's entry decides, and the rules that hold for all commands add their records. */
import type { MetadataImage } from '../../metadata/index.ts';
import { withQuorumIsrs } from '../elections/quorum-isr.ts';
import { withSettingsReview } from '../membership/settings-rules.ts';
import { withThrottleReset } from '../reassignment/decide-reassignment.ts';
import { withTierRecords } from '../tiers/tier-records.ts';
import type { AnswerOf, Command } from './command.ts';
import type { Decision, DecisionContext } from './decision.ts';
import { COMMANDS } from './table.ts';

/** Decides `command` against `image`. Pure but for the draws from `context.random`. */
export function decide<C extends Command>(
  image: MetadataImage,
  command: C,
  context: DecisionContext,
): Decision<AnswerOf<C>> {
  // TypeScript cannot tie the row to the type parameter.
  const { records, answer } = (DECIDERS[command.kind].decide as unknown as Decider<C>)(image, command, context);
  const store = 'store' in command ? command.store : undefined;
  const reviewed = withSettingsReview(image, withTierRecords(image, records, context.random, store));
  return { records: withThrottleReset(image, withQuorumIsrs(image, reviewed)), answer };
}

type Decider<C extends Command> = (image: MetadataImage, command: C, context: DecisionContext) => Decision<AnswerOf<C>>;

/** It does not compile if the table lists an entry under another kind than its command's. */
const DECIDERS: { readonly [C in Command as C['kind']]: { readonly decide: Decider<C> } } = COMMANDS;
