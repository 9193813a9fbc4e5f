/** What the remoting connections of one node share: its address, and the services behind the request handlers. */
import type { ProtocolConfig } from '../../../config/index.ts';
import { GroupMembers, GroupOffsets, Replies } from '../../../coordinators/pull-groups/index.ts';
import { formatAddress, limitedLog } from '../../../platform/ports/index.ts';
import type { Clock, LogSink } from '../../../platform/ports/index.ts';
import { CheckBacks } from '../../../queue/check-backs/index.ts';
import { defineLogCalls } from '../../../queue/pull/index.ts';
import type { LogCalls } from '../../../queue/pull/index.ts';
import type { AccessKeys } from '../../../security/index.ts';
import type { NodeServices } from '../../index.ts';
import { accessKeysOf } from '../credentials.ts';
import { rocketSettings } from '../settings.ts';
import type { Client } from './client.ts';
import type { Response } from './codes.ts';
import { logFormat } from './log-format.ts';
import type { Pull } from './log-format.ts';
import { MessageEncoder } from './message-codec.ts';
import { encodeAddress } from './message-id.ts';
import type { Request } from './request.ts';
import { Filters } from './subscription.ts';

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
  readonly logs: LogCalls<Pull>;
  readonly offsets: GroupOffsets;
  readonly groups: GroupMembers;
  readonly checkBacks: CheckBacks;
  readonly replies: Replies;

  constructor(node: NodeServices, config: ProtocolConfig) {
    this.node = node;
    this.clock = node.options.ports.clock;
    this.log = limitedLog(node.options.ports.log, this.clock);
    this.address = formatAddress(config.advertised);
    this.storeHost = encodeAddress(this.address);
    this.messageBytesMax = rocketSettings(node).messageBytesMax;
    this.accessKeys = accessKeysOf(node);
    this.logs = defineLogCalls(node.queues.leaders, this.clock, logFormat(this.filters, this.encoder));
    this.offsets = new GroupOffsets(node);
    this.groups = new GroupMembers(node);
    this.checkBacks = new CheckBacks(this.clock);
    this.replies = new Replies(node);
  }

  onDisconnected(client: Client): void {
    client.isOpen = false;
    this.checkBacks.leave(client);
    for (const group of client.consumerIds.keys()) {
      void this.offsets.flush(group);
      this.groups.leave(group, client);
    }
  }

  stop(): void {
    this.accessKeys?.stop();
    this.logs.stop();
    this.offsets.stop();
    this.groups.stop();
    this.replies.stop();
  }
}
