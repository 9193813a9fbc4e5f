/** An authenticated gRPC connection, with its refusals as gRPC statuses. */
import type { Topic } from '../../../cluster/metadata/index.ts';
import type { Result } from '../../../queue/service/index.ts';
import type { Operation } from '../../../security/index.ts';
import { keptName } from '../../../platform/bytes/index.ts';
import type { ClientConnection } from '../../../server/index.ts';
import { RocketClient } from '../client.ts';
import { reportIgnored, SHARED_NAMESPACE } from '../ignored.ts';
import type { RocketServer } from '../server.ts';
import { Code, refusalOf } from './api.ts';
import type { apache, Refusal } from './api.ts';

export type Resource = apache.rocketmq.v2.Resource.$Properties | null | undefined;

/** For the audit log. */
export const REQUEST_NAME = 'rocketmq-grpc';
/** Of a topic that a route request creates. */
const PARTITIONS = 4;

export class Client extends RocketClient {
  constructor(server: RocketServer, connection: ClientConnection, clientId: string) {
    connection.clientName = keptName(clientId);
    super(server, connection, REQUEST_NAME, connection.clientName, () => connection.advance());
  }

  /** Authorizes the operation. */
  topic(resource: Resource, operation: Operation): Topic | Refusal {
    const topic = this.topics.find(resource?.name ?? '', operation);
    if (topic.kind === 'ok' && resource?.resourceNamespace)
      reportIgnored(this.node, 'resource_namespace', `topic ${resource.name}`, SHARED_NAMESPACE);
    return this.#usable(topic);
  }

  /** These clients have no request that creates a topic, so asking for its route does. */
  async routedTopic(resource: Resource): Promise<Topic | Refusal> {
    return this.#usable(await this.topics.ensure(resource?.name ?? '', 'describe', PARTITIONS));
  }

  #usable(found: Result<Topic>): Topic | Refusal {
    if (found.kind === 'ok') return found.value;
    // A node that is cut off does not learn of new topics.
    if (found.code === 'not-found' || found.code === 'unavailable') this.connection.work.refuse();
    return refusalOf(found, { invalid: Code.ILLEGAL_TOPIC });
  }

  /** Authorizes consuming as this group. */
  deniedGroup(resource: Resource): Refusal | null {
    const denied = this.topics.deniedGroup(resource?.name ?? '');
    return denied && refusalOf(denied, { invalid: Code.ILLEGAL_CONSUMER_GROUP });
  }
}
