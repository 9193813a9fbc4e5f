/** What the remoting connections of one node share: its address, and the services behind the request handlers. */
import type { ProtocolConfig } from '../../../config/index.ts';
import { formatAddress, limitedLog } from '../../../platform/ports/index.ts';
import type { Clock, LogSink } from '../../../platform/ports/index.ts';
import type { AccessKeys } from '../../../security/index.ts';
import type { NodeServices } from '../../index.ts';
import { accessKeysOf } from '../credentials.ts';
import { rocketSettings } from '../settings.ts';
import type { Client } from './client.ts';
import type { Response } from './codes.ts';
import { ConsumerGroups } from './consumer-groups.ts';
import { GroupOffsets } from './group-offsets.ts';
import { LeaderPull } from './leader-pull.ts';
import { defineLogCalls } from './log-calls.ts';
import type { LogCalls } from './log-calls.ts';
import { MessageEncoder } from './message-codec.ts';
import { encodeAddress } from './message-id.ts';
import { Replies } from './replies.ts';
import type { Request } from './request.ts';
import { Filters } from './subscription.ts';
import { Transactions } from './transactions.ts';

export type Handler = (broker: Broker, client: Client, request: Request) => Response | Promise<Response>;

export class Broker {
  readonly node: NodeServices;
  readonly clock: Clock;
  readonly log: Pick<LogSink, 'log'>;
  /** `host:port` in routes. */
  readonly address: string;
  /** The same, in message ids. */
  readonly storeHost: Buffer;
  readonly messageBytesMax: number;
  readonly accessKeys: AccessKeys | null;
  readonly filters = new Filters();
  readonly encoder = new MessageEncoder();
  readonly logs: LogCalls;
  readonly offsets: GroupOffsets;
  readonly groups: ConsumerGroups;
  readonly transactions: Transactions;
  readonly replies: Replies;
  readonly #pulls: LeaderPull;

  constructor(node: NodeServices, config: ProtocolConfig) {
    this.node = node;
    this.clock = node.options.ports.clock;
    this.log = limitedLog(node.options.ports.log, this.clock);
    this.address = formatAddress(config.advertised);
    this.storeHost = encodeAddress(this.address);
    this.messageBytesMax = rocketSettings(node).messageBytesMax;
    this.accessKeys = accessKeysOf(node);
    this.#pulls = new LeaderPull(this.clock, this.filters);
    this.logs = defineLogCalls(node.queues.leaders, this.#pulls);
    this.offsets = new GroupOffsets(node);
    this.groups = new ConsumerGroups(node);
    this.transactions = new Transactions(node, this.storeHost);
    this.replies = new Replies(node);
  }

  onDisconnected(client: Client): void {
    client.isOpen = false;
    for (const group of client.producerGroups) this.transactions.leave(group, client);
    for (const group of client.consumerIds.keys()) {
      void this.offsets.flush(group);
      this.groups.leave(group, client);
    }
  }

  stop(): void {
    this.accessKeys?.stop();
    this.#pulls.stop();
    this.offsets.stop();
    this.groups.stop();
    this.replies.stop();
  }
}
