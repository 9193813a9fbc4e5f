/** A real S3 server on loopback, with random keys, and without telemetry or update checks. */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import aws4 from 'aws4';
import { freePorts, nodeRandom } from '../../src/platform/runtime/index.ts';
import { until } from './deadline.ts';

export interface S3Server {
  readonly port: number;
  readonly pid: number;
  /** The keys, for a node or a command. */
  readonly environment: Readonly<Record<'AWS_ACCESS_KEY_ID' | 'AWS_SECRET_ACCESS_KEY' | 'AWS_SESSION_TOKEN', string>>;
  stop(): Promise<void>;
}

interface Keys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

type Start = (folder: string, ports: readonly number[], keys: Keys) => ChildProcess;

const startSeaweed: Start = (folder, ports, { accessKeyId: accessKey, secretAccessKey: secretKey }) => {
  const identities = [{ name: 'test', credentials: [{ accessKey, secretKey }], actions: ['Admin'] }];
  writeFileSync(join(folder, 's3.json'), JSON.stringify({ identities }));
  const listeners = ['s3', 'master', 'volume', 'filer'].flatMap((name, at) => [
    `-${name}.port=${ports[2 * at]}`,
    `-${name}.port.grpc=${ports[2 * at + 1]}`,
  ]);
  const local = ['-ip=127.0.0.1', '-ip.bind=127.0.0.1', '-master.telemetry=false', '-s3.port.iceberg=0'];
  const files = [
    '-dir=.',
    '-s3.config=s3.json',
    '-filer.localSocket=filer.sock',
    '-s3.localSocket=s3.sock',
    '-volume.minFreeSpace=100MiB',
  ];
  const args = ['server', '-s3', '-master.volumeSizeLimitMB=1024', '-volume.max=32', ...local, ...files, ...listeners];
  return spawn(process.env['WEED'] ?? 'weed', args, { cwd: folder, stdio: 'ignore' });
};

const startMinio: Start = (folder, ports, keys) => {
  const env = {
    PATH: process.env['PATH'],
    HOME: folder,
    MINIO_ROOT_USER: keys.accessKeyId,
    MINIO_ROOT_PASSWORD: keys.secretAccessKey,
    MINIO_UPDATE: 'off',
    MINIO_CALLHOME_ENABLE: 'off',
    MINIO_BROWSER: 'off',
  };
  const addresses = ['--address', `127.0.0.1:${ports[0]}`, '--console-address', `127.0.0.1:${ports[1]}`];
  const args = ['server', '--quiet', ...addresses, '--certs-dir', join(folder, 'certs'), join(folder, 'data')];
  return spawn(process.env['MINIO'] ?? 'minio', args, { cwd: folder, stdio: 'ignore', env });
};

const SERVERS = new Map([
  ['seaweedfs', startSeaweed],
  ['minio', startMinio],
]);

/** SeaweedFS accepts a bucket before it can store an object. */
async function createBucket(host: string, bucket: string, keys: Keys): Promise<boolean> {
  for (const path of [`/${bucket}`, `/${bucket}/probe`]) {
    const body = path.endsWith('/probe') ? 'ready' : '';
    const { headers } = aws4.sign({ service: 's3', host, method: 'PUT', path, body }, keys);
    const request = { method: 'PUT', headers: headers as Record<string, string>, body };
    const { status } = await fetch(`http://${host}${path}`, request);
    if (status !== 200 && status !== 409) throw new Error(`PUT ${path}: HTTP ${status}`);
  }
  return true;
}

/** Needs `weed` or `minio` on the PATH, or its path in WEED or MINIO. */
export async function startS3Server(kind: string, bucket: string): Promise<S3Server> {
  const start = SERVERS.get(kind);
  if (start === undefined) throw new Error(`the server must be seaweedfs or minio, not ${kind}`);
  const folder = mkdtempSync(join(tmpdir(), 'flotilla-s3-'));
  const ports = await freePorts(8, '127.0.0.1', nodeRandom());
  const keys = { accessKeyId: 'flotilla', secretAccessKey: randomBytes(20).toString('hex') };
  const server = start(folder, ports, keys);
  const stop = async (): Promise<void> => {
    if (server.kill('SIGKILL')) await once(server, 'exit');
    rmSync(folder, { recursive: true, force: true });
  };
  try {
    await once(server, 'spawn');
    await until(kind, 120_000, () => createBucket(`127.0.0.1:${ports[0]}`, bucket, keys));
  } catch (error) {
    await stop();
    throw error;
  }
  const environment = {
    AWS_ACCESS_KEY_ID: keys.accessKeyId,
    AWS_SECRET_ACCESS_KEY: keys.secretAccessKey,
    AWS_SESSION_TOKEN: '',
  };
  return { port: ports[0] ?? 0, pid: server.pid ?? 0, environment, stop };
}
