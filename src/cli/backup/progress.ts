/** The progress of a backup, a verification or a restore on standard error: a bar on a terminal, otherwise a line every 10 s. */
import type { CliContext } from '../context.ts';
import { bytesText } from '../output.ts';

const BAR_WIDTH = 20;
const REDRAW_MS = 100;
const LINE_MS = 10_000;

export interface ProgressBar {
  update(doneBytes: number, totalBytes: number, detail?: string): void;
  /** Erases the bar. Call it before any other output. */
  clear(): void;
}

export function progressBar(context: Pick<CliContext, 'progress' | 'note' | 'now'>): ProgressBar {
  let shownAt = context.now();
  return {
    update(done, total, detail) {
      if (Math.abs(context.now() - shownAt) < (context.progress === undefined ? LINE_MS : REDRAW_MS)) return;
      shownAt = context.now();
      const share = total === 0 ? 1 : Math.min(1, done / total);
      const bar = '#'.repeat(Math.floor(share * BAR_WIDTH)).padEnd(BAR_WIDTH, '-');
      const sizes = `${bytesText(done)} of ${bytesText(total)}${detail === undefined ? '' : `, ${detail}`}`;
      (context.progress ?? context.note)(`[${bar}] ${Math.floor(share * 100)}% ${sizes}`);
    },
    clear: () => context.progress?.(''),
  };
}
