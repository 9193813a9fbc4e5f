/** What the calls of one authenticated connection share: its permissions, its quotas, and the topics that it may use. */
import type { Topic } from '../../../cluster/metadata/index.ts';
import type { Result } from '../../../queue/service/index.ts';
import type { Caller, Operation } from '../../../security/index.ts';
import { Admission } from '../../index.ts';
import type { NodeServices, ProtocolStats } from '../../index.ts';
import { reportIgnored, SHARED_NAMESPACE } from '../ignored.ts';
import { Sender } from '../sender.ts';
import { rocketSettings } from '../settings.ts';
import { Topics } from '../topics.ts';
import { Code, refusalOf } from './api.ts';
import type { apache, Refusal } from './api.ts';

export type Resource = apache.rocketmq.v2.Resource.$Properties | null | undefined;

/** For the audit log. */
export const REQUEST_NAME = 'rocketmq-grpc';
/** Of a topic that a route request creates. */
const PARTITIONS = 4;

export interface ClientOptions {
  readonly node: NodeServices;
  readonly caller: Caller;
  readonly clientId: string;
  readonly remote: string;
  readonly stats: ProtocolStats;
}

function usable(found: Result<Topic>): Topic | Refusal {
  return found.kind === 'error' ? refusalOf(found, { invalid: Code.ILLEGAL_TOPIC }) : found.value;
}

export class Client {
  readonly node: NodeServices;
  readonly caller: Caller;
  readonly remote: string;
  readonly stats: ProtocolStats;
  readonly topics: Topics;
  readonly sender: Sender;
  readonly admission: Admission;
  readonly bodyBytesMax: number;
  readonly #waiting: { readonly cost: Parameters<Admission['admit']>[0]; readonly start: () => void }[] = [];

  constructor({ node, caller, clientId, remote, stats }: ClientOptions) {
    this.node = node;
    this.caller = caller;
    this.remote = remote;
    this.stats = stats;
    this.topics = new Topics(node, caller, REQUEST_NAME);
    this.sender = new Sender(node, caller, REQUEST_NAME);
    this.admission = new Admission(node, caller, clientId, () => this.#startWaiting());
    this.bodyBytesMax = rocketSettings(node).messageBytesMax;
  }

  /** Calls `start` when the quotas allow the request, in the order of arrival. */
  admit(cost: Parameters<Admission['admit']>[0], start: () => void): void {
    this.#waiting.push({ cost, start });
    this.#startWaiting();
  }

  /** Authorizes the operation. */
  topic(resource: Resource, operation: Operation): Topic | Refusal {
    const topic = this.topics.find(resource?.name ?? '', operation);
    if (topic.kind === 'ok' && resource?.resourceNamespace)
      reportIgnored(this.node, 'resource_namespace', `topic ${resource.name}`, SHARED_NAMESPACE);
    return usable(topic);
  }

  /** These clients have no request that creates a topic, so asking for its route does. */
  async routedTopic(resource: Resource): Promise<Topic | Refusal> {
    return usable(await this.topics.ensure(resource?.name ?? '', 'describe', PARTITIONS));
  }

  /** Authorizes consuming as this group. */
  deniedGroup(resource: Resource): Refusal | null {
    const denied = this.topics.deniedGroup(resource?.name ?? '');
    return denied && refusalOf(denied, { invalid: Code.ILLEGAL_CONSUMER_GROUP });
  }

  close(): void {
    this.admission.close();
    this.#waiting.length = 0;
  }

  #startWaiting(): void {
    for (let [next] = this.#waiting; next !== undefined && this.admission.admit(next.cost); [next] = this.#waiting) {
      this.#waiting.shift();
      this.admission.timed(next.start);
    }
  }
}
