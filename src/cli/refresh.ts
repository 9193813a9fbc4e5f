/** The loop of commands that redraw their output until Ctrl-C: `top` and `cluster status --watch`. */
import { ClientError } from '../client/index.ts';
import type { CliContext } from './context.ts';
import { CliError, cliErrorOf } from './exit-code.ts';
import { printable } from './output.ts';

export const CLEAR_SCREEN = '\u001b[H\u001b[2J';

/** A failure is reported, and the next round tries again. */
export async function refreshUntilInterrupted(
  context: CliContext,
  intervalMs: number,
  nextFrame: () => Promise<string>,
): Promise<void> {
  const { access } = context;
  context.onInterrupt(() => access.close());
  while (!access.kafka.closed) {
    try {
      const frame = await nextFrame();
      // Ctrl-C cancels requests, which would show as unreachable nodes.
      if (!access.kafka.closed) context.write(frame);
    } catch (error) {
      const failure = error instanceof ClientError ? cliErrorOf(error) : error;
      if (!(failure instanceof CliError)) throw failure;
      if (!access.kafka.closed) context.note(`flotilla: ${printable(failure.message)}`);
    }
    await access.kafka.sleep(intervalMs);
  }
}
