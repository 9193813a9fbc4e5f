/**
 * `npm run task -- bench [NAMES… --flush always|os|interval --quick --json]`: the built product under load, as it ships.
 *
 * The workloads in `ON_REQUEST` run only when named. `--bootstrap HOST:PORT [--pids 1,2,3] [--topic-config KEY=VALUE]`
 * measures a running Kafka-compatible cluster of at least three brokers instead, and `--amqp URL` a running AMQP broker.
 * `--against CHECKOUT` compares this build with another. A name also selects the workloads below it, as `everyday/amqp` does.
 * `--warm-up SECONDS` gives each everyday workload a fixed warm-up, instead of one that lasts until its rate is level.
 * `turns` and `pause` load this build and the other system alternately. `--shapes A,B` chooses the everyday shapes of `turns`.
 *
 * Prints each figure as it comes, then a table, or with `--json` one line a figure, machine and settings first. The
 * client shares the machine with the servers: look at "other work", run it on a quiet machine, and compare ratios.
 */
import { execFileSync } from 'node:child_process';
import { cpus, release, totalmem } from 'node:os';
import { parseArgs } from 'node:util';
import { VERSION } from '../../src/version.ts';
import { programOf, workloadsAgainst } from './against/index.ts';
import { changingWorkloads } from './changing/index.ts';
import { EVERYDAY_AMQP, EVERYDAY_KAFKA } from './everyday/index.ts';
import { Figures, figureTable } from './figure.ts';
import type { Figure } from './figure.ts';
import { amqp } from './workloads/amqp.ts';
import { amqp1 } from './workloads/amqp1.ts';
import { failover } from './workloads/failover.ts';
import { idle } from './workloads/idle.ts';
import { latency } from './workloads/latency.ts';
import { neighbourWorkloads } from './neighbours/index.ts';
import { start } from './workloads/start.ts';
import { stream1024, streamRate } from './workloads/stream.ts';
import type { Workload, WorkloadOptions } from './workloads/workload.ts';
import { scale } from './workloads/scale.ts';

const [CHANGING_AMQP, CHANGING_KAFKA] = [changingWorkloads('amqp'), changingWorkloads('kafka')];
const CHANGING_CLIENT = changingWorkloads('client');
const CHANGING = [...CHANGING_AMQP, ...CHANGING_KAFKA, ...CHANGING_CLIENT];
/** These use only Kafka's protocol. */
const KAFKA_WORKLOADS: readonly Workload[] = [latency, stream1024, streamRate, ...EVERYDAY_KAFKA, ...CHANGING_KAFKA];
const AMQP_WORKLOADS: readonly Workload[] = [amqp, amqp1, ...EVERYDAY_AMQP, ...CHANGING_AMQP];
const LONG_WORKLOADS: readonly Workload[] = [...neighbourWorkloads(), scale];
const ON_REQUEST: readonly Workload[] = [
  ...LONG_WORKLOADS,
  streamRate,
  amqp1,
  ...EVERYDAY_AMQP,
  ...EVERYDAY_KAFKA,
  ...CHANGING,
];
const WORKLOADS: readonly Workload[] = [
  start,
  idle,
  ...KAFKA_WORKLOADS,
  failover,
  ...AMQP_WORKLOADS,
  ...CHANGING_CLIENT,
  ...LONG_WORKLOADS,
];
const FLUSHES = ['always', 'os'] as const;

interface Arguments extends WorkloadOptions {
  readonly workloads: readonly Workload[];
  readonly flushes: readonly string[];
  readonly json: boolean;
}

const OPTIONS = {
  flush: { type: 'string' },
  bootstrap: { type: 'string' },
  amqp: { type: 'string' },
  against: { type: 'string' },
  pids: { type: 'string' },
  'topic-config': { type: 'string', multiple: true },
  'warm-up': { type: 'string' },
  shapes: { type: 'string' },
  quick: { type: 'boolean', default: false },
  json: { type: 'boolean', default: false },
} as const;

const selects = (name: string, workload: Workload): boolean => `${workload.name}/`.startsWith(`${name}/`);

function checkShapes(shapes: readonly string[], workloads: readonly Workload[]): string | null {
  for (const workload of workloads) {
    const known = CHANGING.find((each) => each === workload)?.shapes ?? [];
    if (known.length === 0) return `${workload.name} takes no --shapes`;
    const unknown = shapes.find((shape) => !known.includes(shape));
    if (unknown !== undefined) return `${workload.name} has no shape ${unknown}; there are ${known.join(', ')}`;
  }
  return null;
}

