/** What the OpenWire connections of a node share, and what the parts of one connection share once its client has logged in. */
import type { Clock, LogSink } from '../../platform/ports/index.ts';
import type { ActiveMqQueues, ClientIds, DurableNoLocal } from '../../queue/activemq/index.ts';
import type { Routing, Session } from '../../queue/routing/index.ts';
import type { Unconfirmed } from '../../queue/service/index.ts';
import type { ClientConnection, MemoryCharge } from '../../server/index.ts';
import type { NodeServices } from '../index.ts';
import type { CommandOf, Draft } from './codec/index.ts';
import type { QueueWatch } from './queue-watch.ts';

export interface ServerState {
  readonly node: NodeServices;
  readonly clock: Clock;
  readonly log: Pick<LogSink, 'log'>;
  readonly bodyBytesMax: number;
  readonly clientIds: ClientIds;
  readonly watch: QueueWatch;
}

export interface ClientContext extends ServerState {
  readonly connection: ClientConnection;
  readonly client: Pick<CommandOf<'ConnectionInfo'>, 'faultTolerant' | 'failoverReconnect'> & {
    readonly clientId: string;
    readonly connectionId: string;
  };
  /** For its asynchronous sends. */
  readonly unconfirmed: Unconfirmed;
  readonly write: (command: Draft) => void;
  /** Writes encoded messages, and charges them to the client's quota. */
  readonly deliver: (frames: readonly Buffer[]) => void;
  /** Apart from congestion. */
  readonly mayDeliver: () => boolean;
}

export interface SessionContext extends ClientContext {
  readonly routing: Routing;
  readonly session: Session;
  readonly queues: ActiveMqQueues;
  readonly memory: MemoryCharge;
  readonly noLocal: DurableNoLocal;
}
