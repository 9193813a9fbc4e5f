/** The queue operations of a node. None of them holds a timer or a file until it is used. */
import type { Serving } from '../../cluster/serving/index.ts';
import { RequestAccess } from '../../security/index.ts';
import type { Caller } from '../../security/index.ts';
import { QUEUE_GROUP } from '../engine/index.ts';
import type { Result, Source } from '../service/index.ts';
import { Lookup } from './lookup/index.ts';
import type { AnyOperation, OperationContext, ServiceClass } from './operation.ts';
import { runOperation } from './run.ts';
import type { Client } from './run.ts';
import { NodeSchedules } from './schedule/index.ts';
import { OPERATIONS } from './table.ts';
import type { InputOf, OperationName, OutputOf } from './table.ts';

export interface Operations {
  run<Name extends OperationName>(name: Name, source: Source, ...input: InputOf<Name>): Promise<Result<OutputOf<Name>>>;
}

export interface NodeOperationsOptions extends OperationContext {
  readonly serving: Serving;
}

const TABLE: Readonly<Record<OperationName, AnyOperation>> = OPERATIONS;

export class NodeOperations {
  /** For the node's own work. */
  readonly internal: Operations = this.#for(null);
  readonly #options: NodeOperationsOptions;
  readonly #services = new Map<ServiceClass<unknown>, unknown>();

  constructor(options: NodeOperationsOptions) {
    this.#options = options;
    for (const { service } of Object.values(TABLE)) if (service !== undefined) this.#instanceOf(service);
  }

  get schedules(): Pick<NodeSchedules, 'ambiguousZones' | 'list' | 'revoked' | 'usage'> {
    return this.#instanceOf(NodeSchedules);
  }

  get traces(): Lookup['traces'] {
    return this.#instanceOf(Lookup).traces;
  }

  /** Changes and denials are audited under `request`. Cheap: make one per connection or request. */
  as(caller: Caller, request: string, { evenIfFenced = false } = {}): Operations {
    const { security, serving } = this.#options;
    const access = new RequestAccess(security.authorizer, caller, request);
    return this.#for({ caller, request, access, security, serving, evenIfFenced });
  }

  close(): Promise<void> {
    return this.#instanceOf(Lookup).close();
  }

  #for(client: Client | null): Operations {
    const run = (
      name: OperationName,
      { topic, group = QUEUE_GROUP }: Source,
      input?: unknown,
    ): Promise<Result<unknown>> => {
      const operation = TABLE[name];
      const service = operation.service && this.#instanceOf(operation.service);
      return runOperation(this.#options, client, { operation, topic, group, input, service });
    };
    return { run } as Operations;
  }

  #instanceOf<Service>(type: ServiceClass<Service>): Service {
    if (!this.#services.has(type)) this.#services.set(type, new type(this.#options));
    return this.#services.get(type) as Service;
  }
}
