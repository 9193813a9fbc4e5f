/**
 * `npm run task -- generated amqp`: compares Flotilla with the RabbitMQ 4.3 at `RABBITMQ_URL` on generated sequences of operations.
 * `FLOTILLA_NODES` sets the size of Flotilla's cluster (default 3). See `../../generated.ts` for the options.
 */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'amqplib';
import type { ChannelModel } from 'amqplib';
import { startCluster } from '../../../../chaos/testing.ts';
import { runGenerated } from '../../generated.ts';
import { runSequence, untilExpected, untilStable } from './run.ts';
import { sequences } from './steps.ts';
import type { Step } from './steps.ts';
import { withVariants } from './variants.ts';

const PATIENCE_MS = 100;
const SEQUENCE_MS = 120_000;

const url = process.env['RABBITMQ_URL'];
if (url === undefined) {
  console.error('set RABBITMQ_URL to a RabbitMQ 4.3 for testing, such as amqp://guest:guest@127.0.0.1:5672');
  process.exit(2);
}

const open = (address: string): Promise<ChannelModel> => connect(address, { noDelay: true });

/** A sequence that hangs becomes a difference, instead of stopping the run. */
function limited(run: Promise<readonly unknown[]>, server: string): Promise<readonly unknown[]> {
  return Promise.race([run, sleep(SEQUENCE_MS, [`no end after ${SEQUENCE_MS} ms on ${server}`], { ref: false })]);
}

const newPrefix = (): string => `g${randomBytes(6).toString('hex')}.`;

/** Callers that arrive while `work` runs share its next run. */
function shared(work: () => Promise<unknown>): () => Promise<unknown> {
  let running: Promise<unknown> = Promise.resolve();
  let next: Promise<unknown> | null = null;
  return () =>
    (next ??= running.then(() => {
      next = null;
      return (running = work());
    }));
}

await runGenerated<Step>({
  server: 'RabbitMQ',
  sequences: withVariants(sequences),
  casesFile: join(process.cwd(), 'test/interop', 'amqp', 'generated', 'cases.json'),
  concurrency: 50,
  isolated: true,
  start: async () => {
    const rabbit = await open(url);
    const channel = await rabbit.createConfirmChannel();
    const queue = `${newPrefix()}barrier`;
    await channel.assertQueue(queue, { arguments: { 'x-queue-type': 'quorum', 'x-max-length': 1 } });
    // The quorum queues of a node share one write-ahead log, so this confirm follows their earlier commands.
    const barrier = shared(
      () => new Promise((resolve) => void channel.sendToQueue(queue, Buffer.alloc(0), {}, resolve)),
    );
    const cluster = await startCluster({
      faults: false,
      nodes: Number(process.env['FLOTILLA_NODES'] ?? 3),
      protocols: 'amqp',
    });
    const addresses = cluster.nodes.map(({ amqp = '' }) => `amqp://${amqp}`);
    const patient = untilStable(() => sleep(PATIENCE_MS));
    return {
      reference: async (steps) =>
        limited(runSequence(await open(url), newPrefix(), steps, untilStable(barrier)), 'RabbitMQ'),
      patientReference: async (steps) => limited(runSequence(await open(url), newPrefix(), steps, patient), 'RabbitMQ'),
      flotilla: async (steps, expected) => {
        const connection = await open(addresses[steps.length % addresses.length] ?? '');
        return limited(
          runSequence(connection, newPrefix(), steps, untilExpected(expected, sleep), expected),
          'Flotilla',
        );
      },
      close: async () => {
        await cluster.stop();
        await channel.deleteQueue(queue);
        await rabbit.close();
      },
    };
  },
});
// The connection of a sequence that hung is still open.
process.exit();
