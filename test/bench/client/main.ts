/**
 * `npm run task -- client:speed [--records N] [--rounds N] [--only keys|batches]`, on three local nodes.
 *
 * `keys`: one partition, 1,000 keys and a handler of 20 ms, with `concurrency: 50` and one at a time.
 * `batches`: producing and consuming beside kafkajs, in turns and after a round that warms both up.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { connect } from '../../../src/client/connect.ts';
import type { Client, Message } from '../../../src/client/connect.ts';
import { makeTopic, startBenchCluster } from '../bench-cluster.ts';
import type { BenchCluster } from '../bench-cluster.ts';
import { flotillaDriver, kafkajsDriver } from './drivers.ts';
import type { Driver } from './drivers.ts';

const [KEYS, HANDLER_MS, CONCURRENCY] = [1000, 20, 50];
/** About four seconds for each handler that runs at once. */
const RECORDS_PER_HANDLER = 200;
/** Sends in flight are so many bulks of so many records. */
const [LANES, BULK] = [4, 1000];
const [PARTITIONS, VALUE] = [6, 'x'.repeat(100)];

interface Rate {
  readonly perSecond: number;
  /** Of this process, for each record. */
  readonly cpuMicros: number;
}

/** Returns the function that ends the measurement. */
function startMeasuring(): (records: number) => Rate {
  const [startedAt, cpu] = [performance.now(), process.cpuUsage()];
  return (records) => {
    const { user, system } = process.cpuUsage(cpu);
    return { perSecond: (1000 * records) / (performance.now() - startedAt), cpuMicros: (user + system) / records };
  };
}

const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN;

function report(what: string, rates: ReadonlyMap<string, readonly Rate[]>): void {
  const medians = [...rates].map(([name, rounds]) => {
    const speeds = rounds.map(({ perSecond }) => Math.round(perSecond));
    const cpu = median(rounds.map(({ cpuMicros }) => cpuMicros)).toFixed(1);
    console.log(`${what}, ${name}: ${median(speeds)} records/s (${speeds.join(', ')}), ${cpu} µs of client CPU each`);
    return median(speeds);
  });
  console.log(`${what}, ratio: ${((medians[0] ?? NaN) / (medians[1] ?? NaN)).toFixed(2)}\n`);
}

async function handleKeys(client: Client, topic: string, concurrency: number): Promise<Rate> {
  const count = RECORDS_PER_HANDLER * concurrency;
  await Promise.all(
    Array.from({ length: count }, (_, number) => client.produce(topic, number, { key: `k${number % KEYS}` })),
  );
  const handled = new Map<string | null, number[]>();
  let [left, measured]: [number, ((records: number) => Rate) | null] = [count, null];
  let finish = (_rate: Rate): void => undefined;
  const finished = new Promise<Rate>((resolve) => (finish = resolve));
  const handler = async (message: Message<number>): Promise<void> => {
    measured ??= startMeasuring();
    await sleep(HANDLER_MS);
    handled.set(message.key, [...(handled.get(message.key) ?? []), message.json()]);
    if ((left -= 1) === 0) finish(measured(count));
  };
  const consumer = await client.consume(topic, handler, { group: topic, concurrency });
  const rate = await finished;
  await consumer.stop();
  for (const [key, numbers] of handled)
    assert.ok(
      numbers.every((number, at) => number === Number(key?.slice(1)) + at * KEYS),
      `${key} is out of order`,
    );
  return rate;
}

async function produce(driver: Driver, topic: string, count: number): Promise<Rate> {
  const measured = startMeasuring();
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < count) {
      const first = next;
      next = Math.min(count, first + BULK);
      await driver.send(
        topic,
        Array.from({ length: next - first }, (_, at) => ({ key: `k${(first + at) % KEYS}`, value: VALUE })),
      );
    }
  };
  await Promise.all(Array.from({ length: LANES }, lane));
  return measured(count);
}

/** From the first batch on, which leaves out the joining of the group. */
async function consume(driver: Driver, topic: string, count: number): Promise<Rate> {
  let [bytes, untimed] = [0, 0];
  let measured: ((records: number) => Rate) | null = null;
  let finish = (_rate: Rate): void => undefined;
  const finished = new Promise<Rate>((resolve) => (finish = resolve));
  const stop = await driver.consume(topic, (messages) => {
    for (const { value } of messages) bytes += value?.length ?? 0;
    if (measured === null) [measured, untimed] = [startMeasuring(), messages.length];
    if (bytes >= count * VALUE.length) finish(measured(count - untimed));
  });
  const rate = await finished;
  await stop();
  return rate;
}

async function compareKeys(bench: BenchCluster, client: Client, rounds: number): Promise<void> {
  const rates = new Map<string, Rate[]>();
  for (let round = 0; round < rounds; round += 1)
    for (const concurrency of [CONCURRENCY, 1]) {
      const [topic, name] = [`keys-${round}-${concurrency}`, `concurrency ${concurrency}`];
      await makeTopic(bench.client(), topic, 1);
      rates.set(name, [...(rates.get(name) ?? []), await handleKeys(client, topic, concurrency)]);
    }
  report('keys', rates);
}

async function compareBatches(
  bench: BenchCluster,
  drivers: readonly Driver[],
  rounds: number,
  count: number,
): Promise<void> {
  const byDriver = (): Map<string, Rate[]> => new Map(drivers.map(({ name }) => [name, []]));
  const [produced, consumed] = [byDriver(), byDriver()];
  for (let round = 0; round <= rounds; round += 1)
    for (const driver of round % 2 === 0 ? drivers : drivers.toReversed()) {
      const topic = `batches-${round}-${drivers.indexOf(driver)}`;
      await makeTopic(bench.client(), topic, PARTITIONS);
      const [sent, read] = [await produce(driver, topic, count), await consume(driver, topic, count)];
      const speeds = [sent, read].map(({ perSecond }) => Math.round(perSecond)).join(' and ');
      console.error(`round ${round}: ${driver.name} produced and consumed ${speeds} records/s`);
      if (round === 0) continue;
      produced.get(driver.name)?.push(sent);
      consumed.get(driver.name)?.push(read);
    }
  report('produce', produced);
  report('consume', consumed);
}

const { values } = parseArgs({
  options: {
    records: { type: 'string', default: '1000000' },
    rounds: { type: 'string', default: '3' },
    only: { type: 'string' },
  },
});
const [records, rounds] = [Number(values.records), Number(values.rounds)];
assert.ok(Number.isInteger(records) && records >= 10 * BULK, `--records must be at least ${10 * BULK}`);
assert.ok(Number.isInteger(rounds) && rounds >= 1, '--rounds must be at least 1');
assert.ok([undefined, 'keys', 'batches'].includes(values.only), '--only takes keys or batches');
const bench = await startBenchCluster('always');
try {
  const client = await connect(bench.cluster.bootstrap);
  const drivers = [flotillaDriver(client), await kafkajsDriver(bench.cluster.bootstrap)];
  try {
    if (values.only !== 'batches') await compareKeys(bench, client, rounds);
    if (values.only !== 'keys') await compareBatches(bench, drivers, rounds, records);
  } finally {
    await Promise.all(drivers.map((driver) => driver.close()));
  }
} finally {
  await bench.close();
}
