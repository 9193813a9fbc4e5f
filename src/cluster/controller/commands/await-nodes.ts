/** Repeats a creation that the controller refuses only because nodes are still starting. Many clients retry no refusal of one. */
import { millis } from '../../../../raft/index.ts';
import type { Millis } from '../../../../raft/index.ts';
import { sleep } from '../../../platform/ports/index.ts';
import type { Clock } from '../../../platform/ports/index.ts';
import type { RoutingAnswer } from '../routing/routing-command.ts';
import type { Outcome } from './command.ts';
import type { CommandPort } from './command-port.ts';
import type { ItemResult } from './refusal.ts';

const RETRY_MS = 100;
/** The rest of the timeout is left for the last attempt, so that the caller learns the refusal. */
const WAITING_SHARE = 0.75;

type Command = Parameters<CommandPort['submit']>[0];

/** A command of which one item was done cannot be repeated. */
function awaitsNodes({ kind }: Command, answer: unknown): boolean {
  if (kind === 'change-routing') {
    const routing = answer as RoutingAnswer;
    return routing.kind === 'error' && routing.awaitsNodes === true;
  }
  const refusals = (answer as readonly ItemResult<unknown>[]).map((item) =>
    item.kind === 'refused' ? item.refusal : null,
  );
  return !refusals.includes(null) && refusals.some((refusal) => refusal?.awaitsNodes === true);
}

export function awaitingNodes(commands: CommandPort, clock: Clock): CommandPort {
  async function repeat<C extends Command>(command: C, timeout: Millis): Promise<Outcome<C>> {
    const startedAt = clock.now();
    for (let left = timeout; ; left = millis(Math.max(0, startedAt + timeout - clock.now()))) {
      const outcome = await commands.submit(command, left);
      const isOver = clock.now() + RETRY_MS > startedAt + timeout * WAITING_SHARE;
      if (isOver || outcome.kind !== 'answer' || !awaitsNodes(command, outcome.answer)) return outcome;
      await sleep(clock, RETRY_MS);
    }
  }
  return {
    submit: (command, timeout) =>
      command.kind === 'create-topics' || command.kind === 'create-partitions' || command.kind === 'change-routing'
        ? repeat(command, timeout)
        : commands.submit(command, timeout),
  };
}
