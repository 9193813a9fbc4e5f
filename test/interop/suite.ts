/**
 * Runs the stock clients of one protocol against Flotilla and compares their outcomes with those recorded from the real server.
 *
 *   npm run task -- interop PROTOCOL [DRIVER ...] [--nodes N] [--flotilla ADDRESSES | --record ADDRESSES]
 *
 * A driver takes one address per node as arguments and prints one JSON line per step: `["step", outcome]`.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { isDeepStrictEqual, parseArgs } from 'node:util';

const DRIVER_MS = 300_000;

type Outcomes = Record<string, unknown>;

export interface Difference {
  /** Flotilla's outcome. Any other fails the run. */
  readonly outcome: unknown;
  readonly reason: string;
}

export interface Suite {
  /** The real server and its version. */
  readonly server: string;
  /** Each installs what is missing and returns its command. */
  readonly drivers: Readonly<Record<string, () => readonly string[]>>;
  readonly outcomesFile: string;
  /** The documented differences, by `driver/step`. */
  readonly differences: Readonly<Record<string, Difference>>;
  start(nodes: number): Promise<{ readonly addresses: readonly string[]; close(): Promise<void> }>;
}

async function drive([program = '', ...args]: readonly string[], addresses: readonly string[]): Promise<Outcomes> {
  const child = spawn(program, [...args, ...addresses], { timeout: DRIVER_MS, killSignal: 'SIGKILL' });
  const output = { stdout: '', stderr: '' };
  child.stdout.setEncoding('utf8').on('data', (text: string) => (output.stdout += text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => (output.stderr += text));
  const [code, signal] = (await once(child, 'close')) as [number | null, string | null];
  if (code !== 0) {
    console.log(`the driver ended with ${signal ?? code}:\n${output.stderr.slice(-4000)}`);
    process.exitCode = 1;
  }
  const lines = output.stdout.split('\n').filter((line) => line.startsWith('["'));
  return Object.fromEntries(lines.map((line) => JSON.parse(line) as [string, unknown]));
}

function compare(suite: Suite, driver: string, recorded: Outcomes, actual: Outcomes): void {
  const steps = [...new Set([...Object.keys(recorded), ...Object.keys(actual)])];
  let [same, documented] = [0, 0];
  for (const step of steps) {
    const difference = suite.differences[`${driver}/${step}`];
    if (isDeepStrictEqual(recorded[step], actual[step])) same += 1;
    else if (difference !== undefined && isDeepStrictEqual(difference.outcome, actual[step])) documented += 1;
    else {
      console.log(`  ${step}\n    ${suite.server}: ${JSON.stringify(recorded[step])}`);
      console.log(`    Flotilla: ${JSON.stringify(actual[step])}`);
    }
  }
  const wrong = steps.length - same - documented;
  console.log(`${driver}: ${same} same, ${documented} documented differences, ${wrong} different`);
  if (wrong > 0 || steps.length === 0) process.exitCode = 1;
}

export async function runSuite(suite: Suite): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { record: { type: 'string' }, flotilla: { type: 'string' }, nodes: { type: 'string', default: '3' } },
  });
  const names = Object.keys(suite.drivers);
  const unknown = positionals.find((name) => !names.includes(name));
  if (unknown !== undefined) throw new Error(`unknown driver ${unknown}: choose from ${names.join(', ')}`);
  const { outcomesFile } = suite;
  const recorded = existsSync(outcomesFile)
    ? (JSON.parse(readFileSync(outcomesFile, 'utf8')) as Record<string, Outcomes>)
    : {};
  const given = (values.record ?? values.flotilla)?.split(',');
  const system = given ? { addresses: given, close: () => undefined } : await suite.start(Number(values.nodes));
  try {
    for (const [name, prepare] of Object.entries(suite.drivers)) {
      if (positionals.length > 0 && !positionals.includes(name)) continue;
      const outcomes = await drive(prepare(), system.addresses);
      if (values.record === undefined) compare(suite, name, recorded[name] ?? {}, outcomes);
      else {
        recorded[name] = outcomes;
        writeFileSync(outcomesFile, `${JSON.stringify(recorded, null, 2)}\n`);
        console.log(`${name}: recorded ${Object.keys(outcomes).length} outcomes of ${suite.server}`);
      }
    }
  } finally {
    await system.close();
  }
}
