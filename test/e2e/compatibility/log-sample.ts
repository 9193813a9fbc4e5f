/** Embedded logs on three nodes, with every kind of stored state: written into a fixture, and verified by later releases. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { openLog } from '../../../src/log/index.ts';
import type * as Library from '../../../src/log/index.ts';
import type { Machine } from '../../../src/log/index.ts';
import { freeBasePort } from '../free-ports.ts';
import { verifyVersionsSample, VERSIONS_SAMPLE } from './log-versions-sample.ts';

export const LOG_FIXTURES = 'test/fixtures/embedded-logs';

/** `flotilla/log` of a built tree. */
export async function libraryOf(build: string): Promise<typeof Library> {
  const entry = pathToFileURL(join(build, 'dist/lib/src/log/index.js')).href;
  return (await import(entry)) as typeof Library;
}

type State = Map<string, unknown>;

const machine: Machine<State, { readonly key: string; readonly value: unknown }, number> = {
  version: 2,
  initial: () => new Map(),
  apply(state, { key, value }) {
    if (key === '') throw new Error('empty key');
    return state.set(key, value).size;
  },
};

const VALUES = {
  set: new Set(['a', 1.5]),
  bytes: Buffer.from([0, 255]),
  big: 2n ** 70n,
  date: new Date(86_400_000),
  nested: [{ é: null }],
};
/** The same values in a snapshot and in the commands after it. */
const STATE = ['snapshot', 'log'].map((place) =>
  Object.entries(VALUES).map(([key, value]) => [`${place} ${key}`, value] as const),
);
/** Large enough for the journal to refer to its segment. */
const LARGE = 'x'.repeat(300_000);

/** Has its own encoding and hash, and keeps what `context` gave each command. */
const recorder: Machine<string[], null, string[]> = {
  initial: () => [],
  apply(state, _command, { index, timestamp, random }) {
    state.push(`${index} ${timestamp} ${random()}`);
    return state;
  },
  capture: (state) => [...state],
  hash: (state) => state.at(-1) ?? 'empty',
  save: (state) => state.map((line) => Buffer.from(line)),
  async restore(chunks) {
    const state = [];
    for await (const chunk of chunks) state.push(String(chunk));
    return state;
  },
};
/** The states of the recorders. The first archive has none. */
const RECORDED = 'recorded.json';

async function openNode(open: typeof openLog, root: string, id: number, port: number) {
  const voters = [1, 2, 3].map((each) => `${each}@127.0.0.1:${port + each - 1}`);
  const options = { id, directory: join(root, `node-${id}`), voters, relocated: true };
  const events = await open({ ...options, name: 'events' });
  const store = await open({ ...options, name: 'store', machine });
  const recorders = [
    await open({ ...options, name: 'with-snapshot', machine: recorder }),
    await open({ ...options, name: 'without-snapshot', machine: recorder }),
  ];
  const close = () => Promise.all([events, store, ...recorders].map((log) => log.close()));
  return { root, events, store, recorders, member: voters[id - 1] ?? '', close };
}

export async function openSample(root: string, open = openLog) {
  const port = await freeBasePort(3);
  const node = (id: number) => openNode(open, root, id, port);
  return await Promise.all([node(1), node(2), node(3)]);
}

type Sample = Awaited<ReturnType<typeof openSample>>;

export async function writeLogSample([{ root, events, store, recorders }, second, third]: Sample): Promise<void> {
  await Promise.all(recorders.flatMap((log) => [log.submit(null), log.submit(null)]));
  await recorders[0]?.snapshot();
  writeFileSync(
    join(root, RECORDED),
    JSON.stringify(await Promise.all(third.recorders.map((log) => log.submit(null)))),
  );
  await events.setPreferredLeader(2);
  await events.append(Buffer.from('trimmed'));
  const [, kept = 0] = await events.appendBatch([Buffer.from('trimmed too'), Buffer.from('kept')]);
  await events.trim(kept);
  await assert.rejects(events.append(Buffer.from('refused'), { after: null }), { code: 'conflict' });
  await second.events.appendBatch([Buffer.alloc(0), Buffer.from(LARGE)], { after: kept });
  await store.snapshot();
  for (const [index, pairs] of STATE.entries()) {
    for (const [key, value] of pairs) await second.store.submit({ key, value });
    await assert.rejects(store.submit({ key: '', value: null }), { code: 'rejected' });
    if (index === 0) await store.snapshot();
  }
  await store.setPreferredLeader(1);
  await Promise.all([events.removeVoter(3), store.removeVoter(3)]);
  await Promise.all([events.addVoter(third.member), store.addLearner(third.member)]);
  for (const node of [second, third]) await Promise.all([node.events.bounds(), node.store.query(() => null)]);
}

export async function verifyLogSample(nodes: Sample): Promise<void> {
  const path = join(nodes[0].root, RECORDED);
  const recorded: unknown = existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : [[], []];
  for (const { events, store, recorders } of nodes) {
    assert.deepEqual(await Promise.all(recorders.map((log) => log.query((state) => state))), recorded);
    const texts = [];
    for await (const { data } of events.read({ follow: false })) texts.push(Buffer.from(data).toString());
    assert.deepEqual(texts, ['kept', '', LARGE]);
    await assert.rejects(events.get(0), { code: 'trimmed' });
    assert.deepEqual(await store.query((state) => state), new Map<string, unknown>(STATE.flat()));
    assert.deepEqual([events.status().preferredLeader, store.status().preferredLeader], [2, 1]);
    const votersOf = (log: typeof events | typeof store): number[] =>
      log.status().members.flatMap(({ id, role }) => (role === 'learner' ? [] : id));
    assert.deepEqual(
      [votersOf(events), votersOf(store)],
      [
        [1, 2, 3],
        [1, 2],
      ],
    );
  }
  const [{ root, events, store }] = nodes;
  if (existsSync(join(root, VERSIONS_SAMPLE))) await verifyVersionsSample(root);
  await events.append(Buffer.from('new'), { after: (await events.bounds()).last });
  assert.equal(await store.submit({ key: 'new', value: 1 }), STATE.flat().length + 1);
}
