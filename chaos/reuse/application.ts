/**
 * The users of one cluster, on `flotilla/client`, and their checks (U1, U4). Both clusters use the same names, and each message names
 * its cluster. An operator keeps deleting and creating one of the two topics, and one of the two queues.
 */
import type { Random } from '../../raft/index.ts';
import { deduplicate } from '../../src/client/api/deduplicate.ts';
import { ClientError, openClient } from '../../src/client/index.ts';
import type { Client, KafkaClient, Message } from '../../src/client/index.ts';
import { checked } from '../activity.ts';
import { orClientError } from '../adapters/native/clients.ts';
import type { SimCluster } from '../cluster/index.ts';
import { violated, Violation } from '../workload/index.ts';
import type { Reach } from './markers.ts';

export const CLIENT_NAMES = ['sender', 'reader', 'operator'] as const;

const KEPT = { topic: 'orders', queue: 'jobs' };
const RECREATED = { topic: 'drafts', queue: 'scratch' };
const CALL_TIMEOUT_MS = 15_000;
const LOCK_MS = 5000;
/** After the faults, for sends to end and for the confirmed ones to arrive. */
const PROGRESS_MS = 60_000;

export interface Load {
  /** Mean virtual milliseconds between two sends to one topic or queue. */
  readonly everyMs: number;
  /** Mean virtual milliseconds between two recreations of a topic and a queue; null: none. */
  readonly recreateMs: number | null;
}

interface User {
  readonly kafka: KafkaClient;
  readonly client: Client;
}

interface Arrival {
  readonly value: string;
  readonly offset: number;
}

const numberOf = (value: string): number => Number(value.split(' ')[2]);

export class Application {
  /** The values whose sends succeeded. */
  readonly confirmed = new Set<string>();
  readonly #cluster: SimCluster;
  readonly #name: string;
  readonly #shape: Load;
  readonly #reach: Reach;
  readonly #random: Random;
  readonly #users: Readonly<Record<(typeof CLIENT_NAMES)[number], User>>;
  /** The values that have passed `deduplicate`. */
  readonly #handled = new Set<string>();
  /** By topic id, then by message id. */
  readonly #arrivals = new Map<string, Map<string, Arrival>>();
  readonly #loops: Promise<void>[] = [];
  #sending = 0;
  #isStopped = false;

