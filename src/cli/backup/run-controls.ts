/** Interrupts and notices of the commands that lock a repository. */
import type { Terminal } from '../open-context.ts';
import { printable } from '../output.ts';

/** Ctrl-C and SIGTERM end the run in order, so that it leaves no lock and no hold. */
export function runControls(terminal: Terminal): {
  readonly isInterrupted: () => boolean;
  readonly notice: (text: string) => void;
} {
  let isInterrupted = false;
  terminal.onInterrupt(() => (isInterrupted = true));
  process.once('SIGTERM', () => (isInterrupted = true));
  return {
    isInterrupted: () => isInterrupted,
    notice: noticeOn(terminal),
  };
}

export function noticeOn(terminal: Terminal): (text: string) => void {
  return (text) => {
    terminal.progress?.('');
    terminal.note(printable(text));
  };
}
