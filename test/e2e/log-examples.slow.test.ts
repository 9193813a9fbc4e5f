/** The examples of `flotilla/log`, each as three processes of which the leader or a replica is killed. */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, onTestFinished, test } from 'vitest';
import { until } from './deadline.ts';
import { freeBasePort } from './free-ports.ts';

const IDS = [1, 2, 3];

/** Node `id` gets port `base + 100 + id - 1` as its third argument. */
async function start(
  example: string,
): Promise<{ readonly nodes: ChildProcess[]; readonly lines: string[]; readonly base: number }> {
  const base = await freeBasePort(3);
  const folder = mkdtempSync(join(tmpdir(), 'flotilla-example-'));
  const env = { ...process.env, VOTERS: IDS.map((id) => `${id}@127.0.0.1:${base + id - 1}`).join() };
  const lines: string[] = [];
  const nodes = IDS.map((id) => {
    const args = [resolve('examples', example), String(id), join(folder, String(id)), String(base + 99 + id)];
    const node = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'inherit'] });
    createInterface({ input: node.stdout }).on('line', (line) => lines.push(line));
    return node;
  });
  const closed = nodes.map((node) => once(node, 'close'));
  onTestFinished(async () => {
    for (const node of nodes) node.kill('SIGKILL');
    await Promise.all(closed);
    rmSync(folder, { recursive: true });
  });
  return { nodes, lines, base };
}

async function stop(node: ChildProcess | undefined, signal: NodeJS.Signals): Promise<unknown> {
  node?.kill(signal);
  return (await once(node as ChildProcess, 'exit'))[0];
}

test('the key-value store does compare-and-set, expires leases and survives a kill', async () => {
  const { nodes, lines, base } = await start('key-value/server.js');
  await until('three listeners', 30_000, () => lines.length === 3);
  const call = async (id: number, request: string | object): Promise<Record<string, unknown>> => {
    const url = `http://127.0.0.1:${base + 99 + id}/`;
    const response = await (typeof request === 'string'
      ? fetch(url + request)
      : fetch(url, { method: 'POST', body: JSON.stringify(request) }));
    return { status: response.status, ...((await response.json()) as object) };
  };
  const racers = await Promise.all(IDS.map((id) => call(id, { op: 'put', key: 'owner', value: id, ifRevision: 0 })));
  expect(racers.filter(({ status }) => status === 409)).toHaveLength(2);
  const winner = racers.findIndex(({ ok }) => ok === true) + 1;
  await stop(nodes[0], 'SIGKILL');
  const { value, revision } = await call(2, 'owner');
  expect(value).toBe(winner);

  const { lease } = await call(2, { op: 'grant', ttl: 600_000 });
  expect(await call(3, { op: 'put', key: 'owner', value: 'leased', lease, ifRevision: revision })).toMatchObject({
    status: 200,
  });
  expect(await call(3, { op: 'renew', lease })).toMatchObject({ status: 200 });
  await call(3, { op: 'revoke', lease });
  expect(await call(2, 'owner')).toMatchObject({ status: 404 });
  expect(await call(3, { op: 'renew', lease })).toMatchObject({
    status: 400,
    error: expect.stringContaining('expired'),
  });

  await until('a key under a short lease', 30_000, async () => {
    const short = await call(2, { op: 'grant', ttl: 300 });
    return (await call(2, { op: 'put', key: 'session', value: 1, lease: short['lease'] }))['ok'] === true;
  });
  await until('its expiry', 30_000, async () => (await call(3, 'session'))['status'] === 404);
  expect(await stop(nodes[1], 'SIGTERM')).toBe(0);
});

test('the singleton worker moves to another node in a higher term, and no job runs twice', async () => {
  const { nodes, lines } = await start('singleton-worker.mjs');
  const jobs = (): number[][] => lines.map((line) => (line.match(/\d+/g) ?? []).map(Number));
  const [first = 0, , firstTerm = 0] = await until('the first job', 30_000, () => jobs().at(-1));
  await stop(nodes[first - 1], 'SIGKILL');
  const [next = 0] = await until('a successor', 30_000, () =>
    jobs().find(([node, , term = 0]) => node !== first && term > firstTerm),
  );
  expect(await stop(nodes[next - 1], 'SIGTERM')).toBe(0);
  expect(new Set(jobs().map(([, job]) => job)).size).toBe(lines.length);
});
