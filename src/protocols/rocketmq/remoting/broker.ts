/** What the remoting connections of one node share: its address, and the services behind the request handlers. */
import type { ProtocolConfig } from '../../../config/index.ts';
import {
  GroupAdmin,
  GroupMembers,
  GroupOffsets,
  Replies,
  UserMemory,
} from '../../../coordinators/pull-groups/index.ts';
import { formatAddress, limitedLog } from '../../../platform/ports/index.ts';
import type { LogSink } from '../../../platform/ports/index.ts';
import { defineLogCalls, SharedWaits } from '../../../queue/rocketmq/pull/index.ts';
import type { ReadTurns } from '../../../server/index.ts';
import type { LogCalls } from '../../../queue/rocketmq/pull/index.ts';
import type { NodeServices } from '../../index.ts';
import { RocketServer } from '../server.ts';
import { BrokerStatus } from './broker-status.ts';
import { logFormat } from './log-format.ts';
import type { Pull } from './log-format.ts';
import { MessageEncoder } from './message-codec.ts';
import { encodeAddress } from './message-id.ts';
import { Filters } from './subscription.ts';

export class Broker extends RocketServer {
  readonly log: Pick<LogSink, 'log'>;
  /** `host:port` in routes. */
  readonly address: string;
  /** The same, in message ids. */
  readonly storeHost: Buffer;
  readonly filters = new Filters();
  readonly encoder = new MessageEncoder();
  readonly logs: LogCalls<Pull>;
  readonly waits = new SharedWaits();
  readonly turns: ReadTurns;
  readonly offsets: GroupOffsets;
  readonly groups: GroupMembers;
  readonly admin: GroupAdmin;
  readonly replies: Replies;
  readonly status: BrokerStatus;

  constructor(node: NodeServices, config: ProtocolConfig) {
    super(node);
    const memory = new UserMemory(node.clients.sessions);
    this.log = limitedLog(node.options.ports.log, this.clock);
    this.address = formatAddress(config.advertised);
    this.storeHost = encodeAddress(this.address);
    this.logs = defineLogCalls(
      node.queues.leaders,
      this.clock,
      node.queueEngine.memory,
      logFormat(this.filters, this.encoder),
    );
    this.turns = node.clients.turns;
    this.offsets = new GroupOffsets(node);
    this.groups = new GroupMembers(node, memory);
    this.admin = new GroupAdmin(node, this.groups, this.offsets);
    this.replies = new Replies(node, memory);
    this.status = new BrokerStatus(node);
  }

  stop(): void {
    this.accessKeys?.stop();
    this.logs.stop();
    this.offsets.stop();
    this.groups.stop();
    this.replies.stop();
  }
}