  constructor(cluster: SimCluster, shape: Load, reach: Reach) {
    this.#cluster = cluster;
    this.#name = cluster.name ?? 'first';
    this.#shape = shape;
    this.#reach = reach;
    this.#random = cluster.world.random.fork(`application ${this.#name}`);
    this.#users = {
      sender: this.#connect('sender'),
      reader: this.#connect('reader'),
      operator: this.#connect('operator'),
    };
  }

  /** Resolves once every client has met its cluster. */
  async start(): Promise<void> {
    const { sender, reader } = this.#users;
    const handle = deduplicate((message: Message) => void this.#handled.add(message.text()));
    const receive = async (message: Message): Promise<void> => {
      this.#onArrival(message);
      await handle(message);
      if (!this.#handled.has(message.text()))
        this.#fail('U4', `deduplicate skipped the new message "${message.text()}"`);
    };
    for (const names of [KEPT, RECREATED]) {
      await this.#create(names);
      const [sent, worked] = [await sender.client.queue(names.queue), await reader.client.queue(names.queue)];
      const consumer = await reader.client.consume(names.topic, receive, { from: 'earliest' });
      this.#watch(consumer.done);
      this.#watch(this.#work(() => worked.work(receive, { lock: LOCK_MS }).done, names === RECREATED));
      this.#loops.push(
        this.#send(names.topic, (value) => sender.client.produce(names.topic, value)),
        this.#send(names.queue, (value) => sent.send(value)),
      );
    }
    if (this.#shape.recreateMs !== null) this.#loops.push(this.#recreate(this.#shape.recreateMs));
    for (const loop of this.#loops) this.#watch(loop);
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Call it after {@link stop}, once the faults are healed. */
  async finish(): Promise<void> {
    const { world } = this.#cluster;
    await this.#cluster.wait(Promise.all(this.#loops), 2 * PROGRESS_MS);
    const isKept = (value: string): boolean => Object.values(KEPT).includes(value.split(' ')[1] ?? '');
    let missing: readonly string[] | null = null;
    const hasAll = (): boolean => {
      if (this.#sending > 0) return false;
      missing = (missing ?? [...this.confirmed].filter(isKept)).filter((value) => !this.#handled.has(value));
      return missing.length === 0;
    };
    checked('U1');
    if (!(await world.run(hasAll, { milliseconds: PROGRESS_MS })))
      violated(
        'U1',
        `confirmed messages did not arrive in their cluster: ${(missing ?? ['sends are pending']).slice(0, 5).join(', ')}`,
      );
    for (const arrivals of this.#arrivals.values()) this.#checkOrder([...arrivals.values()]);
  }

  #connect(name: string): User {
    const kafka = this.#cluster.client(name, {
      checksCluster: true,
      strictTimeouts: true,
      callTimeoutMs: CALL_TIMEOUT_MS,
    });
    kafka.onMove(({ to }) => this.#fail('U1', `its ${name} moved to cluster ${to}`));
    // The listener gets errors that the client retries.
    return { kafka, client: openClient(kafka, () => undefined) };
  }

  #fail(invariant: string, text: string): void {
    this.#cluster.world.fail(new Violation(`${invariant}: cluster ${this.#name}: ${text}`));
  }

  #watch(work: Promise<unknown>): void {
    work.catch((error: unknown) => this.#cluster.world.fail(error));
  }

  #pause({ kafka }: User, meanMs: number): Promise<void> {
    return kafka.sleep(-meanMs * Math.log(1 - this.#random.fraction()));
  }

  async #create({ topic, queue }: typeof KEPT): Promise<void> {
    const { client } = this.#users.operator;
    await Promise.all([client.createTopic(topic, { partitions: 1 }), client.queue(queue)]);
  }

  async #recreate(meanMs: number): Promise<void> {
    const { operator } = this.#users;
    const { client } = operator;
    while (!this.#isStopped) {
      await this.#pause(operator, meanMs);
      await orClientError(client.deleteTopic(RECREATED.topic));
      await orClientError(client.deleteQueue(RECREATED.queue));
      await orClientError(this.#create(RECREATED));
    }
  }

  /** A worker ends if its queue stays deleted. */
  async #work(run: () => Promise<void>, mayBeDeleted: boolean): Promise<void> {
    for (;;) {
      const error = await orClientError(run());
      if (!(error instanceof ClientError)) return;
      if (!mayBeDeleted || error.code !== 'RESOURCE_NOT_FOUND') throw error;
    }
  }

  /** It does not wait for a send, so several batches are in flight. */
  async #send(target: string, send: (value: string) => Promise<unknown>): Promise<void> {
    for (let number = 0; !this.#isStopped; number += 1) {
      const value = `${this.#name} ${target} ${number}`;
      this.#sending += 1;
      this.#watch(orClientError(send(value)).then((result) => this.#onSent(value, result)));
      await this.#pause(this.#users.sender, this.#random.below(4) === 0 ? 4 * this.#shape.everyMs : 1);
    }
  }

  #onSent(value: string, result: unknown): void {
    this.#sending -= 1;
    checked('U4');
    if (!(result instanceof ClientError)) this.confirmed.add(value);
    else if (result.code === 'OUT_OF_ORDER_SEQUENCE_NUMBER' || result.code === 'UNKNOWN_PRODUCER_ID')
      this.#fail('U4', `"${value}" was refused: ${result.message}`);
  }

  #onArrival(message: Message): void {
    const [{ id, topicId, offset }, value] = [message, message.text()];
    checked('U1');
    if (!value.startsWith(`${this.#name} `)) return this.#fail('U1', `its reader got "${value}"`);
    const arrivals = this.#arrivals.get(topicId) ?? new Map<string, Arrival>();
    if (!this.#arrivals.has(topicId) && [...this.#arrivals.values()].some((each) => each.has(id)))
      this.#reach('id-repeated');
    const earlier = arrivals.get(id)?.value ?? value;
    checked('U4');
    if (earlier !== value) this.#fail('U4', `${id} of topic ${topicId} was "${earlier}", and is now "${value}"`);
    this.#arrivals.set(topicId, arrivals.set(id, { value, offset }));
  }

  /** A send that failed may be stored at any time. */
  #checkOrder(arrivals: readonly Arrival[]): void {
    const values = arrivals
      .filter(({ value }) => this.confirmed.has(value))
      .sort((left, right) => left.offset - right.offset)
      .map(({ value }) => value);
    checked('U4');
    for (const [at, value] of values.entries())
      if (at > 0 && numberOf(value) <= numberOf(values[at - 1] ?? ''))
        violated('U4', `"${value}" is stored after "${values[at - 1]}"`);
  }
}
