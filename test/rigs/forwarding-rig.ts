/** A simulated cluster as the tests of forwarding, half messages and traces use it. */
import { expect } from 'vitest';
import type { Stage } from '../../chaos/workload/index.ts';
import { present } from '../../raft/index.ts';
import { optionHeaders } from '../../src/message/index.ts';
import type { MessageOptions } from '../../src/message/index.ts';
import type { Result, StoredMessage } from '../../src/queue/service/index.ts';
import { ANONYMOUS } from '../../src/security/index.ts';

export const text = (bytes: Uint8Array | null) => Buffer.from(bytes ?? []).toString();

export class Rig {
  readonly stage: Stage;

  constructor(stage: Stage) {
    this.stage = stage;
  }

  /** Default: the first running node. */
  node(number?: number) {
    const { cluster } = this.stage;
    return present(number === undefined ? cluster.nodes()[0] : cluster.node(number), 'a running node').node;
  }

  get queues() {
    return this.node().queues.internal;
  }

  get operations() {
    return this.node().operations.internal;
  }

  messages(number?: number) {
    return this.node(number).halfMessages.as({ principal: ANONYMOUS, host: '127.0.0.1' }, 'test');
  }

  async ok<Value>(call: Promise<Result<Value>>): Promise<Value> {
    const result = await this.stage.wait(call);
    if (result.kind === 'error') throw new Error(`${result.code}: ${result.message}`);
    return result.value;
  }

  async topic(name: string, shape: Parameters<Stage['topic']>[1] = {}) {
    const { cluster } = this.stage;
    await this.stage.topic(name, shape);
    await cluster.until(() => cluster.nodes().every(({ node }) => node.image().topicsByName.has(name)), 5000, name);
  }

  queue(name: string, configs: Record<string, string> = {}, shape: Parameters<Stage['topic']>[1] = {}) {
    return this.topic(name, { ...shape, configs: { 'queue.mode': 'queue', ...configs } });
  }

  send(topic: string, value: string, { key, ...options }: MessageOptions & { key?: string } = {}) {
    const message = { value: Buffer.from(value), key: key === undefined ? null : Buffer.from(key) };
    return this.queues.publish(topic, { ...message, headers: optionHeaders(options) });
  }

  async read(topic: string) {
    const records: StoredMessage[] = [];
    for (const { index } of this.stage.cluster.image()?.topicsByName.get(topic)?.partitions ?? []) {
      for (let from = 0, end = 1; from < end;) {
        const range = await this.ok(this.queues.read(topic, index, { from, max: 1000 }));
        records.push(...range.records);
        [from, end] = [range.next, range.highWatermark];
      }
    }
    return records;
  }

  async values(topic: string) {
    return (await this.read(topic)).map(({ value }) => text(value));
  }

  async stats(topic: string) {
    return present((await this.ok(this.operations.run('counts', { topic })))[0], 'partition 0');
  }

  /** Waits until no message is delayed or on its way. */
  async drained(topic: string) {
    let left = 1;
    for (let tries = 0; tries < 100 && left > 0; tries += 1) {
      await this.stage.cluster.run(200);
      const stats = await this.ok(this.operations.run('counts', { topic }));
      left = stats.reduce((sum, { counts }) => sum + counts.delayed + counts.forwarding, 0);
    }
    expect(left).toBe(0);
  }
}
