/** `connect` of `flotilla/client` against a node that is starting, or that expects other security options. */
import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { startCluster } from '../../chaos/testing.ts';
import { connect } from '../../src/client/connect.ts';

it('waits for a starting cluster, and names TLS on a plain port', async () => {
  const cluster = await startCluster({ nodes: 1, faults: false });
  onTestFinished(() => cluster.stop());
  await expect(connect(cluster.bootstrap, { tls: true })).rejects.toThrow('TLS');
  await cluster.kill(1);
  await expect(connect(cluster.bootstrap)).rejects.toThrow('pass the wait option');
  await expect(connect(cluster.bootstrap, { wait: 50 })).rejects.toMatchObject({ retriable: true });
  const [client] = await Promise.all([connect(cluster.bootstrap, { wait: '100s' }), cluster.start(1)]);
  expect(await client.createTopic('t')).toBe(true);
  await client.close();
});

it('names the option that a secured node misses', async () => {
  const cluster = await startCluster({ nodes: 1, faults: false, secure: true });
  onTestFinished(() => cluster.stop());
  await expect(connect(cluster.bootstrap)).rejects.toThrow('pass the tls option');
  const tls = { ca: readFileSync(cluster.security.caFile) };
  await expect(connect(cluster.bootstrap, { tls })).rejects.toThrow('sasl option');
});
