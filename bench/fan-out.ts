/**
 * `npm run task -- fan-out [--nodes 1 --queues N --bytes N]`: sends one message to many queues as a publish, a dead letter and a
 * delayed message, and prints the peak resident memory of the largest node. By default 8 MiB go to 100 queues, and 1 KiB to 5,000.
 * Exits with 1 if a queue lacks a copy, or a node takes more than twice its budget of 256 MiB. Linux only.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { connect } from 'amqplib';
import type { ConfirmChannel } from 'amqplib';
import { startCluster } from '../chaos/testing.ts';

const BUDGET_MIB = 256;
const CHANNELS = 50;
const WAIT_MS = 300_000;
const WAYS: Readonly<Record<string, (channel: ConfirmChannel, body: Buffer) => void>> = {
  publish: (channel, body) => channel.publish('all', '', body),
  'dead letter': (channel, body) => channel.sendToQueue('expiring', body),
  delay: (channel, body) => channel.publish('all', '', body, { headers: { 'x-delay': 100 } }),
};

const peakMib = (pid: number): number =>
  Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) >> 10;

async function measure(nodes: number, queues: number, bytes: number): Promise<void> {
  const cluster = await startCluster({
    nodes,
    protocols: 'amqp',
    faults: false,
    settings: { 'memory.budget.bytes': String(BUDGET_MIB << 20) },
  });
  try {
    const connection = await connect(`amqp://${cluster.node(1).amqp}`, { noDelay: true });
    connection.on('error', (error: Error) => console.error(`the connection failed: ${error.message}`));
    const sender = await connection.createConfirmChannel();
    const channels = await Promise.all(Array.from({ length: CHANNELS }, () => connection.createConfirmChannel()));
    const forEachQueue = (action: (channel: ConfirmChannel, queue: string) => Promise<void>): Promise<unknown> =>
      Promise.all(
        channels.map(async (channel, first) => {
          for (let index = first; index < queues; index += CHANNELS) await action(channel, `queue-${index}`);
        }),
      );
    const peak = (): number => Math.max(...cluster.nodes.map(({ id }) => peakMib(cluster.pid(id))));
    await sender.assertExchange('all', 'x-delayed-message', { arguments: { 'x-delayed-type': 'fanout' } });
    await sender.assertQueue('expiring', { messageTtl: 1, deadLetterExchange: 'all' });
    await forEachQueue(async (channel, queue) => {
      await channel.assertQueue(queue);
      await channel.bindQueue(queue, 'all', '');
    });
    console.log(`${bytes} bytes to ${queues} queues on ${nodes} node(s): ${peak()} MiB resident before`);
    for (const [earlier, [way, send]] of Object.entries(WAYS).entries()) {
      const started = performance.now();
      let arrived = 0;
      send(sender, Buffer.alloc(bytes, 'x'));
      await sender.waitForConfirms();
      await forEachQueue(async (channel, queue) => {
        const count = async (): Promise<number> => (await channel.checkQueue(queue)).messageCount;
        while ((await count()) <= earlier && performance.now() < started + WAIT_MS) await sleep(500);
        if ((await count()) === earlier + 1) arrived += 1;
      });
      const seconds = ((performance.now() - started) / 1000).toFixed(1);
      console.log(`  ${way}: ${arrived} copies after ${seconds} s; peak so far ${peak()} MiB`);
      if (arrived < queues || peak() > 2 * BUDGET_MIB) process.exitCode = 1;
    }
    await connection.close();
  } finally {
    await cluster.stop();
  }
}

const { values } = parseArgs({
  options: { nodes: { type: 'string', default: '1' }, queues: { type: 'string' }, bytes: { type: 'string' } },
});
await measure(Number(values.nodes), Number(values.queues ?? 100), Number(values.bytes ?? 8 << 20));
if (values.queues === undefined && values.bytes === undefined) await measure(Number(values.nodes), 5000, 1024);
