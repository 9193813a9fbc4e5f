/** A leader whose disk answers nothing, while its process lives: the others take over. Slow disks change nothing. */
import { describe, expect, it } from 'vitest';
import { startCluster } from '../../chaos/testing.ts';

const TOPIC = 'orders';
const SESSION_MS = 2000;

describe('a node whose disk hangs', () => {
  it.each([0, 1, 2])('leads no partition that others can lead: %i', async (partition) => {
    const cluster = await startCluster({ nodes: 3, clock: 'virtual', seed: `hung ${partition}` });
    await cluster.createTopic(TOPIC, 3);
    const producer = cluster.producer();
    const send = () => producer.send({ topic: TOPIC, partition, key: null, value: Buffer.from('x') });
    await cluster.until(send());
    const hung = cluster.leader(TOPIC, partition) ?? 0;
    cluster.simulation.machine(hung).disk.stall();
    const began = cluster.now();
    await cluster.until(send());
    expect(cluster.now() - began).toBeLessThan(3 * SESSION_MS);
    expect(cluster.leader(TOPIC, partition)).not.toBe(hung);
  });
});

describe('nodes whose disks are all slow', () => {
  it.each([700, 2000])('elect another controller, where a sync takes %i ms', async (syncDelay) => {
    const cluster = await startCluster({ nodes: 3, clock: 'virtual', seed: 'slow' });
    for (const node of [1, 2, 3]) cluster.simulation.machine(node).disk.syncDelay = syncDelay;
    const old = cluster.controller() ?? 0;
    cluster.kill(old);
    await cluster.until(() => ![null, old].includes(cluster.controller()), 3 * syncDelay);
    const elected = cluster.controller();
    await cluster.pass(20_000);
    expect(cluster.controller()).toBe(elected);
  });

  it('stay in sync, under one leader', async () => {
    const cluster = await startCluster({ nodes: 3, clock: 'virtual', seed: 'slow' });
    await cluster.createTopic(TOPIC);
    const leader = cluster.leader(TOPIC, 0);
    for (const node of [1, 2, 3]) cluster.simulation.machine(node).disk.syncDelay = 500;
    const producer = cluster.producer();
    for (let sent = 0; sent < 200; sent += 1) {
      void producer.send({ topic: TOPIC, partition: 0, key: null, value: Buffer.from('x') });
      await cluster.pass(100);
      expect(cluster.isr(TOPIC, 0)).toHaveLength(3);
      expect(cluster.leader(TOPIC, 0)).toBe(leader);
    }
  });
});
