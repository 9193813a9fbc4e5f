/**
 * Runs a tier of the tests. A tier is a list of stages. A stage runs its lanes at the same time, and a lane its steps in order.
 *
 * Tests with real processes share one lane. They often wait, and the other lanes fill that time.
 * Each step has one worker, because V8 needs about a minute of CPU to compile the simulator in each process.
 *
 * The first failing stage ends the run, which prints the command that repeats it alone. A skipped test is a failure,
 * so is a project without tests. Failures are listed again at the end, where a truncated log still shows them.
 * The last line is `N passed, N failed`: tests, and one for each other step.
 *
 *   npm run check                   the fast tier, as `npm test`
 *   npm run check -- --tier slow    what `npm run test:all` adds; `--tier all` runs both
 *   npm run check -- --rebuild      builds even if the build is not stale
 *   npm run check -- --fast         without e2e, for the inner loop
 *   npm run check -- --all          does not stop at the first failing stage
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { getPriority, setPriority, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { emptySum } from './test-summary.mjs';

const root = resolve(import.meta.dirname, '..');
const flag = { type: 'boolean' };
const options = { fast: flag, all: flag, rebuild: flag, tier: { type: 'string', default: 'fast' } };
const { fast, all, rebuild, tier } = parseArgs({ options }).values;
const bin = (path) => join(root, 'node_modules', path);

/** A step that passes or fails as a whole. */
const tool = (name, script, ...args) => ({ name, repeat: `npm run ${name}`, script, args });
/** A step that runs vitest projects and counts their tests. */
const tests = (...projects) => ({ name: projects.join(' '), projects, script: bin('vitest/vitest.mjs') });

/** A step that yields the CPU to the other lanes. A lower priority would starve it on a busy machine. */
const background = (step) => ({ ...step, nice: 4 });
/** A step that uses the npm registry. */
const online = (step) => ({ ...step, isOnline: true });

const build = tool('build', 'scripts/build.mjs', ...(rebuild ? [] : ['--if-stale']));
const buildAndTypes = {
  ...build,
  name: 'build and types',
  repeat: 'npm run build -- --types',
  args: [...build.args, '--types'],
};
const fastStages = [
  [
    [buildAndTypes],
    [
      tool('format:check', bin('oxfmt/bin/oxfmt'), '--check'),
      tool('types:console', bin('typescript/bin/tsc'), '-p', 'src/console', '--checkers', '1'),
      tool('proto:check', 'scripts/proto.mjs', '--check'),
    ],
  ],
  [
    [tests('unit')],
    [...(fast ? [] : [tests('e2e')]), tests('sample')],
    [tool('lint', 'scripts/lint.mjs', '-f', 'unix'), tests('tools', 'scripts', 'properties')],
  ],
];
const slowStage = [
  [
    online({ ...tool('drivers:install', 'run', 'drivers:install'), program: 'npm' }),
    tests('arrows'),
    tests('drills'),
    online(tests('package')),
    // After the real processes, whose timeouts suffer when two simulations share the cores with them.
    tool('chaos:check', 'dist/lib/chaos/main.js', 'check', '--from', '1', '--jobs', '1'),
    online({ ...tool('compare', 'run', 'compare'), program: 'npm' }),
  ],
  [background(tests('simulation', 'campaigns', 'pairs'))],
];
const tiers = { fast: fastStages, slow: [[[build]], slowStage], all: [...fastStages, slowStage] };
if (!Object.hasOwn(tiers, tier)) {
  console.error(`invalid --tier ${tier}; use fast, slow or all`);
  process.exit(64);
}

/** By project: the property tests that inject faults. Each has its own line in the output, and must have run. */
const faultProperties = {
  sample: {
    file: 'test/simulation/cluster-model.property.test.ts',
    subject: 'whole clusters under network partitions, crashes and power losses',
  },
  properties: { file: 'test/storage/crash.property.test.ts', subject: 'storage under crashes and power losses' },
};

const scratch = mkdtempSync(join(tmpdir(), 'flotilla-check-'));
const totals = { passed: 0, failed: 0 };
const failures = [];
const FAILURES_SHOWN = 10;
const FAILURE_LENGTH_MAX = 600;
const seconds = (since) => `${((performance.now() - since) / 1000).toFixed(1)} s`;

/** With NODE_EXTRA_CA_CERTS, every Node process parses certificates as it starts. Only online steps need them. */
const environment = { ...process.env, NODE_EXTRA_CA_CERTS: undefined };

