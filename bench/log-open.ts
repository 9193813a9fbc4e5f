/**
 * `npm run task -- log:open [ROUNDS]`: installs the tarball outside the checkout and runs the counter example of `flotilla/log`.
 * Prints the time from before the import until `openLog` resolves, and the resident memory above that of an empty program.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts, nodeRandom } from '../src/platform/runtime/index.ts';
import { runExample } from './log-example.ts';
import type { ExampleRun } from './log-example.ts';

const PAUSE_MS = 200;
const rounds = Number(process.argv[2] ?? 5);
if (!Number.isInteger(rounds) || rounds < 1) throw new Error('usage: npm run task -- log:open [ROUNDS]');

function run(cwd: string, command: string, ...args: readonly string[]): string {
  return execFileSync(command, args, {
    cwd,
    encoding: 'utf8',
    maxBuffer: 1 << 26,
    stdio: ['ignore', 'pipe', 'pipe'],
  }).trim();
}

function summary(values: readonly number[], unit: string): string {
  const sorted = values.toSorted((left, right) => left - right);
  return `median ${sorted[sorted.length >> 1]?.toFixed(1)} ${unit}, max ${sorted.at(-1)?.toFixed(1)}`;
}

const folder = mkdtempSync(join(tmpdir(), 'flotilla-log-open-'));
try {
  const tarball = run(process.cwd(), 'npm', 'pack', '--ignore-scripts', '--silent', '--pack-destination', folder)
    .split('\n')
    .at(-1);
  writeFileSync(join(folder, 'package.json'), '{}');
  run(folder, 'npm', 'install', '--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund', `./${tarball}`);
  console.log(`Node ${process.version}, 3 processes, ${rounds} rounds`);
  for (const format of ['mjs', 'cjs'] as const) {
    writeFileSync(join(folder, `empty.${format}`), 'console.log(String(process.memoryUsage.rss()));');
    const emptyBytes = Number(run(folder, process.execPath, `empty.${format}`));
    const results = { 'first start': [] as ExampleRun[], restart: [] as ExampleRun[] };
    for (let round = 0; round < rounds; round += 1) {
      const ports = await freePorts(3, '127.0.0.1', nodeRandom());
      for (const runs of Object.values(results))
        runs.push(...(await runExample(folder, format, ports, { pauseMs: PAUSE_MS })));
      rmSync(join(folder, 'log-data'), { recursive: true });
    }
    for (const [name, runs] of Object.entries(results)) {
      const open = summary(
        runs.map(({ openMs }) => openMs),
        'ms',
      );
      const memory = summary(
        runs.map(({ rssBytes }) => (rssBytes - emptyBytes) / 2 ** 20),
        'MiB',
      );
      console.log(
        `${format === 'mjs' ? 'import' : 'require'}, ${name}: open ${open}; above an empty process ${memory}`,
      );
    }
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
