/** Handler modules in real worker threads. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startRealCluster } from '../../../chaos/live/real-cluster.ts';
import type { RealCluster } from '../../../chaos/live/real-cluster.ts';
import { connect } from '../../../src/client/connect.ts';
import type { Client, WorkOptions } from '../../../src/client/connect.ts';
import { until } from '../deadline.ts';

const MODULE = new URL('./threaded.mjs', import.meta.url);
let cluster: RealCluster;
let client: Client;
beforeAll(async () => {
  cluster = await startRealCluster({ nodes: 1, faults: false });
  client = await connect(cluster.bootstrap);
});
afterAll(async () => {
  await client.close();
  await cluster.stop();
});

async function start(name: string, options: WorkOptions = {}, module = MODULE) {
  const errors: Error[] = [];
  const queue = await client.queue(name, { maxAttempts: 1, keepResults: '1h' });
  const worker = queue.work(module, { ...options, onError: (error) => errors.push(error as Error) });
  const run = async (tag: string, value: unknown = 'abc', more = {}) =>
    queue.result(await queue.send(value, { tag, ...more }));
  return { queue, worker, errors, run, failure: (tag: string) => run(tag).catch((error) => error.errors[0]) };
}

describe.concurrent('a handler in a thread', () => {
  it('gets the whole job, settles it and returns results', async () => {
    const { run, errors } = await start('values');
    const echo = await run('echo', { a: 1 }, { key: 'k', headers: { h: 'v' }, jobId: 'own' });
    expect(echo).toMatchObject({
      value: { a: 1 },
      rawKey: '6b',
      headers: { h: 'v' },
      attempts: 1,
      limit: [1, true],
      jobId: 'own',
      url: 'https://example.org/',
    });
    expect(echo).not.toMatchObject({ threadId: 0 });
    expect([await run('bytes'), await run('ack'), await run('postpone')]).toEqual([Buffer.from('bc'), 'by hand', 1]);
    await expect(run('bigint')).rejects.toThrow('BigInt');
    expect(errors).toEqual([]);
  });

  it('fails only its own job, however it ends', async () => {
    const { run, failure, errors } = await start('failures', { timeout: '2s' });
    expect(await failure('throw')).toMatchObject({
      name: 'TypeError',
      stack: expect.stringMatching(/threaded\.mjs.*Caused by: Error: expired/s),
    });
    expect(await failure('reject')).toMatchObject({ name: 'RangeError', message: 'too large' });
    expect((await failure('misspell')).message).toContain('no option "dealy"');
    expect((await failure('exit')).message).toBe('the worker thread exited with code 0');
    expect((await failure('stray')).name).toBe('SyntaxError');
    expect((await failure('spin')).name).toBe('JobAbortedError');
    expect([await run('ack'), errors.length]).toEqual(['by hand', 5]);
  });

  it('keeps a lock while it blocks for longer', async () => {
    expect(await (await start('blocking', { lock: '2s' })).run('block', 3000)).toBe(1);
  });

  it('hears of a cancellation and of a shutdown, which returns the job', async () => {
    const { queue, worker, errors } = await start('signals');
    const listening = async () => {
      const sent = await queue.send('', { tag: 'listen' });
      await until('it listens', 30_000, async () => (await queue.get(sent)).progress === 'listening');
      return sent;
    };
    await queue.cancel(await listening(), { running: true });
    await listening();
    await worker.stop({ timeout: 0 });
    expect(errors.map(({ message }) => message)).toEqual(['lock-lost true']);
    expect(await queue.receive({ wait: '20s' })).toMatchObject([{ attempts: 1 }]);
  });

  it.each([false, true])('is ended by a cancellation and by a stop while it is busy (signal: %s)', async (reads) => {
    const { queue, worker, errors } = await start(`busy-${reads}`);
    const busy = async () => {
      const sent = await queue.send(reads, { tag: 'busy' });
      await until('it is busy', 30_000, async () => (await queue.get(sent)).progress === false);
      return sent;
    };
    await queue.cancel(await busy(), { running: true });
    await busy();
    await worker.stop({ timeout: 0 });
    expect(errors).toMatchObject([{ kind: 'lock-lost' }, { kind: 'shutdown' }]);
    expect(await queue.receive({ wait: '20s' })).toMatchObject([{ attempts: 1 }]);
  });

  it('does not fail for what an earlier job has left running', async () => {
    const { run, errors } = await start('litter');
    for (const kind of ['throw', 'reject'])
      expect([await run('litter', kind), await run('victim')]).toEqual([undefined, 1]);
    expect(errors.map(({ name }) => name)).toEqual(['SyntaxError', 'SyntaxError']);
  });

  it('stops its worker if it cannot be loaded, without using an attempt', async () => {
    const queue = await client.queue('unloadable');
    await queue.send('');
    await expect(queue.work(new URL('missing.mjs', MODULE)).done).rejects.toThrow(/cannot load the handler .*missing/);
    await expect(queue.work(new URL('data:text/javascript,export const a = 1')).done).rejects.toThrow('default export');
    expect(() => queue.work('./handler.js' as never)).toThrow("a module's file URL");
    expect(() => queue.work(MODULE, { concurrency: 257 })).toThrow('from 1 to 256');
    expect(await queue.peek()).toMatchObject([{ attempts: 0 }]);
  });

  it('uses no attempt while a new thread cannot load the module', async () => {
    const file = join(cluster.dataDir, 'changing.mjs');
    const source = `export { default } from '${MODULE.href}';`;
    writeFileSync(file, source);
    const { run, failure, errors } = await start('reloading', {}, pathToFileURL(file));
    await failure('exit');
    writeFileSync(file, 'throw new Error("the database is down");');
    const result = Promise.allSettled([run('block', 0)]);
    await until('loading fails', 30_000, async () => errors.length > 1);
    writeFileSync(file, source);
    expect(await result).toMatchObject([{ value: 1 }]);
    expect(errors[1].message).toContain('the database is down');
  });

  it('refuses a module that starts its own worker, which would start threads without end', async () => {
    const { worker } = await start('recursive', {}, new URL(`./recursive.mjs?${cluster.bootstrap[0]}`, MODULE));
    await expect(worker.done).rejects.toThrow('inside a handler thread');
  });

  it.each(['commonjs', 'module'])(
    'prints, sees preloaded modules, and lets a %s program end after a timeout',
    async (type) => {
      const file = join(cluster.dataDir, `${type}.cjs`);
      writeFileSync(file, 'exports.default = (job) => { while (job.json()); console.log(1); console.log(two); };');
      const preload = '--import=data:text/javascript,globalThis.two=2';
      const load = type === 'module' ? 'await import' : 'require';
      const program = `(async () => {
      const client = await (${load}('flotilla/client')).connect('${cluster.bootstrap}');
      const queue = await client.queue('${type}', { keepResults: '1h' });
      queue.work((${load}('node:url')).pathToFileURL(${JSON.stringify(file)}), { timeout: '1s' });
      await queue.send(true);
      await queue.result(await queue.send(false));
      await client.close();
    })()`;
      const { stdout } = await promisify(execFile)(process.execPath, [preload, `--input-type=${type}`, '-e', program], {
        timeout: 60_000,
      });
      expect(stdout).toBe('1\n2\n');
    },
  );
});