/** The arguments, or what is wrong with them. */
function readArguments(args: readonly string[]): Arguments | string {
  const { values, positionals: names } = parseArgs({ args: [...args], options: OPTIONS, allowPositionals: true });
  const { flush, bootstrap, against, amqp: amqpUrl = null, quick, json } = values;
  if (against !== undefined && (bootstrap !== undefined || amqpUrl !== null))
    return '--against excludes --bootstrap and --amqp';
  if (amqpUrl !== null && (bootstrap !== undefined || flush !== undefined))
    return '--amqp excludes --bootstrap and --flush';
  if (flush !== undefined && !['always', 'os', 'interval'].includes(flush))
    return '--flush must be always, os or interval';
  if (bootstrap !== undefined && flush !== undefined) return '--bootstrap excludes --flush';
  if (values.pids !== undefined && ((bootstrap ?? amqpUrl) === null || !/^\d+(,\d+)*$/.test(values.pids)))
    return '--pids takes the process ids of the servers at --bootstrap or --amqp, separated by commas';
  const warmUp = values['warm-up'];
  const isEveryday = names.length > 0 && names.every((name) => /^(everyday|turns|pause)/.test(name));
  if (warmUp !== undefined && (!isEveryday || !/^\d{1,4}$/.test(warmUp)))
    return '--warm-up takes up to 9999 seconds, for the workloads everyday, turns and pause';
  const configs = (values['topic-config'] ?? []).map((text) => text.split(/=(.*)/s, 2));
  if (configs.some(([, value]) => value === undefined || bootstrap === undefined))
    return '--topic-config takes KEY=VALUE, for the topics at --bootstrap';
  const topicConfig = Object.fromEntries(configs) as Record<string, string>;
  const pids = values.pids?.split(',').map(Number) ?? [];
  const running = bootstrap === undefined ? null : { bootstrap: bootstrap.split(','), pids, topicConfig };
  const alone = amqpUrl !== null ? AMQP_WORKLOADS : running === null ? WORKLOADS : KAFKA_WORKLOADS;
  const otherProgram = against === undefined ? null : programOf(against);
  const offered = otherProgram === null ? alone : workloadsAgainst(otherProgram, CHANGING);
  if (typeof offered === 'string') return offered;
  const unknown = names.find((name) => offered.every((workload) => !selects(name, workload)));
  if (unknown !== undefined)
    return `no workload ${unknown}; there are:\n${offered.map(({ name, about }) => `  ${name.padEnd(33)}${about}`).join('\n')}`;
  const workloads = offered.filter((workload) =>
    names.length === 0 ? !ON_REQUEST.includes(workload) : names.some((name) => selects(name, workload)),
  );
  const shapes = values.shapes?.split(',') ?? null;
  const shapesError = shapes === null ? null : checkShapes(shapes, workloads);
  if (shapesError !== null) return shapesError;
  const flushes = against !== undefined ? ['always'] : running === null && amqpUrl === null ? FLUSHES : ['unknown'];
  return {
    workloads,
    flushes: flush === undefined ? flushes : [flush],
    running,
    amqpUrl,
    otherProgram,
    shapes,
    pids,
    quick,
    warmUpMs: warmUp === undefined ? null : 1000 * Number(warmUp),
    json,
  };
}

function commit(): string {
  try {
    return execFileSync('git', ['rev-parse', '--short', 'HEAD'], { encoding: 'utf8' }).trim();
  } catch {
    return 'unknown';
  }
}

function settingOf({ quick }: Arguments): Readonly<Record<string, unknown>> {
  const [cpu] = cpus();
  return {
    flotilla: VERSION,
    commit: commit(),
    node: process.version,
    cpu: cpu?.model ?? 'unknown',
    cores: cpus().length,
    memoryGiB: Math.round(totalmem() / 2 ** 30),
    kernel: release(),
    quick,
    at: new Date().toISOString(),
  };
}

async function main(): Promise<number> {
  const read = readArguments(process.argv.slice(2));
  if (typeof read === 'string') {
    console.error(read);
    return 64;
  }
  const print = (value: unknown): void => console.log(JSON.stringify(value));
  const setting = settingOf(read);
  if (read.json) print(setting);
  else
    console.log(
      Object.entries(setting)
        .map(([name, value]) => `${name}: ${String(value)}`)
        .join('  '),
    );
  const all: Figure[] = [];
  for (const workload of read.workloads) {
    for (const flush of read.flushes) {
      console.error(`${workload.name} (${workload.about}), flush=${flush}`);
      const figures = new Figures(workload.name, flush, (figure) => {
        if (read.json) print(figure);
        else console.error(`  ${figure.what}: ${figure.value} ${figure.unit}`);
      });
      await workload.run(flush, figures, read);
      all.push(...figures.all);
    }
  }
  if (!read.json) console.log(`\n${figureTable(all)}`);
  return 0;
}

process.exitCode = await main();
