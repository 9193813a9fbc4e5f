/** Applies every fault to a real cluster, with no client open to keep the process alive. */
import assert from 'node:assert/strict';
import { startCluster } from 'flotilla/testing';

const cluster = await startCluster({ nodes: 3 });
assert.deepEqual(
  cluster.bootstrap,
  cluster.nodes.map(({ id }) => cluster.node(id).kafka),
);
assert(cluster.pid(1) > 0 && cluster.dataDir && cluster.info.clusterId && cluster.security === null, cluster.log);
await cluster.createTopic('orders', 1);
assert((await cluster.leader('orders')) > 0 && (await cluster.controller()) > 0);
assert.deepEqual(await cluster.records('orders'), []);
for (const end of [() => cluster.stopNode(3), () => cluster.kill(3), () => cluster.powerLoss(3)]) {
  await end();
  await cluster.start(3);
}
await cluster.advanceTime('1h');
assert(cluster.now() > Date.now());
await cluster.pause(3);
await cluster.resume(3);
await cluster.fillDisk(3);
await cluster.freeDisk(3);
await cluster.partition(3);
await cluster.isolate(3);
await cluster.cut(2, 3);
await cluster.delay(1, 3, '50ms');
await cluster.slow(3, '50ms');
await cluster.failRequests('publish', 'full');
await cluster.dropResponses('OffsetCommit');
await cluster.dropConfirms();
await cluster.deliverTwice();
await cluster.expireLocks();
await cluster.heal();
await cluster.perform('pause', { node: 3 });
assert.equal((await cluster.state()).nodes.length, 3);
await cluster.stop();
await assert.rejects(cluster.state());
await assert.rejects(startCluster({ nodes: 1, settings: { flush: 'wrong' } }));
console.log('finished');
