/** The load of ordinary applications. Each of many connections sends a small message and waits for its confirm. */
import { startCluster } from '../../../chaos/testing.ts';
import { openTarget } from '../bench-target.ts';
import type { Workload } from '../workloads/workload.ts';
import { AmqpClients } from './amqp-clients.ts';
import { AMQP_SHAPES } from './amqp-shapes.ts';
import { KAFKA_SHAPES } from './kafka-shapes.ts';
import { Load } from './load.ts';

export const EVERYDAY_AMQP = Object.entries(AMQP_SHAPES).map(([name, shape]): Workload => ({
  name: `everyday/amqp/${name}`,
  about: shape.about,
  run: async (flush, figures, { quick, warmUpMs, amqpUrl, pids: givenPids }) => {
    const cluster =
      amqpUrl === null ? await startCluster({ faults: false, protocols: 'amqp', settings: { flush } }) : null;
    const urls = cluster?.nodes.map(({ amqp }) => `amqp://${amqp}`) ?? amqpUrl?.split(',') ?? [];
    const pids = cluster?.nodes.map(({ id }) => cluster.pid(id)) ?? givenPids;
    const load = new Load(quick, warmUpMs);
    const clients = new AmqpClients(urls, load);
    try {
      await load.run(shape, clients, { pids, kind: cluster === null ? 'foreign' : 'own' }, figures);
    } finally {
      try {
        await clients.close();
      } finally {
        await cluster?.stop();
      }
    }
  },
}));

export const EVERYDAY_KAFKA = Object.entries(KAFKA_SHAPES).map(([name, shape]): Workload => ({
  name: `everyday/kafka/${name}`,
  about: shape.about,
  run: async (flush, figures, { quick, warmUpMs, running }) => {
    const target = await openTarget(flush, running);
    try {
      await new Load(quick, warmUpMs).run(
        shape,
        target,
        { pids: target.pids, kind: running === null ? 'own' : 'foreign' },
        figures,
      );
    } finally {
      await target.close();
    }
  },
}));
