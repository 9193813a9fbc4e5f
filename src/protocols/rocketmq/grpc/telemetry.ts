/** The Telemetry stream of a connection. The node answers the client's settings with its own, and sends producers their check-backs. */
import { queueMode } from '../../../cluster/metadata/index.ts';
import { QUEUE_GROUP, subscriptionPolicy } from '../../../queue/engine/index.ts';
import type { Producer } from '../../../queue/rocketmq/check-backs/index.ts';
import type { CheckBack } from '../../../queue/rocketmq/half/index.ts';
import { invalidTopic, nameOf, topicOf } from '../names.ts';
import { Code, isRefusal, refusal, SUCCESS, timeOf, v2 } from './api.ts';
import type { apache, Refusal } from './api.ts';
import type { Call } from './call.ts';
import type { Client } from './client.ts';
import { BATCH_MAX, POLL_MS_MAX } from './consuming.ts';
import { writeMessage } from './message.ts';

type Settings = apache.rocketmq.v2.Settings.$Properties;
type Subscription = apache.rocketmq.v2.Subscription.$Properties;

const CHECKED_TOPICS_MAX = 1000;
const ATTEMPTS_UNLIMITED = 2 ** 31 - 1;
const NO_TOPIC = { name: '', configs: new Map<string, string>() };
const SEND_BACKOFF = { maxAttempts: 3, exponentialBackoff: { initial: timeOf(10), max: timeOf(1000), multiplier: 2 } };

/** A push consumer has one policy for all of its topics: that of an ordered one if there is any, else that of the first. */
function consumerSettings(client: Client, subscription: Subscription): Settings | Refusal {
  const denied = client.deniedGroup(subscription.group);
  if (denied !== null) return denied;
  const image = client.node.image();
  const group = subscription.group?.name ?? '';
  const policies = (subscription.subscriptions ?? [])
    .flatMap(({ topic }) => image.topicsByName.get(topicOf(topic?.name ?? '')) ?? [])
    .filter(({ name }) => client.access.allows('describe', 'topic', name))
    .map((topic) => subscriptionPolicy(image, topic, queueMode(topic) === 'queue' ? QUEUE_GROUP : group));
  const { order, deliveryLimit, retryScheduleMs } =
    policies.find((each) => each.order !== 'none') ?? policies[0] ?? subscriptionPolicy(image, NO_TOPIC, group);
  const next = (retryScheduleMs.length > 0 ? retryScheduleMs : [0]).map(timeOf);
  return {
    backoffPolicy: { maxAttempts: deliveryLimit ?? ATTEMPTS_UNLIMITED, customizedBackoff: { next } },
    subscription: {
      ...subscription,
      fifo: order !== 'none',
      receiveBatchSize: BATCH_MAX,
      longPollingTimeout: timeOf(POLL_MS_MAX),
    },
  };
}

export class Telemetry {
  readonly #client: Client;
  /** The producer's stream. */
  #call: Call | null = null;
  readonly #producer: Producer;

  constructor(client: Client) {
    this.#client = client;
    const { access, messages } = client;
    this.#producer = {
      access,
      messages,
      producerGroups: new Set(),
      onCheckBack: (group, check) => this.#send(group, check),
    };
  }

  /** Other commands are responses to requests that the node never sends. */
  onCommand({ settings }: apache.rocketmq.v2.TelemetryCommand, call: Call): void {
    if (!settings) return;
    const own = this.#settingsFor(settings, call);
    if (isRefusal(own)) call.send(v2.TelemetryCommand, { status: own });
    else
      call.send(v2.TelemetryCommand, {
        status: SUCCESS,
        settings: { clientType: settings.clientType ?? null, metric: { on: false }, ...own },
      });
  }

  /** Sends the producer the undecided messages of this topic, for as long as it has a stream. */
  checkBack(topic: string): void {
    const { node, server } = this.#client;
    const exists = (name: string): boolean => node.image().topicsByName.has(topicOf(name));
    if (invalidTopic(topic) !== null || !exists(topic) || this.#call?.isOver !== false) return;
    const checked = this.#producer.producerGroups;
    if (checked.size >= CHECKED_TOPICS_MAX && !checked.has(topic)) {
      const deleted = [...checked].filter((name) => !exists(name));
      server.checkBacks.leave(this.#producer, deleted);
    }
    if (checked.size < CHECKED_TOPICS_MAX) server.checkBacks.join(topic, this.#producer);
  }

  #settingsFor({ clientType, publishing, subscription }: Settings, call: Call): Settings | Refusal {
    if (clientType === v2.ClientType.LITE_PUSH_CONSUMER || clientType === v2.ClientType.LITE_SIMPLE_CONSUMER)
      return refusal(Code.UNSUPPORTED, 'lite consumers are not supported');
    if (subscription) return consumerSettings(this.#client, subscription);
    if (!publishing) return refusal(Code.UNRECOGNIZED_CLIENT_TYPE, 'settings must have publishing or subscription');
    if (call !== this.#call)
      call.onOver(() => (this.#call === call ? this.#client.server.checkBacks.leave(this.#producer) : undefined));
    this.#call = call;
    for (const { name } of publishing.topics ?? []) this.checkBack(name ?? '');
    return {
      backoffPolicy: SEND_BACKOFF,
      publishing: { ...publishing, maxBodySize: this.#client.server.messageBytesMax, validateMessageType: false },
    };
  }

  #send(name: string, check: CheckBack): void {
    // A remoting producer group can have the name of a topic. Its messages for other topics are not this producer's.
    if (nameOf(check.topic) !== name) return;
    const message = writeMessage(this.#client.node.options.ports.crypto, check, {
      topic: { name },
      fallbackId: check.id,
      system: { messageType: v2.MessageType.TRANSACTION, deliveryAttempt: check.check },
    });
    this.#call?.send(v2.TelemetryCommand, { recoverOrphanedTransactionCommand: { message, transactionId: check.id } });
  }
}
