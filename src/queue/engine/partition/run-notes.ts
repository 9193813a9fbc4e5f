/**
 * How far the latest purges, kicks, redrives and replays of a subscription have come. A note commits together with the changes that
 * it counts, so a request that is repeated, at this leader or at the next, neither does them again nor misses them in its count.
 *
 * Every step writes the note of the latest runs, so that one stays short. Earlier runs move to pages, which are written once.
 */
import type { Subscription } from './api.ts';
import { hasLevel10 } from './policy.ts';

const RUNS_NOTE = 'runs/progress';
const PAGES_NOTE = 'runs/pages';
/** Below feature level 10, which has no pages. A purge or a kick writes the note with every slice, and so keeps it short. */
const RUNS_MAX = { bulk: 16, step: 128 } as const;
const PAGE_RUNS = 32;
/** A run that was pushed out still ends where it should, but a step that it repeats counts too few, and may move more than its `max`. */
const PAGES_MAX = 128;
/** Far longer than a client repeats a step. */
const PAGE_KEPT_MS = 600_000;

type Entry = readonly [run: string, progress: readonly number[]];
/** The number of the oldest page, and when each was written. */
type Pages = readonly [first: number, times: readonly number[]];
type Reader = Pick<Subscription, 'notes'>;
type Writer = Pick<Subscription, 'notes' | 'putNote' | 'policy'>;

const pageNote = (number: number): string => `runs/page/${number}`;

function textOf({ notes }: Reader, key: string): string | null {
  const note = notes.get(key);
  return note === undefined ? null : Buffer.from(note.buffer, note.byteOffset, note.length).toString();
}

const entriesIn = (text: string | null): readonly Entry[] => JSON.parse(text ?? '[]') as Entry[];
const pagesOf = (subscription: Reader): Pages => JSON.parse(textOf(subscription, PAGES_NOTE) ?? '[0,[]]') as Pages;

function put(subscription: Writer, key: string, value: readonly Entry[] | Pages | null): void {
  subscription.putNote(key, value && Buffer.from(JSON.stringify(value)));
}

export function notedProgress(subscription: Reader, run: string): readonly number[] | null {
  const [[first, times], quoted] = [pagesOf(subscription), JSON.stringify(run)];
  for (const key of [RUNS_NOTE, ...times.map((_time, at) => pageNote(first + at)).reverse()]) {
    const text = textOf(subscription, key);
    const entry = text?.includes(quoted) === true ? entriesIn(text).find(([id]) => id === run) : undefined;
    if (entry !== undefined) return entry[1];
  }
  return null;
}

/** Moves the oldest entries to pages and returns the rest. Pages are deleted oldest first, so none outlives a later state of its runs. */
function turnPages(subscription: Writer, entries: readonly Entry[], now: number): readonly Entry[] {
  const [first, before] = pagesOf(subscription);
  const [times, latest] = [[...before], [...entries]];
  while (latest.length >= RUNS_MAX.bulk + PAGE_RUNS)
    put(subscription, pageNote(first + times.push(now) - 1), latest.splice(0, PAGE_RUNS));
  let deleted = 0;
  for (; times.length - deleted > PAGES_MAX || (times[deleted] ?? now) < now - PAGE_KEPT_MS; deleted += 1)
    put(subscription, pageNote(first + deleted), null);
  if (deleted > 0 || times.length > before.length)
    put(subscription, PAGES_NOTE, deleted === times.length ? null : [first + deleted, times.slice(deleted)]);
  return latest;
}

/** Call it in the same synchronous block as the changes. */
export function noteProgress(
  subscription: Writer,
  run: string,
  progress: readonly number[],
  wallNow: number,
  kind: keyof typeof RUNS_MAX = 'step',
): void {
  const before = entriesIn(textOf(subscription, RUNS_NOTE));
  const entries: readonly Entry[] = [...before.filter(([id]) => id !== run), [run, progress]];
  const latest = hasLevel10(subscription.policy)
    ? turnPages(subscription, entries, Math.floor(wallNow))
    : entries.slice(-Math.max(RUNS_MAX[kind], before.length));
  put(subscription, RUNS_NOTE, latest);
}
