/**
 * `npm run task -- log:large-state [--megabytes 1024] [--capture]`: a fourth voter joins three processes that hold a large state,
 * while commands continue. Exits with 1 if a command waits a second during the join, if the replicas' hashes differ, or if a
 * process ever held much more than one copy of the state. It needs five times the state in memory, and eight times on disk.
 */
import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { freePorts } from '../../src/platform/runtime/port-reservation.ts';
import { nodeRandom } from '../../src/platform/runtime/node-random.ts';
import { serveReplica, VALUE_BYTES } from './replica.ts';
import type { Load, Replica, ReplicaOptions } from './replica.ts';

const MIB = 1 << 20;
const WAIT_MAX_MS = 1000;
/** V8's young generation and the log's buffers, which do not grow with the state. */
const FIXED_BYTES = 128 * MIB;

class ReplicaProcess {
  readonly child: ChildProcess;
  readonly exited: Promise<unknown>;

  constructor(options: ReplicaOptions, megabytes: number) {
    const execArgv = [`--max-old-space-size=${megabytes * 3 + 1024}`];
    this.child = fork(import.meta.filename, ['--replica', JSON.stringify(options)], { execArgv });
    this.exited = once(this.child, 'exit');
  }

  async call<Name extends keyof Replica>(
    name: Name,
    ...args: Parameters<Replica[Name]>
  ): Promise<Awaited<ReturnType<Replica[Name]>>> {
    this.child.send([name, ...args]);
    const died = this.exited.then(() => Promise.reject(new Error(`a replica exited during ${name}`)));
    const [{ result }] = (await Promise.race([once(this.child, 'message'), died])) as [
      { result: Awaited<ReturnType<Replica[Name]>> },
    ];
    return result;
  }
}

function describeLoad({ commands, seconds, longestMs }: Load): string {
  return `${seconds.toFixed(1)} s, ${Math.round(commands / seconds)} commands/s meanwhile, longest wait ${Math.round(longestMs)} ms`;
}

/** Returns the targets that were missed. */
async function run(start: (id: number) => ReplicaProcess, newVoter: string, megabytes: number): Promise<string[]> {
  const [first, ...others] = [start(1), start(2), start(3)] as const;
  const values = (megabytes * MIB) / VALUE_BYTES;
  await first.call('fill', values);
  // The second snapshot trims the log up to the first, so the new voter cannot replay it.
  await first.call('snapshot');
  await Promise.all(others.map((replica) => replica.call('keys')));
  await first.call('startLoad');
  const { bytes } = await first.call('snapshot');
  console.log(`snapshot of ${Math.round(bytes / MIB)} MiB: ${describeLoad(await first.call('finishLoad'))}`);
  for (const replica of others) while ((await replica.call('status')).logStart === 0) await replica.call('keys');

  await first.call('startLoad');
  const joiner = start(4);
  await first.call('addVoter', newVoter);
  const keys = await joiner.call('keys');
  const load = await first.call('finishLoad');
  console.log(`join: ${describeLoad(load)}`);

  const missed = load.longestMs > WAIT_MAX_MS ? ['a command waited too long during the join'] : [];
  if (keys !== values) missed.push(`the new voter has ${keys} of ${values} keys`);
  const { offset, hash } = await joiner.call('snapshot');
  for (const replica of [first, ...others, joiner]) {
    let status = await replica.call('status');
    while ((status.machine?.snapshot?.offset ?? 0) < offset)
      status = await replica.call('keys').then(() => replica.call('status'));
    const peak = await replica.call('peakBytes');
    console.log(
      `node ${status.id} (${status.role}): peak ${Math.round(peak / MIB)} MiB, hash ${status.machine?.snapshot?.hash}`,
    );
    if (status.machine?.snapshot?.hash !== hash) missed.push(`node ${status.id} has another state than the new voter`);
    if (peak > 1.4 * bytes + FIXED_BYTES) missed.push(`node ${status.id} held more than one copy of the state`);
  }
  return missed;
}

async function main(megabytes: number, capture: boolean): Promise<void> {
  if (!Number.isInteger(megabytes) || megabytes < 1) throw new Error('--megabytes must be a positive integer');
  const addresses = (await freePorts(4, '127.0.0.1', nodeRandom())).map((port) => `127.0.0.1:${port}`);
  const members = addresses.map((address, index) => `${index + 1}@${address}`);
  const root = mkdtempSync(join(tmpdir(), 'flotilla-large-state-'));
  const replicas: ReplicaProcess[] = [];
  const start = (id: number): ReplicaProcess => {
    const options = {
      id,
      directory: join(root, String(id)),
      voters: members.slice(0, 3),
      listen: addresses[id - 1] ?? '',
      capture,
    };
    const replica = new ReplicaProcess(options, megabytes);
    replicas.push(replica);
    return replica;
  };
  try {
    const missed = await run(start, members[3] ?? '', megabytes);
    console.log(missed.length === 0 ? 'all targets met' : missed.join('\n'));
    process.exitCode = missed.length === 0 ? 0 : 1;
  } finally {
    for (const { child } of replicas) child.kill('SIGKILL');
    await Promise.all(replicas.map(({ exited }) => exited));
    rmSync(root, { recursive: true, force: true });
  }
}

const { values: flags } = parseArgs({
  options: {
    megabytes: { type: 'string', default: '1024' },
    capture: { type: 'boolean', default: false },
    replica: { type: 'string' },
  },
});
if (flags.replica === undefined) await main(Number(flags.megabytes), flags.capture);
else serveReplica(JSON.parse(flags.replica) as ReplicaOptions);
