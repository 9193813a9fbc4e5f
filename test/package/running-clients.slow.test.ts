/**
 * Programs on this build's client, and on the last release's, keep running while their cluster is replaced at the same address.
 * `RELEASE` names another commit, or a built directory.
 */
import { rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { manualCluster } from '../../chaos/live/manual-cluster.ts';
import { runCommand } from '../e2e/command.ts';
import { until } from '../e2e/deadline.ts';
import { CURRENT_BUILD, lastRelease } from '../e2e/compatibility/builds.ts';

const TIMEOUT_MS = 90_000;
const SETTINGS = { 'offsets.topic.num.partitions': 1, 'transaction.state.log.num.partitions': 1 };

let clients;
beforeAll(() => {
  const builds = { current: CURRENT_BUILD, released: lastRelease() };
  clients = Object.entries(builds).map(([name, build]) => [name, createRequire(`${build}/`)('flotilla/client')]);
}, 900_000);

/** Each has a topic and a queue of its name. */
async function startProgram(name: string, { connect }, address: string) {
  const [errors, got] = [[], { alone: [], group: [], jobs: [] }];
  const client = await connect(address, { timeout: TIMEOUT_MS, onError: (error) => errors.push(error) });
  onTestFinished(() => client.close({ timeout: 0 }));
  const declare = async () => {
    await client.createTopic(name, { partitions: 1 });
    return client.queue(`${name}-jobs`);
  };
  const queue = await declare();
  await client.consume(name, (message) => got.alone.push(message.text()), { from: 'earliest' });
  await client.consume(name, (message) => got.group.push(message.text()), { group: name });
  queue.work((job) => void got.jobs.push(job.text()));
  const exchange = async (text: string) => {
    await Promise.all([client.produce(name, text), queue.send(text)]);
    await until(`${name} has got ${text}`, TIMEOUT_MS, () => Object.values(got).every((each) => each.includes(text)));
    await until(`${name} has recorded ${text}`, TIMEOUT_MS, async () => {
      const [{ ready, acquired }, { lag }] = [await queue.counts(), await client.groupLag(name)];
      return ready + acquired + lag === 0;
    });
  };
  return {
    got,
    declare,
    exchange,
    moves: () => errors.filter(({ code }) => code === 'INCONSISTENT_CLUSTER_ID').length,
  };
}

it('go on through a restore, and through a restart without data', { timeout: 600_000 }, async () => {
  const nodes = await manualCluster({ slots: 1 });
  const start = () => nodes.start(1, { settings: SETTINGS }).ready();
  const replace = async () => {
    await nodes.stopNodes('SIGKILL');
    rmSync(nodes.dataDirOf(1), { recursive: true });
    await start();
  };
  const backup = async (...args: string[]) =>
    expect(
      await runCommand(['backup', ...args, join(nodes.dataDir, 'backups'), '--bootstrap', nodes.address(1)]),
    ).toMatchObject({ code: 0 });
  onTestFinished(() => nodes.stop());
  await start();
  const programs = await Promise.all(clients.map(([name, library]) => startProgram(name, library, nodes.address(1))));
  const exchange = (text: string) => Promise.all(programs.map((program) => program.exchange(text)));
  const [current] = programs;

  await exchange('saved');
  await backup('create', '--to');
  await replace();
  await backup('restore', '--from');
  await exchange('restored');
  const all = ['saved', 'restored'];
  expect([current.got, current.moves()]).toEqual([{ alone: all, group: all, jobs: all }, 1]);

  await replace();
  await Promise.all(programs.map((program) => program.declare()));
  await exchange('restarted');
  all.push('restarted');
  expect([current.got, current.moves()]).toEqual([{ alone: all, group: all, jobs: all }, 2]);
});
