/** The authorizer as one request uses it: bound to the caller, and to the request's name for the audit log. */
import { CLUSTER_RESOURCE, queueMode, vhostResource } from '../cluster/metadata/index.ts';
import type { Operation, ResourceType, Topic } from '../cluster/metadata/index.ts';
import { isVhostGrant } from './authorizer.ts';
import type { Authorizer, Verdict } from './authorizer.ts';
import type { Caller } from './principal.ts';
import type { Action } from './vhost-access.ts';

type Decider = Pick<
  Authorizer,
  'enabled' | 'stamp' | 'explain' | 'enforce' | 'allowsAny' | 'allowsAll' | 'reachesVhost'
>;

export class RequestAccess {
  /** Who is charged for shared resources. Null while the authorizer is off. */
  readonly user: string | null;
  readonly #authorizer: Decider;
  readonly #caller: Caller;
  readonly #request: string;
  #hasVhostGrants = true;

  constructor(authorizer: Decider, caller: Caller, request: string) {
    this.user = authorizer.enabled ? caller.principal : null;
    this.#authorizer = authorizer;
    this.#caller = caller;
    this.#request = request;
  }

  /** Another value whenever the ACLs have changed. */
  get stamp(): unknown {
    return this.#authorizer.stamp;
  }

  /** The same caller, for a feature that RabbitMQ does not have: a permission on a virtual host allows nothing. */
  withoutVhostGrants(): RequestAccess {
    const access = new RequestAccess(this.#authorizer, this.#caller, this.#request);
    access.#hasVhostGrants = false;
    return access;
  }

  /** The same caller, for reading a topic by offset. RabbitMQ has that for streams, but a queue's log also holds finished messages. */
  toLogOf(topic: Topic | undefined): RequestAccess {
    return topic !== undefined && queueMode(topic) === 'queue' ? this.withoutVhostGrants() : this;
  }

  /** Audits a denial. */
  denies(action: Action, type: ResourceType, name: string = CLUSTER_RESOURCE): boolean {
    return !this.#authorizer.enforce(this.#explain(action, type, name), this.#caller, {
      action,
      type,
      name,
      request: this.#request,
    });
  }

  /** Audits nothing: for listings, and for the first of two alternatives. */
  allows(action: Action, type: ResourceType, name: string = CLUSTER_RESOURCE): boolean {
    return this.#explain(action, type, name).allowed;
  }

  /** Whether it is a permission on a virtual host that allows it. RabbitMQ's stricter rules then apply. */
  allowsByVhost(operation: Operation, name: string): boolean {
    return isVhostGrant(this.#explain(operation, 'topic', name));
  }

  /** Whether it is refused only because no ACL allows it, and not by a deny ACL. */
  isUnmatched(operation: Operation, name: string): boolean {
    const { allowed, by } = this.#explain(operation, 'topic', name);
    return !allowed && typeof by === 'string';
  }

  /** Whether no ACL allows anything in the virtual host. Audits a denial. */
  deniesVhost(vhost: string): boolean {
    return (
      !this.#authorizer.reachesVhost(this.#caller, vhost) && this.denies('describe', 'topic', vhostResource(vhost, ''))
    );
  }

  allowsAny(operation: Operation, type: ResourceType): boolean {
    return this.#authorizer.allowsAny(this.#caller, operation, type);
  }

  allowsAll(operation: Operation, type: ResourceType): boolean {
    return this.#authorizer.allowsAll(this.#caller, operation, type);
  }

  /** For a topic that is no queue. */
  deniesTopicCreation(name: string): boolean {
    return !this.allows('create', 'cluster') && this.denies('create-topic', 'topic', name);
  }

  /** Also for an exchange. */
  deniesQueueCreation(name: string): boolean {
    return !this.allows('create', 'cluster') && this.denies('create', 'topic', name);
  }

  #explain(action: Action, type: ResourceType, name: string): Verdict {
    const verdict = this.#authorizer.explain(this.#caller, action, type, name);
    return this.#hasVhostGrants || !isVhostGrant(verdict) ? verdict : { allowed: false, by: 'vhost-permission-only' };
  }
}