/** Runs a step's process; output is kept and shown only on failure. */
function run(step) {
  const summary = join(scratch, `${step.name.replaceAll(' ', '-')}.json`);
  const reporters = ['--reporter=dot', '--reporter=./scripts/test-summary.mjs'];
  const args = step.projects
    ? ['run', '--maxWorkers=1', ...reporters, ...step.projects.flatMap((name) => ['--project', name])]
    : step.args;
  return new Promise((done) => {
    const child = spawn(step.program ?? process.execPath, [step.script, ...args], {
      cwd: root,
      // tsc and the linter's type checker are Go programs. Collecting garbage less often saves them CPU time.
      env: { GOGC: '400', ...(step.isOnline ? process.env : environment), TEST_BUILD: '1', TEST_SUMMARY: summary },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    if (step.nice > 0) setPriority(child.pid, Math.min(19, getPriority() + step.nice));
    const output = [];
    child.stdout.on('data', (chunk) => output.push(chunk));
    child.stderr.on('data', (chunk) => output.push(chunk));
    child.on('close', (code) => done({ ok: code === 0, output: Buffer.concat(output).toString(), summary }));
  });
}

function say(ok, text) {
  console.log(`${ok ? '✓' : '✗'} ${text}`);
}

function reportFaultProperty(property, report) {
  if (property === undefined) return true;
  const { passed, failed } = report.files[property.file] ?? emptySum();
  const fine = passed > 0 && failed === 0;
  say(fine, `property test of ${property.subject}\n    ${property.file}: ${passed} passed, ${failed} failed`);
  return fine;
}

/** Prints a line per project and adds to the totals. Returns whether every project had tests, none of them skipped. */
function reportTests(step, { ok, output, summary }) {
  if (!ok) process.stdout.write(output);
  let report;
  try {
    report = JSON.parse(readFileSync(summary, 'utf8'));
  } catch {
    // vitest died before it could say anything: no file, or half of one.
    report = {
      projects: {},
      files: {},
      errors: 1,
      failures: [`${step.name}: ${output.slice(-FAILURE_LENGTH_MAX / 2)}`],
    };
  }
  failures.push(...report.failures);
  let good = ok && report.errors === 0;
  for (const name of step.projects) {
    const { files, passed, failed, skipped, milliseconds } = report.projects[name] ?? emptySum();
    const fine = passed > 0 && failed === 0 && skipped === 0;
    const problem = fine
      ? ''
      : passed + failed === 0
        ? ' (no tests)'
        : `, ${failed} failed, ${skipped} skipped: npm run ${name}`;
    say(fine, `${name}: ${passed} passed in ${files} files, ${(milliseconds / 1000).toFixed(1)} s of tests${problem}`);
    const isComplete = reportFaultProperty(faultProperties[name], report) && fine;
    totals.passed += passed;
    totals.failed += isComplete ? 0 : Math.max(1, failed + skipped);
    good &&= isComplete;
  }
  if (!good && report.errors > 0) {
    totals.failed += report.errors;
    say(false, `${step.name}: ${report.errors} errors outside of tests`);
  }
  return good;
}

function reportTool(step, { ok, output }, since) {
  say(ok, `${step.name} (${seconds(since)})`);
  totals[ok ? 'passed' : 'failed'] += 1;
  if (!ok) console.log(`${output.trimEnd()}\n  again: ${step.repeat}`);
  if (!ok) failures.push(`${step.repeat}: ${output.trimEnd().slice(-FAILURE_LENGTH_MAX / 2)}`);
  return ok;
}

/** Returns whether all steps of the stage are good. */
async function runStage(lanes) {
  let good = true;
  const runLane = async (steps) => {
    for (const step of steps) {
      const since = performance.now();
      console.log(`… ${step.name}`);
      const result = await run(step);
      good = (step.projects ? reportTests(step, result) : reportTool(step, result, since)) && good;
    }
  };
  await Promise.all(lanes.map(runLane));
  return good;
}

const started = performance.now();
let good = true;
for (const stage of tiers[tier]) {
  good = (await runStage(stage)) && good;
  if (!good && !all) break;
}
rmSync(scratch, { recursive: true, force: true });
for (const failure of failures.slice(0, FAILURES_SHOWN))
  console.log(`\nfailed: ${failure.slice(0, FAILURE_LENGTH_MAX)}`);
console.log(`\n${good ? 'all good' : 'not good'} after ${seconds(started)}`);
console.log(`${totals.passed} passed, ${totals.failed} failed`);
process.exitCode = good ? 0 : 1;
