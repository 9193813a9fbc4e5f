/** The authorizer as one request uses it: bound to the caller, and to the request's name for the audit log. */
import { CLUSTER_RESOURCE, VHOST_RESOURCE } from '../cluster/metadata/index.ts';
import type { Operation, ResourceType } from '../cluster/metadata/index.ts';
import type { Authorizer } from './authorizer.ts';
import type { Caller } from './principal.ts';
import type { Action } from './vhost-access.ts';

export class RequestAccess {
  /** Who is charged for shared resources. Null while the authorizer is off. */
  readonly user: string | null;
  readonly #authorizer: Authorizer;
  readonly #caller: Caller;
  readonly #request: string;

  constructor(authorizer: Authorizer, caller: Caller, request: string) {
    this.user = authorizer.enabled ? caller.principal : null;
    this.#authorizer = authorizer;
    this.#caller = caller;
    this.#request = request;
  }

  /** Another value whenever the ACLs have changed. */
  get stamp(): unknown {
    return this.#authorizer.stamp;
  }

  /** Audits a denial. */
  denies(action: Action, type: ResourceType, name: string = CLUSTER_RESOURCE): boolean {
    return !this.#authorizer.authorize(this.#caller, action, type, name, this.#request);
  }

  /** Audits nothing: for listings, and for the first of two alternatives. */
  allows(operation: Operation, type: ResourceType, name: string = CLUSTER_RESOURCE): boolean {
    return this.#authorizer.allows(this.#caller, operation, type, name);
  }

  /** Whether it is a permission on a virtual host that allows it. RabbitMQ's stricter rules then apply. */
  allowsByVhost(operation: Operation, name: string): boolean {
    const { by } = this.#authorizer.explain(this.#caller, operation, 'topic', name);
    return typeof by === 'object' && by.name.startsWith(VHOST_RESOURCE);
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
}
