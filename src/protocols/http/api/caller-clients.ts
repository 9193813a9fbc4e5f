/** Opens Kafka clients that act as an HTTP caller. Producers are kept between requests, because each new one takes a producer id. */
import { millis, present } from '../../../../raft/index.ts';
import { KafkaClient, Producer } from '../../../client/index.ts';
import type { Timer } from '../../../platform/ports/index.ts';
import type { Caller } from '../../../security/index.ts';
import type { NodeServices } from '../../index.ts';
import { MergingClient } from './merging-client.ts';
import { relayNetwork, THIS_NODE } from './relay-network.ts';

interface KeptProducer {
  readonly kafka: KafkaClient;
  readonly producer: Producer;
  users: number;
  expiry: Timer | null;
}

export const CLIENT_ID = 'flotilla-http';
export const WRITE_TIMEOUT_MS = 15_000;
const PRODUCER_IDLE = millis(60_000);
/** All batches in flight can reach a queue in one turn, during which other clients wait. */
const BATCH_BYTES_MAX = 128 << 10;
/** Further callers get a producer for one request. */
const PRODUCERS_MAX = 100;

export class CallerClients {
  readonly #node: NodeServices;
  readonly #producers = new Map<string, KeptProducer>();
  #opened = 0;

  constructor(node: NodeServices) {
    this.#node = node;
  }

  /** The caller closes it. */
  open({ principal, host }: Caller, timeoutMs: number, mergesLookups = false): KafkaClient {
    const { config, ports } = this.#node.options;
    // Handlers order requests by their remote address, so each client gets a port number that no socket has.
    const remote = `${host.includes(':') ? `[${host}]` : host}:${config.node}${String(++this.#opened).padStart(12, '0')}`;
    const listener = present(config.listeners[0], 'a listener').name;
    const network = relayNetwork(this.#node, { principal, remote, listener });
    return new (mergesLookups ? MergingClient : KafkaClient)(
      { clock: ports.clock, random: ports.random.fork(`http ${this.#opened}`), network },
      {
        bootstrap: [THIS_NODE],
        clientId: CLIENT_ID,
        requestTimeoutMs: timeoutMs,
        callTimeoutMs: timeoutMs,
        connectTimeoutMs: Math.min(timeoutMs, 3000),
      },
    );
  }

  async withProducer<T>(caller: Caller, work: (producer: Producer, kafka: KafkaClient) => Promise<T>): Promise<T> {
    const key = `${caller.host} ${caller.principal}`;
    const kept = this.#producers.get(key) ?? this.#newProducer(caller);
    if (this.#producers.size < PRODUCERS_MAX) this.#producers.set(key, kept);
    const close = (): void => {
      if (this.#producers.get(key) === kept) this.#producers.delete(key);
      kept.kafka.close();
    };
    kept.expiry?.cancel();
    kept.users += 1;
    try {
      return await work(kept.producer, kept.kafka);
    } finally {
      kept.users -= 1;
      if (this.#producers.get(key) !== kept) close();
      else if (kept.users === 0) kept.expiry = this.#node.options.ports.clock.setTimer(PRODUCER_IDLE, close);
    }
  }

  #newProducer(caller: Caller): KeptProducer {
    const kafka = this.open(caller, WRITE_TIMEOUT_MS / 3);
    const options = { deliveryTimeoutMs: WRITE_TIMEOUT_MS, batchBytesMax: BATCH_BYTES_MAX, splitsBatches: true };
    const producer = new Producer(kafka, options);
    return { kafka, producer, users: 0, expiry: null };
  }
}
