/** `flotilla/log` on real files, sockets and processes, and beside a real broker. */
import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { openLog, recoverLog, restoreLog } from '../../src/log/index.ts';
import { bytes, contents, rejection } from '../log/harness.ts';
import { CURRENT_BUILD, programOf } from './compatibility/builds.ts';
import { FAULT_FIXTURES, verifyFaultSample } from './compatibility/fault-sample.ts';
import { LOG_FIXTURES, openSample, verifyLogSample } from './compatibility/log-sample.ts';
import { freeBasePort } from './free-ports.ts';

const run = promisify(execFile);

function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), 'flotilla-log-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

function program(options: object, body: string): string[] {
  const entry = JSON.stringify(join(process.cwd(), 'dist/lib/src/log/index.js'));
  const source = `const { openLog } = await import(${entry}); const log = await openLog(${JSON.stringify(options)}); ${body}`;
  return ['--input-type=module', '-e', source];
}

it('locks its directory, recovers from kill -9, and lets the process exit after close', async () => {
  const root = scratch();
  const port = await freeBasePort(3);
  const voters = [1, 2, 3].map((id) => `${id}@127.0.0.1:${port + id - 1}`);
  const options = (id: number) => ({ id, directory: join(root, `${id}`), voters });
  const [one, two] = await Promise.all([openLog(options(1)), openLog(options(2))]);
  onTestFinished(async () => void (await Promise.all([one.close(), two.close()])));
  const child = spawn(
    process.execPath,
    program(options(3), `await log.append(Buffer.from('first')); console.log('appended');`),
  );
  onTestFinished(() => void child.kill('SIGKILL'));
  await once(child.stdout, 'data');
  expect((await rejection(openLog(options(3)))).code).toBe('directory-in-use');
  symlinkSync(join(root, '1'), join(root, 'alias'));
  expect((await rejection(openLog({ ...options(1), directory: join(root, 'alias') }))).code).toBe('directory-in-use');
  child.kill('SIGKILL');
  await once(child, 'exit');
  await two.append(bytes('second'));
  const body = `
    await log.append(Buffer.from('third'));
    const entries = log.read();
    for (let count = 0; count < 3; count += 1) console.log(String((await entries.next()).value.data));
    const follower = entries.next();
    const pending = log.append(Buffer.from('fourth')).catch((error) => error.code);
    await Promise.all([log.close(), follower]);
    console.log(await pending);`;
  expect(await run(process.execPath, program(options(3), body))).toEqual({
    stdout: 'first\nsecond\nthird\nclosed\n',
    stderr: '',
  });
  expect(await contents(one)).toEqual(['first', 'second', 'third']);
});

it("keeps its directory and its port apart from a broker's", async () => {
  const root = scratch();
  const port = await freeBasePort(4);
  const node = (directory: string): string[] => {
    const ports = ['kafka', 'peer', 'admin'].map((name, index) => `${name}.port=${port + index}`);
    const settings = ['node.id=1', 'host=127.0.0.1', `data.dir=${join(root, directory)}`, ...ports];
    return [programOf(CURRENT_BUILD), 'node', ...settings.flatMap((setting) => ['-X', setting])];
  };
  const broker = spawn(process.execPath, node('broker'));
  onTestFinished(() => void broker.kill('SIGKILL'));
  await new Promise<void>((resolve) => {
    for (const stream of [broker.stdout, broker.stderr])
      stream.on('data', (line) => String(line).includes('serving') && resolve());
  });
  const voters = [`1@127.0.0.1:${port + 1}`, `2@127.0.0.1:${port + 3}`];
  expect((await rejection(openLog({ id: 2, directory: join(root, 'broker'), voters }))).message).toContain(
    'of a Flotilla broker',
  );
  const log = await openLog({ id: 2, directory: join(root, 'log'), voters, timeoutMs: 200 });
  const refusal = async (): Promise<string> => (await rejection(log.bounds())).message;
  await expect.poll(refusal, { timeout: 30_000 }).toMatch(/node 1 at \S+ failed the handshake .*cluster id/);
  await log.close();
  broker.kill('SIGKILL');
  await once(broker, 'exit');
  await expect(run(process.execPath, node('log'))).rejects.toMatchObject({
    code: 78,
    stderr: expect.stringContaining('embedded-log'),
  });
});

it('restores a backup that was made under load, and recovers the restored directory', async () => {
  const root = scratch();
  const place = async (id: number) => ({
    id,
    directory: join(root, `${id}`),
    voters: [`${id}@127.0.0.1:${await freeBasePort(1)}`],
  });
  const [one, two, three] = [await place(1), await place(2), await place(3)];
  const machine = { initial: (): string[] => [], apply: (state: string[], text: string) => state.push(text) };
  const log = await openLog({ ...one, machine, snapshotEveryBytes: 100_000 });
  const write = async (): Promise<void> => {
    for (let count = 0; count < 50; count += 1) await log.submit('x'.repeat(50_000));
  };
  await write();
  await Promise.all([write(), log.backup(join(root, 'backup'))]);
  await log.close();
  await restoreLog({ ...two, from: join(root, 'backup') });
  const restored = await openLog({ ...two, machine });
  const count = await restored.submit('restored');
  await restored.close();
  expect(count).toBeGreaterThan(50);
  await recoverLog({ ...three, from: two.directory });
  const recovered = await openLog({ ...three, machine });
  onTestFinished(() => recovered.close());
  expect(await recovered.submit('recovered')).toBe(count + 1);
});

it.each(readdirSync(LOG_FIXTURES))('opens the directories in %s with all their data', async (archive) => {
  const root = scratch();
  execFileSync('tar', ['-xzf', join(LOG_FIXTURES, archive), '-C', root]);
  const nodes = await openSample(root);
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.close()))));
  await expect(verifyLogSample(nodes)).resolves.toBeUndefined();
});

it.each(readdirSync(FAULT_FIXTURES))('reads the backup, the restored group and the metadata in %s', async (archive) => {
  const root = scratch();
  execFileSync('tar', ['-xzf', join(FAULT_FIXTURES, archive), '-C', root]);
  await expect(verifyFaultSample(root)).resolves.toBeUndefined();
});

it('serves a client that has no native addons and starts first, and lets it exit after close', async () => {
  const address = `127.0.0.1:${await freeBasePort(1)}`;
  const source = `
    import { connectLog } from 'flotilla/log';
    const connecting = connectLog({ servers: ['${address}'] });
    setTimeout(() => console.log('waiting'), 100).unref();
    const client = await connecting;
    await client.append(Buffer.from('remote'));
    await client.close();`;
  const running = run(process.execPath, ['--no-addons', '--input-type=module', '-e', source]);
  onTestFinished(() => void running.child.kill('SIGKILL'));
  await Promise.race([running, new Promise((resolve) => running.child.stdout?.once('data', resolve))]);
  const log = await openLog({ id: 1, directory: scratch(), voters: [`1@${address}`] });
  onTestFinished(() => log.close());
  await running;
  expect(await contents(log)).toEqual(['remote']);
});
