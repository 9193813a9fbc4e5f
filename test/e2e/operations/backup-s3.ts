/**
 * `npm run task -- backup:s3 [--server seaweedfs|minio]`: the backup commands against a real S3 server on loopback. Needs `weed` or
 * `minio` on the PATH, or its path in WEED or MINIO.
 *
 * It covers a killed, a resumed and an incremental backup, prune and restore.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { forEachLimited } from '../../../src/backup/index.ts';
import { repositoryPorts } from '../../../src/cli/backup/open-repository.ts';
import { runCommand, startCommand } from '../command.ts';
import { until } from '../deadline.ts';
import '../kafkajs-timer.ts';
import { startS3Server } from '../s3-server.ts';
import { readAll } from '../stock-client.ts';
import { withCluster } from '../with-cluster.ts';

const { values } = parseArgs({ options: { server: { type: 'string', default: 'seaweedfs' } } });
const PATIENCE_MS = 120_000;
const LOCATION = 's3://backups/eu west/a+b&ü';
const folder = mkdtempSync(join(tmpdir(), 'flotilla-s3-'));
const keyFile = join(folder, 'backup.key');
const server = await startS3Server(values.server, 'backups');
const environment = { ...server.environment, AWS_ENDPOINT_URL_S3: `http://127.0.0.1:${server.port}` };
const [TO, FROM] = [
  ['--to', LOCATION, '--key-file', keyFile] as const,
  ['--from', LOCATION, '--key-file', keyFile] as const,
];
const { store } = await repositoryPorts({ to: LOCATION }, environment);

async function flotilla(args: readonly string[], input = ''): Promise<string> {
  const { code, stdout, stderr } = await runCommand(args, { environment, input, milliseconds: PATIENCE_MS });
  assert.equal(code, 0, `${args.join(' ')}: ${stderr}`);
  return stdout;
}

const backup = async (...args: readonly string[]) => JSON.parse(await flotilla(['backup', ...args, '-o', 'json']));

async function expectFailure(args: readonly string[], code: number, cause: RegExp, changes = {}): Promise<void> {
  const result = await runCommand(['backup', ...args], {
    environment: { ...environment, ...changes },
    milliseconds: PATIENCE_MS,
  });
  assert.match(result.stderr, cause);
  assert.equal(result.code, code);
  assert.ok(!result.stderr.includes(environment.AWS_SECRET_ACCESS_KEY));
}

const lines = (count: number): string[] => Array.from({ length: count }, () => randomBytes(512).toString('hex'));

/** Returns the records that the newest backup holds. */
async function backUp(bootstrap: readonly string[]): Promise<readonly string[]> {
  const cluster = ['--bootstrap', bootstrap.join(',')];
  const [first, second] = [lines(40_000), lines(400)];
  await flotilla(['topic', 'create', 'orders', '--partitions', '1', ...cluster]);
  await flotilla(['produce', 'orders', ...cluster], `${first.join('\n')}\n`);
  const killed = startCommand(['backup', 'create', ...TO, ...cluster, '--throttle', '2MB'], { environment });
  await until('saved progress', PATIENCE_MS, async () => (await store.list('partial')).length > 0).finally(() =>
    killed.kill('SIGKILL'),
  );
  assert.deepEqual(await backup('list', ...FROM), []);
  const resumed = await backup('create', ...TO, ...cluster);
  assert.ok(resumed.readBytes < 0.9 * resumed.bytes, JSON.stringify(resumed));
  console.log(`ok: after a kill, the backup read ${resumed.readBytes} of ${resumed.bytes} bytes`);
  await flotilla(['produce', 'orders', ...cluster], `${second.join('\n')}\n`);
  const next = await backup('create', ...TO, ...cluster);
  assert.ok(next.uploadedBytes < 0.03 * next.bytes, JSON.stringify(next));
  console.log(`ok: after 1% more, it uploaded ${next.uploadedBytes} of ${next.bytes} bytes`);
  return [...first, ...second];
}

async function prune(): Promise<void> {
  const orphans = Array.from({ length: 1200 }, () => randomBytes(32).toString('hex'));
  await forEachLimited(orphans, 8, (digest) => store.put(`chunks/${digest.slice(0, 2)}/${digest}`, Buffer.alloc(100)));
  const [killed] = await store.list('locks');
  assert.ok(killed !== undefined);
  await until('a renewed lock to get a later time', PATIENCE_MS, async () => {
    await store.put(killed.key, Buffer.alloc(0));
    return (await store.list('locks')).some(({ modifiedMs }) => modifiedMs > killed.modifiedMs);
  });
  // Saves the two minutes in which the killed backup's lock would expire.
  for (const { key } of await store.list('locks')) await store.delete(key);
  const { removed, removedChunks } = await backup('prune', ...FROM, '--keep-last', '1');
  assert.ok(removed.length === 1 && removedChunks >= orphans.length);
  assert.equal((await backup('verify', ...FROM)).length, 1);
  console.log(`ok: prune removed ${removedChunks} chunks from two pages, and the rest is intact`);
}

async function refusals(): Promise<void> {
  await expectFailure(['list', ...FROM], 77, /SignatureDoesNotMatch/, { AWS_SECRET_ACCESS_KEY: 'wrong' });
  await expectFailure(['list', '--from', LOCATION], 77, /is encrypted/);
  await expectFailure(['list', '--from', 's3://backups/elsewhere'], 65, /not a backup repository/);
  await expectFailure(['list', '--from', 's3://no-such-bucket'], 78, /NoSuchBucket/);
  const [chunk] = await store.list('chunks');
  await store.put(chunk?.key ?? '', Buffer.alloc(chunk?.bytes ?? 0));
  await expectFailure(['verify', ...FROM], 65, /fails its checksum/);
  console.log('ok: wrong credentials, a missing key, a wrong location and a damaged chunk stop with the cause');
}

writeFileSync(keyFile, randomBytes(32).toString('hex'));
try {
  let records: readonly string[] = [];
  await withCluster({ nodes: 3 }, async ({ bootstrap }) => void (records = await backUp(bootstrap)));
  await prune();
  await withCluster({ nodes: 1 }, async ({ bootstrap }) => {
    await backup('restore', ...FROM, '--bootstrap', bootstrap.join(','));
    assert.deepEqual(
      (await readAll(bootstrap, 'orders', PATIENCE_MS)).map(({ value }) => value),
      records,
    );
    console.log(`ok: restored ${records.length} records into a new cluster`);
  });
  await refusals();
} finally {
  await server.stop();
  rmSync(folder, { recursive: true, force: true });
}
