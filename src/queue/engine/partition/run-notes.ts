/**
 * How far the latest purges, kicks and redrives of a subscription have come. A note commits together with the changes that it
 * counts, so a request that is repeated, at this leader or at the next, neither does them again nor misses them in its count.
 */
import type { Subscription } from './api.ts';

const RUNS_NOTE = 'runs/progress';
/**
 * A run that was pushed out still ends where it should, but a step that it repeats counts too few. Programs replay and redrive many
 * single jobs at once. A purge or a kick writes the note with every slice, and so keeps it short.
 */
const RUNS_MAX = { bulk: 16, step: 128 } as const;

type Entry = readonly [run: string, progress: readonly number[]];

function entriesOf({ notes }: Pick<Subscription, 'notes'>): readonly Entry[] {
  const note = notes.get(RUNS_NOTE);
  return note === undefined ? [] : (JSON.parse(Buffer.from(note).toString()) as Entry[]);
}

export function notedProgress(subscription: Pick<Subscription, 'notes'>, run: string): readonly number[] | null {
  return entriesOf(subscription).find(([id]) => id === run)?.[1] ?? null;
}

/** Call it in the same synchronous block as the changes. */
export function noteProgress(
  subscription: Pick<Subscription, 'notes' | 'putNote'>,
  run: string,
  progress: readonly number[],
  kind: keyof typeof RUNS_MAX = 'step',
): void {
  const entries = entriesOf(subscription);
  const latest = [...entries.filter(([id]) => id !== run), [run, progress]];
  subscription.putNote(RUNS_NOTE, Buffer.from(JSON.stringify(latest.slice(-Math.max(RUNS_MAX[kind], entries.length)))));
}
