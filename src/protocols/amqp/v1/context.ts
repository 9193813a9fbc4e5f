/** What the parts of an AMQP 1.0 connection and of its sessions share. */
import type { ActiveMqQueues, DurableNoLocal } from '../../../queue/activemq/index.ts';
import type { Owner, Routing, Session } from '../../../queue/routing/index.ts';
import type { Admission, ClientConnection, MemoryCharge, UnconfirmedSends } from '../../../server/index.ts';
import type { Server } from '../channel-context.ts';
import type { Draft, DraftOf } from './codec/composites.ts';
import type { Fault } from './codec/values.ts';
import type { Outcomes } from './outcomes.ts';
import type { Output } from './output.ts';
import type { UnfinishedBytes } from './partial-message.ts';
import type { Transfers } from './transfers.ts';
import type { Unsettled } from './unsettled.ts';

export interface ConnectionContext extends Server {
  readonly connection: ClientConnection;
  readonly output: Output;
  readonly admission: Admission;
  readonly routing: Routing;
  readonly owner: Owner;
  readonly user: string;
  readonly containerId: string;
  /**
   * The client is a JMS library. It reads `delivery-count` as the sign of a redelivery, and before a detach settles all
   * that its application saw.
   */
  readonly isJms: boolean;
  readonly noLocal: DurableNoLocal;
  /** For pre-settled sends. */
  readonly unconfirmed: UnconfirmedSends;
  readonly unfinished: UnfinishedBytes;
  /** No further frame is read until the promise resolves. */
  readonly pause: (until: Promise<unknown>) => void;
  /** Resolves to the reason if it is refused. */
  readonly updateSecret: (secret: string) => Promise<Fault | null>;
  readonly failConnection: (fault: Fault) => void;
  readonly reportIgnored: (option: string, resource: string, effect: string) => void;
}

export type LinkFlow = Pick<DraftOf<'flow'>, 'handle' | 'deliveryCount' | 'linkCredit' | 'available' | 'drain'>;

export interface SessionContext extends ConnectionContext {
  /** In this node's frames. */
  readonly channel: number;
  readonly session: Session;
  readonly queues: ActiveMqQueues;
  /** Of its links, unsettled deliveries and transactions. */
  readonly memory: MemoryCharge;
  readonly transfers: Transfers;
  readonly outcomes: Outcomes;
  readonly unsettled: Unsettled;
  /** These do nothing once the session has ended. `send` returns the size of the frame. */
  readonly send: (body: Draft) => number;
  readonly sendFlow: (link: LinkFlow) => void;
  /** Call it after freeing `memory`, so that deliveries that have stopped for it go on. */
  readonly onMemory: () => void;
  readonly failSession: (fault: Fault) => void;
}

/** The lowest number from `preferred` on that is free, wrapping after `max`. Null if none is. */
export function freeNumber(
  used: { has(number: number): boolean; readonly size: number },
  preferred: number,
  max: number,
): number | null {
  if (used.size > max) return null;
  let number = preferred > max ? 0 : preferred;
  while (used.has(number)) number = number === max ? 0 : number + 1;
  return number;
}
