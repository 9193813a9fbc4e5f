/** Loads that run in slices of about a second, for `--against`. */
import { connect } from 'amqplib';
import type { ChannelModel } from 'amqplib';
import type { RealCluster } from '../../../chaos/testing.ts';
import type { KafkaClient } from '../../../src/client/index.ts';
import { batchOf, leaderOf, makeTopic, produceTo } from '../bench-cluster.ts';
import { Figures } from '../figure.ts';
import { BODY_BYTES, QUEUE_ARGUMENTS, throughput, WINDOW } from '../workloads/amqp.ts';
import { readToEnd, streamSender, WIDE } from '../workloads/stream.ts';
import type { Shape } from '../workloads/stream.ts';

export interface Side {
  readonly cluster: RealCluster;
  readonly client: KafkaClient;
}

export interface Slices {
  /** Runs before each slice, unmeasured. */
  prepare?(): Promise<unknown>;
  /** Resolves to the work done, in the load's unit. */
  run(): Promise<number>;
  close?(): Promise<void>;
}

export interface SlicedLoad {
  readonly name: string;
  readonly about: string;
  readonly unit: string;
  readonly warmUpSlices: number;
  open(side: Side, topic: string): Promise<Slices>;
}

const KIB_RECORDS = { valueBytes: 1024, partitions: 1 };
const LANES = 16;

async function openStream({ client }: Side, topic: string, shape: Shape, bytes: number): Promise<Slices> {
  await makeTopic(client, topic, shape.partitions);
  const send = streamSender(client, topic, shape);
  return { run: async () => (await send(bytes)).bytes / 1e9 };
}

async function openRead(side: Side, topic: string): Promise<Slices> {
  const stream = await openStream(side, topic, KIB_RECORDS, 2e8);
  let offset = 0;
  const run = async (): Promise<number> => {
    const records = await readToEnd(side.client, topic, offset);
    offset += records;
    return (records * KIB_RECORDS.valueBytes) / 1e9;
  };
  return { prepare: () => stream.run(), run };
}

async function openSingle({ client }: Side, topic: string): Promise<Slices> {
  await makeTopic(client, topic, 1);
  const batches = [{ partition: 0, records: batchOf(1, 200) }];
  const run = async (): Promise<number> => {
    for (let sent = 0; sent < 1000; sent += 1) await produceTo(client, leaderOf(client, topic, 0), topic, batches);
    return 1;
  };
  return { run };
}

async function declare({ cluster }: Side, queues: readonly string[]): Promise<ChannelModel> {
  const connection = await connect(`amqp://${cluster.nodes[0]?.amqp}`, { noDelay: true });
  const channel = await connection.createChannel();
  for (const queue of queues) await channel.assertQueue(queue, { arguments: QUEUE_ARGUMENTS });
  return connection;
}

async function openQueue(side: Side, queue: string): Promise<Slices> {
  const connection = await declare(side, [queue]);
  const rig = { queue, publisher: await connection.createConfirmChannel(), consumer: await connection.createChannel() };
  await rig.consumer.prefetch(WINDOW);
  const unreported = new Figures(queue, '', () => undefined);
  return { run: () => throughput(rig, 10_000, unreported).then(() => 10), close: () => connection.close() };
}

async function openCommits(side: Side, queues: readonly string[]): Promise<Slices> {
  const connection = await declare(side, queues);
  const channels = await Promise.all(Array.from({ length: LANES }, () => transactedChannel(connection)));
  const lane = async (channel: (typeof channels)[number]): Promise<void> => {
    for (let done = 0; done < 40; done += 1) {
      for (const queue of queues) channel.send(queue);
      await channel.commit();
    }
  };
  return {
    run: () => Promise.all(channels.map(lane)).then(() => (LANES * 40) / 1000),
    close: () => connection.close(),
  };
}

/** amqplib has no methods for transactions, but sends any by its class and method ids. */
async function transactedChannel(
  connection: ChannelModel,
): Promise<{ send(queue: string): void; commit(): Promise<void> }> {
  const [select, commit] = [(90 << 16) | 10, (90 << 16) | 20];
  const channel = await connection.createChannel();
  const raw = channel as unknown as { rpc(method: number, fields: object, response: number): Promise<void> };
  await raw.rpc(select, {}, select + 1);
  return {
    send: (queue) => void channel.sendToQueue(queue, Buffer.alloc(BODY_BYTES), { persistent: true }),
    commit: () => raw.rpc(commit, {}, commit + 1),
  };
}

export const SLICED_LOADS: readonly SlicedLoad[] = [
  {
    name: 'write',
    about: '1-KiB records to one partition',
    unit: 'GB',
    warmUpSlices: 4,
    open: (side, topic) => openStream(side, topic, KIB_RECORDS, 1.5e8),
  },
  { name: 'read', about: 'a catch-up read of the last 200 MB', unit: 'GB', warmUpSlices: 4, open: openRead },
  {
    name: 'wide',
    about: '1-KiB records to 200 partitions',
    unit: 'GB',
    warmUpSlices: 4,
    open: (side, topic) => openStream(side, topic, WIDE, 1e8),
  },
  { name: 'single', about: 'one record of 200 B in flight', unit: '1,000 records', warmUpSlices: 15, open: openSingle },
  {
    name: 'queue',
    about: 'AMQP: publish with confirms, then consume',
    unit: '1,000 messages',
    warmUpSlices: 8,
    open: openQueue,
  },
  {
    name: 'commit-1',
    about: `AMQP: ${LANES} channels commit one send`,
    unit: '1,000 commits',
    warmUpSlices: 8,
    open: (side, queue) => openCommits(side, [queue]),
  },
  {
    name: 'commit-2',
    about: `AMQP: ${LANES} channels commit sends to two queues`,
    unit: '1,000 commits',
    warmUpSlices: 8,
    open: (side, queue) => openCommits(side, [queue, `${queue}-second`]),
  },
];
