/**
 * `npm run task -- calls:speed [INTERFACE…] [--large] [--distant] [--only=TEXT…]`: times the operations of each interface on three nodes.
 *
 * Each runs alone (the median of seven), and as 1,000 at once or as many as its row says. The rows are ranked by their time over
 * that of as many plain sends through the same interface. `--large` makes ten times as many queues, topics, groups, bindings and jobs.
 * `--distant` puts a round trip of 20 ms between the nodes. OpenWire's client needs Java, so `openwire:speed` has it.
 */
import { parseArgs } from 'node:util';
import { startCluster } from '../../../chaos/testing.ts';
import { connect } from '../../../src/client/connect.ts';
import { rounded } from '../figure.ts';
import { amqpCalls, connectAmqp } from './amqp.ts';
import { amqp1Calls } from './amqp1.ts';
import { beanstalkCalls } from './beanstalk.ts';
import { cliCalls } from './cli.ts';
import { clientCalls } from './client.ts';
import { httpCalls } from './http.ts';
import { JobMaker } from './jobs.ts';
import { kafkaCalls } from './kafka.ts';
import { logCalls } from './log.ts';
import { AT_ONCE, BODY, measure, times } from './operation.ts';
import type { Interface, Site, Times } from './operation.ts';
import { rocketmqCalls } from './rocketmq.ts';
import { stompCalls } from './stomp.ts';

const INTERFACES: Readonly<Record<string, (site: Site) => Interface | Promise<Interface>>> = {
  client: clientCalls,
  log: logCalls,
  cli: cliCalls,
  http: httpCalls,
  kafka: kafkaCalls,
  amqp: amqpCalls,
  amqp1: amqp1Calls,
  stomp: stompCalls,
  beanstalk: beanstalkCalls,
  rocketmq: rocketmqCalls,
};
const USUAL_ITEMS = 30;

interface Row extends Times {
  readonly name: string;
  readonly atOnce: number;
  readonly send: Times;
}

async function populate({ cluster, client, items }: Site): Promise<void> {
  await new JobMaker(client).ready('backlog', 100 * items);
  await times(items, (at) => Promise.all([client.queue(`queue-${at}`), client.createTopic(`topic-${at}`)]));
  await client.produce('topic-0', BODY);
  await times(items, async (at) => (await client.consume('topic-0', () => undefined, { group: `group-${at}` })).stop());
  const model = await connectAmqp({ cluster });
  const channel = await model.createChannel();
  await channel.assertExchange('by-topic', 'topic');
  await channel.assertExchange('by-headers', 'headers');
  for (let at = 0; at < items; at += 1) {
    await channel.bindQueue(`queue-${at}`, 'by-topic', `t${at}.*`);
    await channel.bindQueue(`queue-${at}`, 'by-headers', '', { kind: 'order', tenant: `t${at}` });
  }
  await model.close();
}

async function measureAll(name: string, { send, operations }: Interface, only: readonly string[]): Promise<Row[]> {
  const [rows, sends] = [[] as Row[], new Map<number, Times>()];
  // Otherwise the first rows would be compared with cold code.
  await measure(send, `${name}-warm-up`, send.atOnce ?? AT_ONCE);
  for (const [index, [label, operation]] of Object.entries(operations).entries()) {
    if (!only.some((text) => `${name}: ${label}`.includes(text))) continue;
    const { atOnce = AT_ONCE } = operation;
    const sendTimes = sends.get(atOnce) ?? (await measure(send, `${name}-send-${atOnce}`, atOnce));
    sends.set(atOnce, sendTimes);
    const measured = await measure(operation, `${name}-${index}`, atOnce);
    const row = { name: `${name}: ${label}`, atOnce, send: sendTimes, ...measured };
    rows.push(row);
    // A run that is interrupted still has its rows so far.
    console.error(lineOf(row));
  }
  return rows;
}

const ratios = (row: Row): [number, number] => [row.onceMs / row.send.onceMs, row.atOnceMs / row.send.atOnceMs];

const line = (name: string, cells: readonly (string | number)[]): string =>
  name.padEnd(48) + cells.map((cell) => String(typeof cell === 'number' ? rounded(cell) : cell).padStart(11)).join('');

function lineOf(row: Row): string {
  const [once, atOnce] = ratios(row);
  return line(row.name, [row.onceMs, once, row.atOnce, row.atOnceMs, atOnce]);
}

function print(rows: readonly Row[]): void {
  console.log(line('operation', ['alone, ms', 'x send', 'at once', 'ms', 'x sends']));
  for (const row of rows.toSorted((a, b) => Math.max(...ratios(b)) - Math.max(...ratios(a)))) console.log(lineOf(row));
}

async function main(): Promise<number> {
  const flag = { type: 'boolean', default: false } as const;
  const options = { large: flag, distant: flag, only: { type: 'string', multiple: true } } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  if (positionals.some((name) => !Object.hasOwn(INTERFACES, name))) {
    console.error(`the interfaces are ${Object.keys(INTERFACES).join(', ')}`);
    return 64;
  }
  const cluster = await startCluster({
    faults: values.distant,
    protocols: ['amqp', 'stomp', 'beanstalk', 'rocketmq'],
    settings: { flush: 'always' },
  });
  const client = await connect(cluster.bootstrap, { timeout: '2m' });
  try {
    const site = { cluster, client, items: USUAL_ITEMS * (values.large ? 10 : 1) };
    await populate(site);
    if (values.distant) await cluster.delay('all', 'all', 10);
    const rows: Row[] = [];
    for (const [name, open] of Object.entries(INTERFACES)) {
      if (positionals.length > 0 && !positionals.includes(name)) continue;
      const opened = await open(site);
      rows.push(...(await measureAll(name, opened, values.only ?? ['']).finally(() => opened.close())));
    }
    print(rows);
    return 0;
  } finally {
    await client.close();
    await cluster.stop();
  }
}

// RocketMQ's client leaves timers behind.
process.exit(await main());
