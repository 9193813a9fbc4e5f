/** The form of a queue operation. `run.ts` applies its fields in the order in which they are declared here. */
import type { StateMemory } from '../../cluster/memory/index.ts';
import type { MetadataImage, Topic } from '../../cluster/metadata/index.ts';
import type { QueueHoles } from '../../partition/index.ts';
import type { Ports } from '../../platform/ports/index.ts';
import type { Action, Caller, Operation as AclOperation, RequestAccess, Security } from '../../security/index.ts';
import type { QueueEngine } from '../engine/index.ts';
import type { AdminContext, NodeQueues, QueueError, Result } from '../service/index.ts';

/** What operations need from their node. */
export interface OperationContext
  extends AdminContext, Pick<Ports, 'clock' | 'log' | 'cron' | 'disk' | 'keyValues' | 'random'> {
  readonly dataDirectory: string;
  readonly traceBytesMax?: number | undefined;
  readonly image: () => MetadataImage;
  readonly memory: StateMemory;
  readonly engine: QueueEngine;
  readonly holes: Pick<QueueHoles, 'beforeErasure'>;
  readonly queues: NodeQueues;
  /** The topics that a queue's dead-letter exchange can reach; null if it has none. */
  readonly exchangeTargets: (topic: string) => readonly string[] | null;
  readonly security: Security;
}

/** Defines calls to leaders. Every node creates one instance at its start, however many operations name the class. */
export type ServiceClass<Service> = new (context: OperationContext) => Service;

export interface Permission<Input> {
  readonly topic: Action;
  /** For a subscription. Without it, the operation applies to the whole topic and takes no group. */
  readonly group?: AclOperation;
  /** Replaces `topic` for a subscription. */
  readonly topicWithGroup?: AclOperation;
  /** RabbitMQ has no such feature, so a permission on a virtual host does not grant it. */
  readonly withoutVhostGrants?: true;
  /** The same, for some inputs. */
  withoutVhostGrantsFor?(input: Input): boolean;
  /** What some inputs need on the topic in addition. */
  also?(input: Input): AclOperation | null;
}

export interface Call {
  readonly context: OperationContext;
  /** As it was when the operation began. */
  readonly topic: Topic;
  /** Empty for a queue. */
  readonly group: string;
  /** For permissions that depend on what the operation finds. Null: the node itself is the caller. */
  readonly access: RequestAccess | null;
  readonly caller: Caller | null;
}

export interface Audit<Input, Output> {
  /** What it did, to be followed by `queue NAME`; null if it changed nothing. After a failure, `output` is undefined. */
  change(input: Input, output: Output | undefined): string | null;
  /** Applications do this all the time, so it is not recorded for anonymous callers while the authorizer is off. */
  readonly isRoutine?: true;
}

export interface Operation<Input, Output, Service = undefined> {
  /** Offers it through the generic request, whose input and output are JSON. Checks the type of each field. */
  readonly fields?: Readonly<Record<string, (value: unknown) => boolean>>;
  readonly permission: Permission<Input>;
  readonly requiresGroup?: true;
  /** It also applies to the broker's own queues. */
  readonly allowsInternal?: true;
  /** Refuses a bad input or an unsuitable topic. */
  check?(call: Call, input: Input): QueueError | null;
  readonly service?: ServiceClass<Service>;
  run(call: Call, input: Input, service: Service): Promise<Result<Output>>;
  /** For the generic request, if the output has bytes. */
  toJson?(output: Output): unknown;
  /** Null: it only reads. */
  readonly audit: Audit<Input, Output> | null;
}

export type AnyOperation = Operation<unknown, unknown, unknown>;

export const READ = { topic: 'read', group: 'read' } as const;
