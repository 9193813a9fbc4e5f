/** Submits a command that may be applied twice, such as an implicit creation, through a controller failover. */
import { millis } from '../../../raft/index.ts';
import type { CommandPort, Outcome } from '../../cluster/controller/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import type { Clock } from '../../platform/ports/index.ts';

const RETRY_MS = 20;

type AdminCommand = Parameters<CommandPort['submit']>[0];

export interface AdminContext {
  readonly commands: CommandPort;
  readonly clock: Clock;
  readonly image: () => MetadataImage;
  readonly untilApplied: (applied: (image: MetadataImage) => boolean, timeoutMs: number) => Promise<boolean>;
}

export async function submitIdempotent<C extends AdminCommand>(
  { commands, clock }: Pick<AdminContext, 'commands' | 'clock'>,
  command: C,
  deadline: number,
): Promise<Outcome<C>> {
  const leftMs = (): number => Math.max(0, deadline - clock.now());
  for (;;) {
    const outcome = await commands.submit(command, millis(leftMs()));
    if (outcome.kind !== 'unknown' || leftMs() <= RETRY_MS) return outcome;
    await sleep(clock, RETRY_MS);
  }
}
