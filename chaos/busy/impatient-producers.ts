/** Kafka producers that send a burst to the first node, and close their connections when a request times out, as most clients do. */
import { present } from '../../raft/index.ts';
import { API_TABLE } from '../../src/kafka-wire/index.ts';
import { buildBatch } from '../../storage/batch/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { produceRequest } from '../workload/produce-request.ts';
import { RawLink } from '../workload/raw-link.ts';
import { KAFKA_PORT } from './pipelined-producer.ts';

/** The first node must lead it. */
export const IMPATIENT_TOPIC = 'impatient';
const PRODUCERS = 3;
/** Fewer than a node reads from one connection, so it sees the close. */
const BURST = 60;
const PRODUCE_VERSION = 7;

/** Resolves when each has all its responses or has closed. They run on a new `machine`. */
export async function sendImpatiently(cluster: SimCluster, machine: string, timeoutMs: number): Promise<void> {
  const ports = cluster.clientPorts(machine);
  const send = async (name: string): Promise<void> => {
    const link = present(await RawLink.open(ports, { host: cluster.host(1), port: KAFKA_PORT }, name), 'a connection');
    const requests = Array.from({ length: BURST }, (_, number) => {
      const records = [{ key: null, value: Buffer.from(`${name} ${number}`), timestamp: ports.clock.wallNow() }];
      const request = produceRequest({ topic: IMPATIENT_TOPIC, partition: 0 }, buildBatch({ records }), timeoutMs);
      return link.request(API_TABLE.produce.schema, PRODUCE_VERSION, request, timeoutMs);
    });
    await Promise.all(requests);
    link.destroy();
  };
  await Promise.all(Array.from({ length: PRODUCERS }, (_, at) => send(`${machine}${at}`)));
}
