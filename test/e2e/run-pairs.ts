/**
 * `npm run task -- pairs [PAIR]`: runs 1,000 generated programs of each pair, or as many as `PROGRAMS` says.
 *
 * Results must be equal with `atomically` and with plain calls, in a thread and in the process, and with `connectLog` and `openLog`.
 * `npm run test:all` runs a few programs.
 */
import { spawnSync } from 'node:child_process';

const options = process.argv.slice(2);
const pair = options[0]?.startsWith('-') === false ? options.shift() : '';
const args = ['node_modules/vitest/vitest.mjs', 'run', `test/pairs/${pair}`, ...options];
const env = { PROGRAMS: '1000', TEST_BUILD: '1', ...process.env };
process.exitCode = spawnSync(process.execPath, args, { stdio: 'inherit', env }).status ?? 1;
