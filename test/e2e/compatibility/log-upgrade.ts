/**
 * `npm run task -- log:upgrade`: a group of real processes goes from the last release to this tree, node by node and under load.
 * One node goes back and forth, and then the machine's version rises. No command may be lost, applied twice or moved.
 */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { openLog } from '../../../src/log/index.ts';
import type { LogError, LogOptions, Machine } from '../../../src/log/index.ts';
import { freeBasePort } from '../free-ports.ts';
import { lastRelease } from './builds.ts';
import { deployInMixedGroup } from './log-mixed-deployment.ts';
import { libraryOf } from './log-sample.ts';

const IDS = [1, 2, 3];
const WRITERS = 8;
const COMMANDS_PER_STEP = 300;
const MIGRATED = 'migrated';

const first: Machine<string[], string, number> = { initial: () => [], apply: (state, name) => state.push(name) - 1 };
const second = { ...first, version: 2, minVersion: 1, migrate: (state: unknown) => [...(state as string[]), MIGRATED] };

type Request = 'lead' | 'upgrade' | 'pause' | 'read' | 'close';

async function runNode(options: LogOptions, release: string | null): Promise<void> {
  const open = release === null ? openLog : (await libraryOf(release)).openLog;
  const log = await open({ ...options, machine: release === null ? second : first, snapshotEveryBytes: 16_384 });
  let [count, last] = [0, Infinity];
  const writers = Array.from({ length: WRITERS }, async () => {
    for (count += 1; count < last; count += 1) {
      const name = `${process.pid}/${count}`;
      await log.submit(name).then(
        (position) => process.send?.({ name, position }),
        (error: LogError) => assert.equal(error.code, 'closed', error.message),
      );
      await sleep(10);
    }
  });
  const calls: Record<Request, () => Promise<unknown>> = {
    lead: () => log.transferLeadership(options.id),
    upgrade: () => log.upgrade(),
    pause: () => Promise.all(writers),
    read: () => log.snapshot().then(() => log.query((state) => ({ state, problems: log.status().problems }))),
    close: () => log.close(),
  };
  process.on('disconnect', () => process.exit());
  process.on('message', (request: Request) => {
    if (request === 'pause' || request === 'close') last = 0;
    void calls[request]()
      .catch(String)
      .then((reply) => process.send?.({ reply }));
  });
}

async function upgradeGroup(release: string, root: string): Promise<void> {
  const port = await freeBasePort(IDS.length);
  const voters = IDS.map((id) => `${id}@127.0.0.1:${port + id - 1}`);
  const nodes = new Map<number, ChildProcess>();
  const acknowledged: { readonly id: number; readonly name: string; readonly position: number }[] = [];
  const nodeOf = (id: number): ChildProcess => nodes.get(id) ?? assert.fail(`no node ${id}`);
  const start = (id: number, build: string | null): void => {
    const options = { id, voters, directory: join(root, String(id)) };
    const child = fork(fileURLToPath(import.meta.url), ['--node', JSON.stringify([options, build])]);
    child.on('exit', (code) => assert.ok(child.killed, `node ${id} exited with ${code}`));
    child.on('message', ({ name, position, reply }: { name?: string; position: number; reply: unknown }) =>
      name === undefined ? child.emit('reply', reply) : acknowledged.push({ id, name, position }),
    );
    nodes.set(id, child);
  };
  const ask = async (id: number, request: Request): Promise<unknown> => {
    nodeOf(id).send(request);
    return (await once(nodeOf(id), 'reply'))[0];
  };
  const kill = (id: number): Promise<unknown> =>
    Promise.all([once(nodeOf(id), 'close'), Promise.resolve(nodeOf(id).kill('SIGKILL'))]);
  const load = async (ids: readonly number[]): Promise<void> => {
    const from = acknowledged.length;
    const isDone = (node: number): boolean =>
      acknowledged.slice(from).filter(({ id }) => id === node).length >= COMMANDS_PER_STEP;
    while (!ids.every(isDone)) await sleep(100);
  };
  const replace = async (id: number, how: 'close' | 'kill', build: string | null): Promise<void> => {
    if (how === 'close') await ask(id, 'close');
    await kill(id);
    await load(IDS.filter((other) => other !== id));
    start(id, build);
    await load(IDS);
    console.log(
      `node ${id}: ${how}, then ${build === null ? 'this tree' : 'the release'}; leader: ${String(await ask(id, 'lead'))}`,
    );
  };

  for (const id of IDS) start(id, release);
  await load(IDS);
  await replace(1, 'close', null);
  await replace(2, 'kill', null);
  assert.match(String(await ask(1, 'upgrade')), /node 3 supports only up to version 1/);
  await replace(1, 'close', release);
  await replace(2, 'kill', release);
  for (const id of IDS) await replace(id, id === 1 ? 'kill' : 'close', null);
  assert.equal(await ask(2, 'upgrade'), 2);
  await replace(3, 'kill', null);
  await Promise.all(IDS.map((id) => ask(id, 'pause')));
  const { state } = (await ask(1, 'read')) as { readonly state: readonly string[] };
  for (const id of IDS) assert.deepEqual(await ask(id, 'read'), { state, problems: [] });
  assert.equal(new Set(state).size, state.length, 'a command was applied twice');
  assert.ok(state.includes(MIGRATED));
  for (const { name, position } of acknowledged) assert.equal(state[position], name);
  await Promise.all(IDS.map(kill));
  console.log(`${acknowledged.length} commands acknowledged; none lost, moved or applied twice`);
}

const [argument, json = ''] = process.argv.slice(2);
if (argument === '--node') await runNode(...(JSON.parse(json) as Parameters<typeof runNode>));
else {
  const root = mkdtempSync(join(tmpdir(), 'flotilla-log-upgrade-'));
  const release = lastRelease();
  await upgradeGroup(release, root);
  await deployInMixedGroup((await libraryOf(release)).openLog, root);
  rmSync(root, { recursive: true });
}
