/** The systems that a changing load runs on: a cluster of this build, and at most one other. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { flotillaProgram } from '../../../chaos/live/node-program.ts';
import { startCluster } from '../../../chaos/testing.ts';
import type { RunningCluster } from '../bench-target.ts';
import { withProbe } from '../probe.ts';
import type { WorkloadOptions } from '../workloads/workload.ts';

/** It waits for a signal, because V8 would refuse the start's code cache with these flags. */
const TRACE_PROBE = `
process.on('SIGWINCH', () => {
  const flags = ['redirect-code-traces', 'redirect-code-traces-to=' + __dirname + '/' + process.pid, 'trace-opt', 'trace-deopt'];
  for (const flag of flags) require('node:v8').setFlagsFromString('--' + flag);
});`;

export interface CompilerWork {
  readonly compiled: number;
  /** Compiled functions that V8 gave up, because an assumption failed or a collection took what they refer to. */
  readonly discarded: number;
}

export interface System extends RunningCluster {
  readonly name: string;
  readonly amqpUrls: readonly string[];
  /** Of the average node, since the last call. NaN for a system that is not Flotilla. */
  takeCompilerWork(): CompilerWork;
}

async function startBuild(name: string, program: string, flush: string, stack: AsyncDisposableStack): Promise<System> {
  const directory = mkdtempSync(join(tmpdir(), 'flotilla-traces-'));
  stack.defer(() => rmSync(directory, { recursive: true }));
  const cluster = await startCluster({
    faults: false,
    protocols: 'amqp',
    settings: { flush },
    program: withProbe(program, directory, TRACE_PROBE),
  });
  stack.defer(() => cluster.stop());
  const pids = cluster.nodes.map(({ id }) => cluster.pid(id));
  const traces = pids.map((pid) => join(directory, String(pid)));
  const clearTraces = (): void => traces.forEach((path) => writeFileSync(path, ''));
  clearTraces();
  for (const pid of pids) process.kill(pid, 'SIGWINCH');
  return {
    name,
    pids,
    bootstrap: cluster.bootstrap,
    amqpUrls: cluster.nodes.map(({ amqp }) => `amqp://${amqp}`),
    topicConfig: {},
    takeCompilerWork() {
      const text = traces.map((path) => readFileSync(path, 'latin1')).join('');
      clearTraces();
      const count = (pattern: RegExp): number => (text.match(pattern)?.length ?? 0) / pids.length;
      return {
        compiled: count(/\[completed compiling /g),
        discarded: count(/\[marking dependent code |\[bailout \(kind: deopt-eager/g),
      };
    },
  };
}

/** This build comes first. `stack` stops the clusters. */
export async function openSystems(
  flush: string,
  { otherProgram, running, amqpUrl, pids }: WorkloadOptions,
  stack: AsyncDisposableStack,
): Promise<readonly System[]> {
  const own = await startBuild('this build', flotillaProgram(), flush === 'unknown' ? 'always' : flush, stack);
  if (otherProgram !== null) return [own, await startBuild('other build', otherProgram, flush, stack)];
  if (running === null && amqpUrl === null) return [own];
  const peer: System = {
    name: 'peer',
    pids,
    bootstrap: running?.bootstrap ?? [],
    amqpUrls: amqpUrl?.split(',') ?? [],
    topicConfig: running?.topicConfig ?? {},
    takeCompilerWork: () => ({ compiled: Number.NaN, discarded: Number.NaN }),
  };
  return [own, peer];
}
