/** Creates queues on first use, with ActiveMQ's behaviour as their policy. A queue that exists keeps its own. */
import { queueMode, topicConfig } from '../../cluster/metadata/index.ts';
import { FeatureLevel } from '../../platform/feature-level/index.ts';
import { topicOfQueue } from '../../queue/routing/index.ts';
import type { RoutingResult, Session } from '../../queue/routing/index.ts';
import { ok } from '../../queue/service/index.ts';
import type { NodeServices } from '../index.ts';
import { DEAD_LETTER_QUEUE, formatDestination } from './destination.ts';
import type { Destination } from './destination.ts';
import { quoted, refusal } from './frame.ts';
import type { Refusal } from './frame.ts';

const TEMPORARY_MAX = 1000;

export class QueueCreation {
  readonly #node: NodeServices;
  readonly #session: Session;
  readonly #vhost: string;
  /** Queue names by `temp-` destination. */
  readonly #temporary = new Map<string, string>();

  constructor(node: NodeServices, session: Session, vhost: string) {
    this.#node = node;
    this.#session = session;
    this.#vhost = vhost;
  }

  replicated(name: string, configs: Readonly<Record<string, string>> = {}): Promise<RoutingResult<unknown>> {
    const deadLetters =
      name === DEAD_LETTER_QUEUE || this.#vhost !== '/'
        ? { 'queue.dead.letter': 'bury' }
        : { 'queue.dead.letter': 'topic', 'queue.dead.letter.topic': DEAD_LETTER_QUEUE };
    return this.#session.declareQueue({
      name,
      ifMissing: true,
      configs: {
        ...deadLetters,
        'queue.delivery.limit': '-1',
        'queue.order': this.#node.image().featureLevel >= FeatureLevel.V3 ? 'group' : 'key',
        'queue.overflow': 'reject',
        ...configs,
      },
    });
  }

  /** Reports a message group that an existing queue does not keep in order. */
  checkGroups(queue: string): void {
    const image = this.#node.image();
    const topic = image.topicsByName.get(topicOfQueue(this.#node.security.crypto, this.#vhost, queue));
    if (topic === undefined || queueMode(topic) !== 'queue' || topicConfig(image, topic, 'queue.order') !== 'none')
      return;
    this.#node.ignoredOptions.report({
      protocol: 'stomp',
      option: 'JMSXGroupID',
      resource: `SEND ${quoted(`/queue/${queue}`)}`,
      effect: "a group's messages go to any subscriber; set queue.order on the queue",
    });
  }

  /** The queue behind a `temp-` destination, if it has been created. */
  knownTemporary(destination: Destination): string | undefined {
    return this.#temporary.get(formatDestination(destination));
  }

  async temporary(destination: Destination): Promise<{ readonly kind: 'ok'; readonly value: string } | Refusal> {
    const known = this.knownTemporary(destination);
    if (known !== undefined) return ok(known);
    if (this.#temporary.size >= TEMPORARY_MAX)
      return refusal(`a connection can have at most ${TEMPORARY_MAX} temporary destinations`);
    const declared = await this.#session.declareQueue({ name: '', durable: false, exclusive: true });
    if (declared.kind === 'error') return declared;
    this.#temporary.set(formatDestination(destination), declared.value.name);
    return ok(declared.value.name);
  }
}
