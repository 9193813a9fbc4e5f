/**
 * `npm run task -- library:calls [PATTERN]`: runs the documented calls of the built libraries as plain scripts. A test runner hides two
 * faults that these show: a call that lets the process exit before it has finished, and a handle that keeps the process alive afterwards.
 *
 * Each script must print `finished` and then exit with 0 by itself. Each example that runs until a signal must exit with 0 on both.
 */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { manualCluster } from '../../../chaos/live/manual-cluster.ts';
import { scripts, SCRIPTS, signalExamples } from './documented.ts';
import type { Example } from './documented.ts';

const WORK_MS = 180_000;
/** Below the libraries' timeouts of 5 s, so that a timer that was left running shows. */
const EXIT_MS = 4000;
/** kafkajs first finishes a fetch, which takes up to 5 s. */
const STOP_MS = 15_000;
const HERE = resolve(SCRIPTS, '..');

interface Run {
  readonly child: ChildProcess;
  /** Resolves to what went wrong, or to null. */
  readonly failure: Promise<string | null>;
}

const selected = new RegExp(process.argv[2] ?? '');
const project = mkdtempSync(join(tmpdir(), 'flotilla-calls-'));
// The second and later slots only reserve ports.
const cluster = await manualCluster({ slots: 5 });
const spare = [2, 3, 4].map((slot) => cluster.address(slot));
const env = {
  ...process.env,
  BOOTSTRAP: cluster.address(1),
  ADDRESSES: spare.join(),
  VOTERS: `1@${spare[0]}`,
  LOG_SERVER: cluster.address(5),
};

/** Runs Node in an empty directory. After the line `marker`, it gets `signal` if there is one, and must exit. */
function run(args: readonly string[], marker: string, signal?: NodeJS.Signals): Run {
  const child = spawn(process.execPath, args, { cwd: mkdtempSync(join(project, 'run-')), env });
  let [output, isMarked] = ['', false];
  let timer = setTimeout(() => child.kill('SIGKILL'), WORK_MS);
  const onOutput = (text: string): void => {
    output += text;
    if (isMarked || !output.split('\n').includes(marker)) return;
    isMarked = true;
    if (signal !== undefined) child.kill(signal);
    clearTimeout(timer);
    timer = setTimeout(() => child.kill('SIGKILL'), signal === undefined ? EXIT_MS : STOP_MS);
  };
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', onOutput);
  const failure = new Promise<string | null>((done) => {
    child.once('close', (code, killedBy) => {
      clearTimeout(timer);
      const how = killedBy === 'SIGKILL' ? 'hung' : `exited with ${code ?? killedBy}`;
      done(isMarked && code === 0 ? null : `${how} ${isMarked ? 'after' : 'before'} "${marker}"\n${output}`);
    });
  });
  return { child, failure };
}

async function runScript(name: string): Promise<string | null> {
  const server = name.startsWith('log-remote') ? run([join(HERE, 'log-server.mjs')], 'finished') : null;
  const failure = await run([resolve(SCRIPTS, name)], 'finished').failure;
  server?.child.kill('SIGTERM');
  const serverFailure = await server?.failure;
  return failure ?? serverFailure ?? null;
}

function runExample({ name, code }: Example, signal: NodeJS.Signals): Promise<string | null> {
  const block = join(project, 'block.mjs');
  const local = code.replaceAll(/(?:127\.0\.0\.1|localhost):(\d+)/g, (_all, port: string) =>
    cluster.address(port.startsWith('909') ? 1 : 2),
  );
  writeFileSync(block, local);
  const program = name.startsWith('examples/') ? [resolve(name), '1', 'data', '0'] : [block];
  const preload = pathToFileURL(join(HERE, 'announce-handler.mjs')).href;
  return run(['--import', preload, ...program], 'handles a signal', signal).failure;
}

/** Proves that the runner sees both faults. */
async function runPlanted(code: string, expected: string): Promise<string | null> {
  const failure = await run(['--eval', code], 'finished').failure;
  return failure?.startsWith(expected) === true ? null : `expected "${expected}", but got: ${failure}`;
}

async function check(name: string, attempt: () => Promise<string | null>): Promise<void> {
  if (!selected.test(name)) return;
  const failure = await attempt();
  console.log(failure === null ? `ok    ${name}` : `FAIL  ${name}: ${failure}`);
  if (failure !== null) process.exitCode = 1;
}

try {
  mkdirSync(join(project, 'node_modules'));
  for (const [name, target] of Object.entries({ flotilla: '.', kafkajs: 'node_modules/kafkajs' }))
    symlinkSync(resolve(target), join(project, 'node_modules', name), 'junction');
  await cluster.start(1, { settings: { voters: cluster.voters([1]) } }).ready();
  await check('planted early exit', () =>
    runPlanted("setTimeout(console.log, 1e5, 'finished').unref()", 'exited with 0 before'),
  );
  await check('planted leak', () => runPlanted("setTimeout(() => {}, 1e5); console.log('finished')", 'hung after'));
  for (const { name } of scripts()) await check(name, () => runScript(name));
  for (const example of signalExamples())
    for (const signal of ['SIGINT', 'SIGTERM'] as const)
      await check(`${example.name} on ${signal}`, () => runExample(example, signal));
} finally {
  await cluster.stop();
  rmSync(project, { recursive: true, force: true });
}
