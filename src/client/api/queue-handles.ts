/** The objects that `client.queue`, `client.fanout` and `subscribe` return. */
import { QUEUE_LIMITS } from '../../kafka-wire/index.ts';
import { invalidHeaders, optionHeaders } from '../../message/index.ts';
import { ClientError } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';
import type { OutgoingRecord, Producer } from '../producer.ts';
import { declareSubscription } from '../queue/declare.ts';
import { policyConfigs, SUBSCRIBE_OPTIONS } from '../queue/policy-configs.ts';
import { QueueAdmin } from '../queue/queue-admin.ts';
import { sourceName } from '../queue/queue-requests.ts';
import type { QueueSource } from '../queue/queue-requests.ts';
import { receiveWithin } from '../queue/queue-route.ts';
import { Settler } from '../queue/settler.ts';
import {
  checkFunction,
  checkOptions,
  durationWithin,
  integer,
  invalid,
  milliseconds,
  oneOf,
  text,
} from './arguments.ts';
import type { BackgroundTask } from './background-task.ts';
import { HeldMessage } from './held-message.ts';
import type { Settle } from './held-message.ts';
import { encodeHeaders, encodeKey, encodeValue, parseMessageId, pushRecord } from './message.ts';
import type {
  Fanout,
  Queue,
  QueueCounts,
  QueueMessage,
  ReceiveOptions,
  Receiver,
  SendOptions,
  SubscribeOptions,
  Subscription,
  WorkOptions,
} from './queue-types.ts';
import type { ErrorListener, Handler, Runner, Sent } from './topic-types.ts';
import { QueueWorker } from './worker.ts';

/** What the handles of one client share. */
export interface QueueContext {
  readonly kafka: KafkaClient;
  /** Never creates a topic: a deleted queue must not come back as a plain one. */
  readonly producer: Producer;
  /** Connections that no long poll is using. */
  readonly idlePollers: KafkaClient[];
  readonly onError: ErrorListener;
  start(create: () => BackgroundTask): Runner;
}

const SEND_OPTIONS = [
  'key',
  'headers',
  'delay',
  'deliverAt',
  'delayLevel',
  'priority',
  'ttl',
  'lock',
  'tag',
  'orderKey',
  'keys',
];
const IDLE_POLLERS_MAX = 4;

/** Throws for options that the broker would refuse, which would also fail the other messages of the batch. */
export function queueRecord(topic: string, value: unknown, options: SendOptions, now: number): OutgoingRecord {
  checkOptions('send', options, SEND_OPTIONS);
  const headers = encodeHeaders(options.headers);
  if (Object.keys(options).some((name) => name !== 'key' && name !== 'headers'))
    headers.push(...optionHeaders(options));
  const fault = headers.length === 0 ? null : invalidHeaders(headers, now);
  if (fault !== null) throw new TypeError(fault);
  return { topic, key: encodeKey(options.key), value: encodeValue(value), headers };
}

function send(context: QueueContext, topic: string, value: unknown, options: SendOptions = {}): Promise<Sent> {
  // Not `async`, which would add a promise for each message.
  return new Promise((resolve, reject) => {
    pushRecord(
      context.producer,
      queueRecord(topic, value, options, context.kafka.ports.clock.wallNow()),
      resolve,
      reject,
    );
  });
}

class SourceHandle implements Receiver {
  readonly name: string;
  protected readonly context: QueueContext;
  readonly #source: QueueSource;
  readonly #settle: Settle;

  constructor(context: QueueContext, source: QueueSource) {
    this.name = source.topic;
    this.context = context;
    this.#source = source;
    const settler = new Settler(context.kafka, source);
    this.#settle = (receipt, action, durationMs, done) => settler.push({ receipt, action, durationMs, done });
  }

