/** `npm run task -- log:fixture NAME [BUILD]`: archives the sample logs. Nodes 1 and 2 are left as a killed process leaves them. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { resolveBuild } from './builds.ts';
import { libraryOf, LOG_FIXTURES, openSample, writeLogSample } from './log-sample.ts';
import { writeVersionsSample } from './log-versions-sample.ts';

const archive = `${LOG_FIXTURES}/${process.argv[2] ?? 'new'}.tar.gz`;
const root = mkdtempSync(join(tmpdir(), 'flotilla-log-fixture-'));
const build = process.argv[3];
const library = build === undefined ? undefined : await libraryOf(resolveBuild(build));
await writeVersionsSample(root, library);
const nodes = await openSample(root, library?.openLog);
await writeLogSample(nodes);
// Snapshots and leadership transfers finish in the background.
await sleep(2000);
await nodes[2].close();
mkdirSync(LOG_FIXTURES, { recursive: true });
execFileSync('tar', ['--numeric-owner', '-czf', archive, '-C', root, '.']);
await Promise.all(nodes.map((node) => node.close()));
rmSync(root, { recursive: true });
console.log(`wrote ${archive}`);
