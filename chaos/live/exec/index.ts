/**
 * `chaos exec`: runs the user's command against a real cluster under a seeded fault schedule.
 *
 * A background load runs beside it. So the verdict can tell a failure of the command from a cluster that lost acknowledged records.
 */
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { needsWritable } from '../../command/draw.ts';
import { UsageError } from '../../command/options.ts';
import { EXIT } from '../../command/run.ts';
import { pageOf } from '../../report/index.ts';
import type { Observation } from '../controller/fault-controller.ts';
import type { LoadCounts } from '../controller/load.ts';
import { startRealCluster } from '../real-cluster.ts';
import type { RealCluster } from '../real-cluster.ts';
import { readExecOptions } from './options.ts';
import type { ExecOptions } from './options.ts';
import { faultSchedule } from './schedule.ts';
import { Timeline } from './timeline.ts';
import { startCommand } from './user-command.ts';
import type { CommandEnd } from './user-command.ts';

interface Outcome {
  readonly end: CommandEnd;
  readonly endedAt: number;
  readonly timedOut: boolean;
  readonly faults: readonly string[];
  readonly healedAt: number;
  readonly load: LoadCounts;
}

const OBSERVE_MS = 50;
const LOAD_RATE = 50;

export async function execCommand(args: readonly string[]): Promise<number> {
  const options = readExecOptions(args);
  needsWritable(options.html);
  const interrupt = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interrupt.abort());
  let cluster: RealCluster | undefined;
  try {
    const { nodes, settings, protocols } = options;
    cluster = await startRealCluster({ nodes, settings, protocols }).catch(asUsageError);
    for (const { name, partitions } of options.topics) await cluster.createTopic(name, partitions).catch(asUsageError);
    await cluster.perform('start-load', { rate: LOAD_RATE });
    const timeline = new Timeline();
    const outcome = await run(cluster, options, timeline, interrupt.signal);
    interrupt.signal.throwIfAborted();
    return report(options, timeline, outcome);
  } catch (error) {
    // Ctrl-C on a terminal also stops the cluster, so any call may have failed.
    if (!interrupt.signal.aborted) throw error;
    process.stderr.write('interrupted\n');
    return EXIT.interrupted;
  } finally {
    await cluster?.stop();
  }
}

function asUsageError(error: Error): never {
  throw new UsageError(error.message, { cause: error });
}

/** Resolves early when the signal aborts. */
function wait(milliseconds: number, signal: AbortSignal): Promise<unknown> {
  return Promise.allSettled([sleep(milliseconds, undefined, { signal })]);
}

const SERVER_VARIABLES = {
  admin: 'HTTP_SERVERS',
  amqp: 'AMQP_SERVERS',
  beanstalk: 'BEANSTALK_SERVERS',
  openwire: 'OPENWIRE_SERVERS',
  rocketmq: 'ROCKETMQ_SERVERS',
  rocketmqGrpc: 'ROCKETMQ_GRPC_SERVERS',
  stomp: 'STOMP_SERVERS',
} as const;

/** Not `FLOTILLA_*`, which the `flotilla` command would take for settings. */
function addressVariables({ nodes }: RealCluster): Readonly<Record<string, string>> {
  const variables: Record<string, string> = {};
  for (const [field, name] of Object.entries(SERVER_VARIABLES)) {
    const addresses = nodes.flatMap((node) => node[field as keyof typeof SERVER_VARIABLES] ?? []);
    if (addresses.length > 0) variables[name] = addresses.join(',');
  }
  const amqp = nodes[0]?.amqp;
  return amqp === undefined ? variables : { ...variables, AMQP_URL: `amqp://${amqp}` };
}

