/** Times the turns of a node's event loop from inside, without its waits for input, for a core and for garbage collection. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** An immediate that is not referenced runs once in each turn, and does not keep the loop from waiting for input. */
export const TURN_PROBE = `
if (require('node:worker_threads').isMainThread) {
  const fs = require('node:fs');
  const out = fs.openSync(__dirname + '/' + process.pid, 'a');
  const write = (...fields) => fs.writeSync(out, JSON.stringify(fields) + '\\n');
  const [schedstat, bytes] = [fs.openSync('/proc/thread-self/schedstat', 'r'), Buffer.alloc(128)];
  const coreWaitMs = () => bytes.toString('latin1', 0, fs.readSync(schedstat, bytes, 0, 128, 0)).split(' ')[1] / 1e6;
  const origin = performance.timeOrigin;
  let last = { at: performance.now(), waitMs: 0 };
  const turn = () => {
    const now = { at: performance.now(), waitMs: performance.nodeTiming.idleTime + coreWaitMs() };
    const ms = now.at - last.at - (now.waitMs - last.waitMs);
    if (ms > 2) write('turn', origin + last.at, origin + now.at, ms);
    last = now;
    setImmediate(turn).unref();
  };
  turn();
  new PerformanceObserver((list) => {
    for (const { startTime, duration } of list.getEntries()) write('gc', origin + startTime, 0, duration);
  }).observe({ entryTypes: ['gc'] });
}`;

type Line = readonly [kind: 'turn' | 'gc', start: number, end: number, ms: number];

/** Of the turns that ended at `since` or later, which is a time like that of `Date.now`. */
export function longestTurnMs(directory: string, pid: number, since: number): number {
  const text = readFileSync(join(directory, String(pid)), 'utf8');
  const lines = text
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Line);
  const collections = lines.filter(([kind]) => kind === 'gc');
  let longest = 0;
  for (const [kind, start, end, ms] of lines) {
    if (kind !== 'turn' || end < since || ms <= longest) continue;
    const inside = collections.filter(([, at]) => at >= start && at < end);
    longest = Math.max(
      longest,
      inside.reduce((rest, collection) => rest - collection[3], ms),
    );
  }
  return longest;
}
