/**
 * `npm run task -- testing:start-stop [COUNT [AT_ONCE]]`: starts and stops real clusters, by default 200 and four at once. Fails if one
 * does not start, or leaves a process, a port or a file.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { startRealCluster } from '../../../chaos/live/real-cluster.ts';
import { isFree } from '../../../src/platform/runtime/free-ports.ts';

const [count = 200, atOnce = 4] = process.argv.slice(2).map(Number);
if (![count, atOnce].every((value) => Number.isInteger(value) && value > 0)) {
  console.error('usage: npm run task -- testing:start-stop [COUNT [AT_ONCE]]');
  process.exit(64);
}
const scratch = mkdtempSync(join(tmpdir(), 'flotilla-start-stop-'));
Object.assign(process.env, { TMPDIR: scratch, FLOTILLA_HOME: join(scratch, 'home') });

const problems: string[] = [];
const startMs: number[] = [];
/** Another cluster may have taken a port at once, so these are checked again at the end. */
const busyPorts = new Set<number>();

async function round(): Promise<void> {
  const began = performance.now();
  const cluster = await startRealCluster();
  startMs.push(performance.now() - began);
  await cluster.stop();
  for (const { kafka, admin, dataDir } of cluster.nodes) {
    if (existsSync(dirname(dataDir))) problems.push(`${dirname(dataDir)} exists after stop()`);
    for (const port of [kafka, admin].map((address) => Number(address.split(':').at(-1))))
      if (!(await isFree(port, '127.0.0.1'))) busyPorts.add(port);
  }
}

let begun = 0;
async function lane(): Promise<void> {
  while (begun < count) {
    begun += 1;
    if (begun % 20 === 0) console.log(`${begun} of ${count}; problems so far: ${problems.join('; ') || 'none'}`);
    await round().catch((error: unknown) => problems.push(String(error)));
  }
}

/** `up` is a child of this process, and a node has its data directory among its arguments. */
function leftoverProcesses(): readonly string[] {
  const lines = execFileSync('ps', ['-A', '-ww', '-o', 'ppid=,pid=,args='], { encoding: 'utf8' }).split('\n');
  return lines.filter(
    (line) => line.includes(scratch) || (parseInt(line) === process.pid && line.includes('flotilla.js')),
  );
}

await Promise.all(Array.from({ length: atOnce }, lane));
for (const port of busyPorts) if (!(await isFree(port, '127.0.0.1'))) problems.push(`port ${port} is still in use`);
problems.push(...leftoverProcesses().map((line) => `process left: ${line}`));
problems.push(...readdirSync(scratch).map((name) => `file left: ${name}`));
rmSync(scratch, { recursive: true });
const median = Math.round(startMs.sort((left, right) => left - right)[startMs.length >> 1] ?? 0);
console.log(
  `${startMs.length} of ${count} clusters started, ${atOnce} at once, in ${Math.round(performance.now() / 1000)} s (median start ${median} ms)`,
);
console.log(problems.length === 0 ? 'no failure; no process, port or file left' : problems.join('\n'));
process.exitCode = problems.length === 0 ? 0 : 1;
