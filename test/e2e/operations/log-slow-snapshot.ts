/**
 * `npm run task -- log:slow-snapshot [object|save] [RELEASE IDS]`: three real processes with TLS take snapshots that block their event
 * loops. The leader must stay, and be replaced if it stops meanwhile. The nodes in IDS, such as `2,3`, run RELEASE.
 * VERBOSE=1 prints their logs.
 */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { nodeRequest, openAuthority, writeCertificate } from '../../../src/cli/certificates/security-directory.ts';
import { openLog } from '../../../src/log/index.ts';
import type { LogOptions, Machine } from '../../../src/log/index.ts';
import { resolveBuild } from '../compatibility/builds.ts';
import { libraryOf } from '../compatibility/log-sample.ts';
import { freeBasePort } from '../free-ports.ts';

const IDS = [1, 2, 3];
const KEYS = 1_000_000;
const KEYS_PER_COMMAND = 5000;
const SAVE_MS = 6000;

type State = Record<string, unknown>;
type Request = 'lead' | 'fill' | 'slow' | 'fast' | 'snapshot' | 'write' | 'report';

async function runNode(options: LogOptions, kind: string, release: string | null): Promise<void> {
  let [saveMs, changes] = [0, 0];
  const machine: Machine<State, number | null, void> = {
    initial: () => ({}),
    apply(state, from) {
      if (from !== null)
        for (let key = from; key < from + KEYS_PER_COMMAND; key += 1) state[`user${key}`] = { balance: key };
    },
    ...(kind === 'save' && {
      save(state: State) {
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, saveMs);
        return [Buffer.from(JSON.stringify(state))];
      },
      restore: (chunks: AsyncIterable<Buffer>) => json(chunks) as Promise<State>,
    }),
  };
  const logger: LogOptions['logger'] = (_level, message, fields) => {
    if (process.env['VERBOSE'] === '1')
      console.log(new Date().toISOString(), options.id, message, JSON.stringify(fields));
  };
  const log = await (release === null ? openLog : (await libraryOf(release)).openLog)({
    ...options,
    machine,
    logger,
    snapshotEveryMs: 3_600_000,
  });
  const delay = monitorEventLoopDelay();
  delay.enable();
  log.onLeadership(() => (changes += 1));
  const calls: Record<Request, () => unknown> = {
    lead: () => log.transferLeadership(options.id),
    async fill() {
      for (let from = 0; from < KEYS; from += KEYS_PER_COMMAND) await log.submit(from);
    },
    slow: () => (saveMs = SAVE_MS),
    fast: () => (saveMs = 0),
    snapshot: () => void log.snapshot(),
    write: () => log.submit(null),
    report() {
      const report = { changes, blockedMs: Math.round(delay.max / 1e6) };
      changes = 0;
      delay.reset();
      return report;
    },
  };
  process.on('disconnect', () => process.exit());
  process.on(
    'message',
    (request: Request) => void Promise.resolve(calls[request]()).then((reply) => process.send?.(reply ?? {})),
  );
  process.send?.({});
}

async function timed(work: Promise<unknown>): Promise<number> {
  const start = performance.now();
  await work;
  return Math.round(performance.now() - start);
}

async function runGroup(kind: string, releaseOf: (id: number) => string | null): Promise<void> {
  const root = mkdtempSync(join(tmpdir(), 'flotilla-slow-snapshot-'));
  const tls = { certificate: join(root, 'node.pem'), ca: join(root, 'ca.crt') };
  await writeCertificate(tls.certificate, await openAuthority(root, 'create'), nodeRequest([], 1));
  const port = await freeBasePort(IDS.length);
  const voters = IDS.map((id) => `${id}@127.0.0.1:${port + id - 1}`);
  const nodes = IDS.map((id) => {
    const options = { id, voters, tls, directory: join(root, String(id)), timeoutMs: 120_000 };
    return fork(fileURLToPath(import.meta.url), ['--node', JSON.stringify([options, kind, releaseOf(id)])]);
  });
  process.on('exit', () => {
    for (const node of nodes) node.kill('SIGKILL');
    rmSync(root, { recursive: true, maxRetries: 5 });
  });
  for (const node of nodes) node.on('exit', (code) => assert.equal(code, null, 'a node has exited'));
  const ask = async (id: number, request: Request): Promise<Record<string, number>> => {
    const node = nodes[id - 1] ?? assert.fail(`no node ${id}`);
    node.send(request);
    return (await once(node, 'message'))[0] as Record<string, number>;
  };
  const all = (request: Request): Promise<Record<string, number>[]> => Promise.all(IDS.map((id) => ask(id, request)));
  const begin = async (slow: readonly number[]): Promise<void> => {
    await all('write');
    await ask(1, 'lead');
    for (const id of IDS) await ask(id, slow.includes(id) ? 'slow' : 'fast');
    await all('write');
    await all('report');
    if (slow.length > 0) console.log(`snapshot, slow on nodes ${slow.join(', ')}`);
    if (slow.length > 0) await ask(2, 'snapshot');
    await sleep(100);
  };

  await Promise.all(nodes.map((node) => once(node, 'message')));
  if (kind === 'object') await ask(1, 'fill');
  for (const slow of kind === 'object' ? [IDS] : [[1], [2, 3], IDS]) {
    await begin(slow);
    const waitedMs = await timed(all('write'));
    await sleep(1500);
    const reports = await all('report');
    const [blocked, changes] = ['blockedMs', 'changes'].map((name) => reports.map((report) => report[name]).join(', '));
    console.log(
      `event loops blocked for ${blocked} ms; commands waited ${waitedMs} ms; leadership changes: ${changes}`,
    );
    if (changes !== '0, 0, 0') process.exitCode = 1;
  }
  const stops = [
    ['SIGSTOP', []],
    ['SIGSTOP', [1]],
    ['SIGKILL', [1]],
  ] as const;
  for (const [signal, slow] of kind === 'object' ? [] : stops) {
    await begin(slow);
    await sleep(2000);
    nodes[0]?.kill(signal);
    const ms = await timed(ask(2, 'write'));
    console.log(
      `${signal} of the leader ${slow.length > 0 ? 'during' : 'without'} a snapshot: the next command took ${ms} ms`,
    );
    nodes[0]?.kill('SIGCONT');
  }
  process.exit();
}

const [kind = 'object', argument = '', ids = ''] = process.argv.slice(2);
if (kind === '--node') await runNode(...(JSON.parse(argument) as Parameters<typeof runNode>));
else {
  assert.ok(kind === 'object' || kind === 'save', `expected object or save, not ${kind}`);
  await runGroup(kind, (id) => (ids.split(',').includes(String(id)) ? resolveBuild(argument) : null));
}