async function run(
  cluster: RealCluster,
  options: ExecOptions,
  timeline: Timeline,
  interrupt: AbortSignal,
): Promise<Outcome> {
  const observe = async (): Promise<void> => timeline.observe(await cluster.perform<Observation>('observe'));
  await observe();
  interrupt.throwIfAborted();
  const bootstrap = cluster.bootstrap.join(',');
  process.stderr.write(`chaos exec: seed ${options.seed}, brokers ${bootstrap}\n`);
  const variables = { FLOTILLA_BOOTSTRAP: bootstrap, KAFKA_BOOTSTRAP_SERVERS: bootstrap, ...addressVariables(cluster) };
  const command = await startCommand(options.command, variables, options.json ? 2 : 1);
  interrupt.addEventListener('abort', command.terminate);
  const over = new AbortController();
  let timedOut = false;
  const timer = setTimeout(() => {
    timedOut = true;
    command.terminate();
  }, options.timeoutMs);
  const watch = async (): Promise<void> => {
    for (; !over.signal.aborted; await sleep(OBSERVE_MS)) await observe();
  };
  const finish = command.ended.then((end) => {
    over.abort();
    return { end, endedAt: timeline.now() };
  });
  try {
    const [ended, injected] = await Promise.all([
      finish,
      injectFaults(cluster, options, timeline, over.signal),
      watch(),
    ]);
    // A node may have exited by itself after the last fault.
    await cluster.heal({ start: true });
    const load = await cluster.perform<LoadCounts>('stop-load');
    await observe();
    return { ...ended, ...injected, timedOut, load };
  } finally {
    clearTimeout(timer);
    command.terminate();
    await command.ended;
  }
}

async function injectFaults(
  cluster: RealCluster,
  { seed, nodes, protocols, faults: kinds, faultMs }: ExecOptions,
  timeline: Timeline,
  over: AbortSignal,
): Promise<Pick<Outcome, 'faults' | 'healedAt'>> {
  const faults: string[] = [];
  for (const { afterMs, forMs, action, family, body, node } of faultSchedule(
    seed,
    nodes,
    kinds,
    protocols.length > 0,
  )) {
    await wait(afterMs, over);
    const at = timeline.now();
    if (over.aborted || at >= faultMs) break;
    const { done: text } = await cluster.perform<{ readonly done: string }>(action, body);
    faults.push(text);
    process.stderr.write(`chaos exec: ${(at / 1000).toFixed(1)} s: ${text}\n`);
    await wait(forMs, over);
    const place = node === null ? 'all nodes' : `node${node}`;
    timeline.faults.push({ at, until: timeline.now(), kind: action, text, place, family });
    await cluster.heal({ start: true });
  }
  return { faults, healedAt: timeline.now() };
}

/** Null: passed. */
function failureOf({ end, timedOut, load }: Outcome, timeoutMs: number): string | null {
  if (load.lost > 0 || load.duplicates > 0)
    return `the cluster lost ${load.lost} and duplicated ${load.duplicates} acknowledged records`;
  if (timedOut) return `the command was still running after ${timeoutMs / 1000} s`;
  if (end.signal !== null) return `the command was killed by ${end.signal}`;
  return end.code === 0 ? null : `the command exited with code ${end.code}`;
}

function report(options: ExecOptions, timeline: Timeline, outcome: Outcome): number {
  const { seed, nodes, html, json, command } = options;
  const { faults, load, endedAt, healedAt, end } = outcome;
  const reason = failureOf(outcome, options.timeoutMs);
  const verdict = `${reason === null ? 'PASSED' : 'FAILED'}: ${reason ?? 'the command exited with code 0'}`;
  const notes = [
    `seed ${seed}: ${faults.length} ${faults.length === 1 ? 'fault' : 'faults'} in ${(endedAt / 1000).toFixed(1)} s; ${timeline.failedRequests} of the command's requests failed, lost their response or were redelivered`,
    `background load: ${load.acknowledged} records acknowledged, ${load.readable} readable, ${load.lost} lost`,
    ...(faults.length === 0 ? ['warning: the command ended before the first fault'] : []),
    ...(timeline.requests === 0
      ? ['warning: the command wrote and read nothing; does it use FLOTILLA_BOOTSTRAP?']
      : []),
  ];
  const picture = timeline.picture({
    title: `Flotilla, chaos exec: ${command.join(' ')}`,
    notes: reason === null ? [verdict, ...notes] : notes,
    nodes,
    healedAt: healedAt < endedAt ? healedAt : null,
    failure: reason === null ? null : { at: endedAt, text: verdict },
  });
  writeFileSync(html, pageOf(picture));
  (json ? process.stderr : process.stdout).write(`${[verdict, ...notes, `timeline: ${html}`].join('\n  ')}\n`);
  const { acknowledged, lost } = load;
  const summary = { seed, passed: reason === null, reason, exitCode: end.code, faults, acknowledged, lost, html };
  if (json) process.stdout.write(`${JSON.stringify(summary)}\n`);
  return reason === null ? EXIT.nothing : EXIT.violation;
}
