/** Starts and stops nodes one by one. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { manualCluster, startNode } from 'flotilla/testing';

const cluster = await manualCluster({ slots: 1 });
const settings = { voters: cluster.voters([1]) };
await cluster.start(1, { settings }).ready();
assert.deepEqual([cluster.ids, cluster.bootstrap], [[1], [cluster.address(1)]]);
cluster.node(1).signal('SIGKILL');
assert.equal(await cluster.node(1).exited, null);
await cluster.start(1, { settings }).ready();
assert.deepEqual(await cluster.stopNodes(), [0]);
await cluster.stop();
assert(!existsSync(cluster.dataDirOf(1)));
await assert.rejects(startNode({ settings: { flush: 'wrong' } }).ready());
console.log('finished');