  work(handler: Handler<QueueMessage>, options: WorkOptions = {}): Runner {
    checkFunction('handler', handler);
    checkOptions('work', options, ['concurrency', 'prefetch', 'orderBy', 'lock', 'onError']);
    const { concurrency = 1, prefetch, orderBy, onError = this.context.onError } = options;
    checkFunction('onError', onError);
    const plan = {
      source: this.#source,
      handler,
      concurrency: integer('concurrency', concurrency, 1, QUEUE_LIMITS.messages),
      prefetch: prefetch === undefined ? undefined : integer('prefetch', prefetch, concurrency, QUEUE_LIMITS.messages),
      lockMs: durationWithin('lock', options.lock),
      configs: orderBy === undefined ? {} : policyConfigs({ orderBy: oneOf('orderBy', orderBy, ['key', 'strict']) }),
      onError,
    };
    return this.context.start(() => new QueueWorker(this.context.kafka, plan));
  }

  async receive(options: ReceiveOptions = {}): Promise<QueueMessage[]> {
    checkOptions('receive', options, ['max', 'wait', 'lock']);
    const { kafka, idlePollers } = this.context;
    const max = integer('max', options.max ?? 1, 1, QUEUE_LIMITS.messages);
    const lockMs = durationWithin('lock', options.lock);
    const waitMs = milliseconds('wait', options.wait ?? 0);
    const poller = idlePollers.pop() ?? kafka.fork();
    try {
      const received = await receiveWithin(poller, this.#source, { max, waitMs, lockMs });
      return received.map((each) => new HeldMessage(this.name, each, this.#settle));
    } finally {
      if (idlePollers.length < IDLE_POLLERS_MAX) idlePollers.push(poller);
      else poller.close();
    }
  }

  async cancel(message: string | Sent): Promise<boolean> {
    const id = typeof message === 'string' ? message : (message?.id ?? null);
    const place = id === null ? null : parseMessageId(id);
    if (place?.topic !== this.name) throw invalid('message', `the id of a message that was sent to ${this.name}`, id);
    return new QueueAdmin(this.context.kafka).cancel(this.#source, place);
  }

  async counts(): Promise<QueueCounts> {
    const { subscriptions } = await new QueueAdmin(this.context.kafka).describe(this.name);
    const found = subscriptions.find(({ group }) => group === (this.#source.group ?? null));
    if (found === undefined)
      throw new ClientError('refused', `no subscription to ${sourceName(this.#source)}`, {
        code: 'RESOURCE_NOT_FOUND',
      });
    const { ready, delayed, acquired, buried } = found;
    return { ready, delayed, acquired, buried };
  }
}

export class QueueHandle extends SourceHandle implements Queue {
  send(value: unknown, options?: SendOptions): Promise<Sent> {
    return send(this.context, this.name, value, options);
  }
}

class SubscriptionHandle extends SourceHandle implements Subscription {
  readonly group: string;

  constructor(context: QueueContext, topic: string, group: string) {
    super(context, { topic, group });
    this.group = group;
  }

  unsubscribe(): Promise<void> {
    return new QueueAdmin(this.context.kafka).unsubscribe({ topic: this.name, group: this.group });
  }
}

export class FanoutHandle implements Fanout {
  readonly name: string;
  readonly #context: QueueContext;

  constructor(context: QueueContext, name: string) {
    this.name = name;
    this.#context = context;
  }

  send(value: unknown, options?: SendOptions): Promise<Sent> {
    return send(this.#context, this.name, value, options);
  }

  async subscribe(group: string, options: SubscribeOptions = {}): Promise<Subscription> {
    checkOptions('subscribe', options, SUBSCRIBE_OPTIONS);
    const { kafka } = this.#context;
    const source = { topic: this.name, group: text('group', group) };
    const from = oneOf('from', options.from ?? 'earliest', ['earliest', 'latest']);
    await declareSubscription(kafka, source, from, policyConfigs(options));
    return new SubscriptionHandle(this.#context, this.name, group);
  }
}
