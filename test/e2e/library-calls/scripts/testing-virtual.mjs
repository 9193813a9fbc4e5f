/** Sends through every fault of a simulated cluster. */
import assert from 'node:assert/strict';
import { startCluster } from 'flotilla/testing';

const cluster = await startCluster({ clock: 'virtual', record: true });
await cluster.createTopic('orders', 1);
assert(cluster.isr('orders', 0).includes(cluster.leader('orders', 0)));
assert.notEqual(cluster.controller(), null);
const producer = cluster.producer({ acks: 'all' });
const send = () => cluster.until(producer.send({ topic: 'orders', key: null, value: Buffer.from('x') }));
const [restart, heal] = [() => cluster.start(3), () => cluster.heal()];
for (const [fault, undo] of [
  [() => cluster.failFsync(3), restart],
  [() => cluster.kill(3), restart],
  [() => cluster.powerLoss(3), restart],
  [() => cluster.stop(3), restart],
  [() => cluster.pause(3), () => cluster.resume(3)],
  [() => cluster.cut(2, 3), heal],
  [() => cluster.isolate(3), heal],
  [() => cluster.delay(2, 3, 50), heal],
  [() => cluster.fillDisk(3), () => cluster.freeDisk(3)],
  [() => cluster.slowDisk(3, 10), () => cluster.slowDisk(3, 1)],
]) {
  await Promise.resolve().then(fault);
  await send();
  await Promise.resolve().then(undo);
  await cluster.pass(1000);
}
const consumer = cluster.consumer({ assignments: [{ topic: 'orders', partition: 0, from: 'earliest' }] });
assert((await cluster.until(consumer.poll())).length > 0);
const queue = await cluster.until(cluster.connect().queue('jobs'));
await cluster.until(queue.send('x', { delay: '1h' }));
await cluster.advanceTime('2h');
await cluster.until(new Promise((resolve) => queue.work(resolve)));
await cluster.until(cluster.client().refresh(['orders']));
await cluster.until(cluster.admin.describeConfigs({ kind: 'topic', name: 'orders' }));
assert(cluster.now() > 0 && cluster.hash() && cluster.trace().length > 0 && cluster.simulation.machine(1));
cluster.close();
console.log('finished');
