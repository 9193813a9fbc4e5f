/**
 * One quorum queue over AMQP with messages of 1 KiB, on this build or on any broker given by `--amqp`. The client is connected to
 * the queue's leader. Every phase runs twice, and only the second run is reported.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'amqplib';
import type { Channel, ConfirmChannel } from 'amqplib';
import { startCluster } from '../../../chaos/testing.ts';
import { Figures } from '../figure.ts';
import type { Workload } from './workload.ts';

export const BODY_BYTES = 1024;
export const WINDOW = 1000;
const RATE = 1000;
export const QUEUE_ARGUMENTS = { 'x-queue-type': 'quorum', 'x-queue-leader-locator': 'client-local' };

interface Rig {
  readonly publisher: ConfirmChannel;
  readonly consumer: Channel;
  readonly queue: string;
}

function publish({ publisher, queue }: Rig, number = 0): Promise<void> {
  const body = Buffer.alloc(BODY_BYTES);
  body.writeUInt32BE(number);
  return new Promise((resolve, reject) => {
    publisher.sendToQueue(queue, body, { persistent: true }, (error: Error | null) =>
      error ? reject(error) : resolve(),
    );
  });
}

/** Resolves once it has acknowledged `count` messages. The channel stays open: closing it can make RabbitMQ redeliver them. */
async function consume(
  { consumer: channel, queue }: Rig,
  count: number,
  onBody?: (body: Buffer) => void,
): Promise<void> {
  const consumerTag = 'bench';
  let left = count;
  await new Promise<void>((resolve, reject) => {
    channel
      .consume(
        queue,
        (message) => {
          if (message === null) return reject(new Error(`queue ${queue} was deleted`));
          if (message.fields.redelivered)
            return reject(new Error('a message was redelivered, so the figures would be wrong'));
          onBody?.(message.content);
          channel.ack(message);
          if ((left -= 1) === 0) resolve();
        },
        { consumerTag },
      )
      .catch(reject);
  });
  await channel.cancel(consumerTag);
}

async function rateOf(count: number, work: () => Promise<unknown>): Promise<number> {
  const started = performance.now();
  await work();
  return count / ((performance.now() - started) / 1000);
}

export async function throughput(rig: Rig, count: number, figures: Figures): Promise<void> {
  const lane = async (): Promise<void> => {
    for (let sent = 0; sent < count / WINDOW; sent += 1) await publish(rig);
  };
  const publishAll = (): Promise<unknown> => Promise.all(Array.from({ length: WINDOW }, lane));
  figures.add('published with confirms', await rateOf(count, publishAll), '/s');
  figures.add('consumed and acknowledged', await rateOf(count, () => consume(rig, count)), '/s');
}

async function confirmLatency(rig: Rig, count: number, figures: Figures): Promise<void> {
  const times: number[] = [];
  while (times.length < count) {
    const sent = performance.now();
    await publish(rig);
    times.push(performance.now() - sent);
  }
  figures.latencies('one confirm in flight', times);
  await consume(rig, count);
}

async function deliveryLatency(rig: Rig, count: number, figures: Figures): Promise<void> {
  const times: number[] = [];
  const started = performance.now() + 500;
  const dueAt = (number: number): number => started + (number * 1000) / RATE;
  const work = [consume(rig, count, (body) => times.push(performance.now() - dueAt(body.readUInt32BE(0))))];
  for (let number = 0; number < count; await sleep(1))
    for (; number < count && dueAt(number) <= performance.now(); number += 1) work.push(publish(rig, number));
  await Promise.all(work);
  figures.latencies('1,000 a second, due to delivered', times);
}

async function phases(rig: Rig, scale: number, figures: Figures): Promise<void> {
  await throughput(rig, 20_000 * scale, figures);
  await confirmLatency(rig, 1000 * scale, figures);
  await deliveryLatency(rig, 2000 * scale, figures);
}

async function measure(url: string, figures: Figures, scale: number): Promise<void> {
  const [producers, consumers] = [await connect(url, { noDelay: true }), await connect(url, { noDelay: true })];
  const publisher = await producers.createConfirmChannel();
  const { queue } = await publisher.assertQueue(`flotilla-bench-${Date.now()}`, { arguments: QUEUE_ARGUMENTS });
  const consumer = await consumers.createChannel();
  await consumer.prefetch(WINDOW);
  const rig = { publisher, consumer, queue };
  try {
    for (const each of [new Figures('warm-up', '', () => undefined), figures]) await phases(rig, scale, each);
  } finally {
    await publisher.deleteQueue(queue);
    await Promise.all([producers.close(), consumers.close()]);
  }
}

/** Runs `work` on the first node of `--amqp`, or of a cluster of this build. */
export function onBroker(work: typeof measure): Workload['run'] {
  return async (flush, figures, { quick, amqpUrl }) => {
    const scale = quick ? 1 : 8;
    if (amqpUrl !== null) return work(amqpUrl.split(',')[0] ?? '', figures, scale);
    const cluster = await startCluster({ faults: false, protocols: 'amqp', settings: { flush } });
    try {
      await work(`amqp://${cluster.node(1).amqp}`, figures, scale);
    } finally {
      await cluster.stop();
    }
  };
}

export const amqp: Workload = {
  name: 'amqp',
  about: 'one quorum queue over AMQP: throughput, confirm latency and delivery latency',
  run: onBroker(measure),
};
