/** `npm run task -- fault:fixture NAME`: archives the fault sample. It uses this tree's sources, so run it in the release's checkout. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FAULT_FIXTURES, writeFaultSample } from './fault-sample.ts';

const archive = `${FAULT_FIXTURES}/${process.argv[2] ?? 'new'}.tar.gz`;
const root = mkdtempSync(join(tmpdir(), 'flotilla-fault-fixture-'));
await writeFaultSample(root);
mkdirSync(FAULT_FIXTURES, { recursive: true });
execFileSync('tar', ['--numeric-owner', '-czf', archive, '-C', root, '.']);
rmSync(root, { recursive: true });
console.log(`wrote ${archive}`);
