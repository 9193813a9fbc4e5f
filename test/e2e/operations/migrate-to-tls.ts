/** `npm run task -- tls:migrate`: the three rounds of docs/operate/tls.md on real processes, under an idempotent acks=all producer. */
import { deepEqual, equal } from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Kafka, logLevel } from 'kafkajs';
import { isAlive } from '../../../src/platform/runtime/index.ts';
import { runCommand } from '../command.ts';
import { until } from '../deadline.ts';
import { freeBasePort } from '../free-ports.ts';
import { withCluster } from '../with-cluster.ts';

const PATIENCE_MS = 120_000;
let acknowledged = 0;

/** Produces consecutive numbers while `work` runs. */
async function underLoad(connection, work) {
  const retry = { retries: 1000, maxRetryTime: 200 };
  const producer = new Kafka({ ...connection, retry, connectionTimeout: 10_000, logLevel: logLevel.NOTHING }).producer({
    idempotent: true,
    retry,
  });
  await producer.connect();
  let isDone = false;
  const produce = async () => {
    while (!isDone) {
      await producer.send({ topic: 't', messages: [{ value: String(acknowledged) }] });
      acknowledged += 1;
    }
  };
  await Promise.all([produce(), work().finally(() => (isDone = true))]);
  await producer.disconnect();
}

const basePort = await freeBasePort(7);
await withCluster({ basePort }, async (cluster) => {
  const cli = async (...args) => {
    const { code, stdout, stderr } = await runCommand(args, { milliseconds: PATIENCE_MS });
    equal(code, 0, stdout + stderr);
    return stdout;
  };
  const certs = join(cluster.dataDir, 'certs');
  const ca = join(certs, 'ca.crt');
  await cli('cert', 'node', 'node1', 'node2', 'node3', '--dir', certs);
  await cli('topic', 'create', 't', '-b', cluster.bootstrap.join());
  const tlsAddress = (id) => `127.0.0.1:${basePort + 4 + id}`;
  const brokers = [1, 2, 3].map(tlsAddress);
  const overTls = ['-b', brokers.join(','), '--tls-ca', ca];
  const round = async (mode, access) => {
    const isLast = mode === 'require';
    for (const id of [1, 2, 3]) {
      const file = join(cluster.dataDir, 'cluster.json');
      const read = () => JSON.parse(readFileSync(file, 'utf8'));
      const { process: running } = read().nodes[id - 1];
      process.kill(cluster.pid(id), 'SIGTERM');
      await until(`node ${id} stops`, PATIENCE_MS, () => !isAlive(running));
      const saved = read();
      saved.settings = [
        `ssl.certificate.location=${join(certs, 'nodes', 'node{id}', 'node.pem')}`,
        `ssl.ca.location=${ca}`,
        `peer.tls=${mode}`,
        `admin.tls=${isLast ? 'true' : 'allow'}`,
        `listeners=${isLast ? '' : `PLAINTEXT://${cluster.node(id).kafka},`}SSL://${tlsAddress(id)}`,
      ];
      if (isLast) saved.nodes[id - 1].kafkaPort = basePort + 4 + id;
      writeFileSync(file, JSON.stringify(saved));
      await cli('node', 'start', String(id), '--data', cluster.dataDir);
      const before = acknowledged;
      await until('the cluster is healthy', PATIENCE_MS, () => cli('cluster', 'status', ...access));
      await until('writes continue', PATIENCE_MS, () => acknowledged > before);
    }
    console.log(`peer.tls=${mode} on all nodes; ${acknowledged} records acknowledged`);
  };
  await underLoad({ brokers: cluster.bootstrap }, () => round('allow', ['-b', cluster.bootstrap.join()]));
  await underLoad({ brokers, ssl: { ca: readFileSync(ca) } }, async () => {
    await round('prefer', overTls);
    await round('require', overTls);
  });
  const values = await cli('consume', 't', '--from', 'beginning', ...overTls);
  deepEqual(values.trim().split('\n').map(Number), [...Array(acknowledged).keys()]);
  console.log('every record was read back once, in order');
});
