/** When real nodes use `sendfile`, and that a consumer gets the same batches either way. */
import { expect, it, onTestFinished } from 'vitest';
import { batchOf, connectClient, fetchFrom, leaderOf, produceTo } from '../bench/bench-cluster.ts';
import { securityOf } from '../bench/secure.ts';
import { AdminClient } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { HAS_SENDFILE } from '../../src/platform/runtime/index.ts';
import { until } from './deadline.ts';
import { withCluster } from './with-cluster.ts';
import { WorkerMachine } from './worker-machine.ts';

const BATCH = Buffer.from(batchOf(1, 600_000));
const BATCHES = 10;
/** The node sets the offset and the epoch, which come before. */
const MAGIC_AT = 16;
const LIMITS = { maxWaitMs: 0, partitionBytes: 1 << 20, bytes: 1 << 20 };

async function writeAndRead(client: KafkaClient, partitions: number): Promise<void> {
  onTestFinished(() => client.close());
  await new AdminClient(client).createTopic({ name: 't', partitions, replicationFactor: 1, configs: {} });
  for (let partition = 0; partition < partitions; partition += 1) {
    const leader = (): number => leaderOf(client, 't', partition);
    const read = (offset: number) => fetchFrom(client, leader(), 't', partition, offset, LIMITS);
    await until('a leader', 20_000, async () => {
      await client.refresh(['t']);
      return (await read(0)).highWatermark === 0;
    });
    for (let at = 0; at < BATCHES; at += 1) await produceTo(client, leader(), 't', [{ partition, records: BATCH }]);
    for (let at = 0; at < BATCHES; at += 1) {
      const records = Buffer.from((await read(at)).records);
      expect(Number(records.readBigInt64BE())).toBe(at);
      expect(records.subarray(MAGIC_AT).equals(BATCH.subarray(MAGIC_AT))).toBe(true);
    }
  }
}

/** Stopped, so its log is complete. */
async function machineAfterReads(workers: number, ...settings: string[]): Promise<WorkerMachine> {
  const machine = await WorkerMachine.create();
  onTestFinished(() => machine.remove());
  machine.environment = { NODE_OPTIONS: `--import ${new URL('report-sendfile.mjs', import.meta.url).href}` };
  await machine.start(workers, ['tail.max.bytes=0', ...settings]);
  await writeAndRead(connectClient([machine.bootstrap]), workers);
  await machine.stop('SIGKILL');
  return machine;
}

it('every worker uses sendfile where the platform allows it', async () => {
  const { log, workerPids } = await machineAfterReads(2);
  const isAvailable = HAS_SENDFILE && !log.includes('zero-copy reads are unavailable');
  expect(workerPids.map((pid) => log.includes(`sendfile in process ${pid}.`))).toEqual([isAvailable, isAvailable]);
}, 90_000);

it('fetch.zero.copy.enable=false turns it off', async () => {
  const { log } = await machineAfterReads(1, 'fetch.zero.copy.enable=false');
  expect(log).not.toMatch(/sendfile in process|zero-copy reads/);
}, 90_000);

// Plaintext from `sendfile` would break the client's TLS session.
it('a TLS connection gets copies', () =>
  withCluster({ nodes: 1, secure: true, settings: { 'tail.max.bytes': 0 } }, async ({ bootstrap, dataDir }) =>
    writeAndRead(connectClient(bootstrap, {}, await securityOf(dataDir)), 1),
  ));
