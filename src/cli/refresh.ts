/** The loop of commands that redraw their output until Ctrl-C: `top`, and `cluster status` and `cluster quorum` with `--watch`. */
import { ClientError } from '../client/index.ts';
import type { CliContext } from './context.ts';
import { CliError, cliErrorOf } from './exit-code.ts';
import { printable } from './output.ts';

export const CLEAR_SCREEN = '\u001b[H\u001b[2J';

/** The current time, in whole seconds. */
export function clockText(time: number): string {
  return `${new Date(time).toISOString().slice(0, 19)}Z`;
}

/** On a screen, the failure replaces the last frame, which would otherwise pass for the current state. */
function reportFailure(context: CliContext, { message }: CliError): void {
  if (context.screen === undefined || context.format !== 'table')
    return context.note(`flotilla: ${printable(message)}`);
  context.write(`${CLEAR_SCREEN}state unknown, ${clockText(context.now())}\n\n`);
  context.note(`flotilla: ${printable(message)}\nretrying until Ctrl-C`);
}

/** A failure is reported, and the next round tries again. */
export async function refreshUntilInterrupted(
  context: CliContext,
  intervalMs: number,
  nextFrame: () => Promise<string>,
): Promise<void> {
  const { access } = context;
  access.allowMoves((line) => context.note(line));
  context.onInterrupt(() => access.close());
  while (!access.kafka.closed) {
    try {
      const frame = await nextFrame();
      // Ctrl-C cancels requests, which would show as unreachable nodes.
      if (!access.kafka.closed) context.write(frame);
    } catch (error) {
      const failure = error instanceof ClientError ? cliErrorOf(error) : error;
      if (!(failure instanceof CliError)) throw failure;
      if (!access.kafka.closed) reportFailure(context, failure);
    }
    await access.kafka.sleep(intervalMs);
  }
}
