/** Runs an everyday shape on a system, with connections and queues or topics that last for that run only. */
import { connect } from '../../../src/client/connect.ts';
import type { Client } from '../../../src/client/index.ts';
import { openTarget } from '../bench-target.ts';
import { AmqpClients } from '../everyday/amqp-clients.ts';
import { AMQP_SHAPES } from '../everyday/amqp-shapes.ts';
import { CLIENT_SHAPES } from '../everyday/client-shapes.ts';
import type { JobClients } from '../everyday/client-shapes.ts';
import { KAFKA_SHAPES } from '../everyday/kafka-shapes.ts';
import { Load } from '../everyday/load.ts';
import type { Shape } from '../everyday/load.ts';
import type { System } from './systems.ts';

/** Enough for one turn. */
const BACKLOG_THOUSANDS = 50;

export interface Protocol {
  readonly shapes: Readonly<Record<string, Pick<Shape<never>, 'hasBacklog'>>>;
  /** Those that run in turns by default. The first also warms a system up, and is the one that pauses. */
  readonly usual: readonly [string, ...string[]];
  run<Result>(system: System, shape: string, measure: (load: Load) => Promise<Result>): Promise<Result>;
}

function protocol<Clients>(
  shapes: Readonly<Record<string, Shape<Clients>>>,
  usual: Protocol['usual'],
  open: (
    system: System,
    load: Load,
  ) => (Clients & { close(): Promise<void> }) | Promise<Clients & { close(): Promise<void> }>,
): Protocol {
  return {
    shapes,
    usual,
    async run(system, name, measure) {
      const shape = shapes[name];
      if (shape === undefined) throw new Error(`no shape ${name}`);
      const load = new Load(false, null, BACKLOG_THOUSANDS);
      const clients = await open(system, load);
      await using stack = new AsyncDisposableStack();
      stack.defer(() => clients.close());
      stack.defer(() => load.stop());
      await shape.start(clients, load);
      return await measure(load);
    },
  };
}

function jobClients({ bootstrap }: System): JobClients & { close(): Promise<void> } {
  const clients: Client[] = [];
  const names: string[] = [];
  return {
    async connect() {
      const client = await connect(bootstrap);
      clients.push(client);
      return client;
    },
    queueNames(count) {
      const added = Array.from({ length: count }, (_, index) => `flotilla-bench-${Date.now()}-${index}`);
      names.push(...added);
      return added;
    },
    async close() {
      await Promise.all(clients.map((client) => client.close()));
      await using admin = await connect(bootstrap);
      for (const name of names) await admin.deleteQueue(name);
    },
  };
}

export const PROTOCOLS = {
  amqp: protocol(
    AMQP_SHAPES,
    ['many-queues', 'many-senders', 'fan-out', 'request-reply', 'transactions', 'light'],
    ({ amqpUrls }, load) => new AmqpClients(amqpUrls, load),
  ),
  kafka: protocol(KAFKA_SHAPES, ['keyed', 'many-senders'], (system) => openTarget('unknown', system)),
  client: protocol(CLIENT_SHAPES, ['jobs'], jobClients),
} as const;
