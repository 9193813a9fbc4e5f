/** An authenticated connection, as request handlers see it. */
import type { GroupClient } from '../../../coordinators/pull-groups/index.ts';
import type { Producer } from '../../../queue/check-backs/index.ts';
import type { CheckBack, Messages } from '../../../queue/message-service/index.ts';
import type { Caller, RequestAccess } from '../../../security/index.ts';
import type { NodeServices, ProtocolStats } from '../../index.ts';
import { Sender } from '../sender.ts';
import { Topics } from '../topics.ts';
import { REQUEST } from './codes.ts';
import type { Response } from './codes.ts';
import { PullPositions } from './pull-positions.ts';

/** The name of all its requests in the audit log. */
export const AUDITED_AS = 'rocketmq';

export interface ClientLink {
  /** `host:port` */
  readonly remote: string;
  readonly stats: ProtocolStats;
  notify(request: Response): void;
  checkRequest(group: string, check: CheckBack): Response;
  disconnect(): void;
}

export class Client implements GroupClient, Producer {
  readonly access: RequestAccess;
  readonly messages: Messages;
  readonly caller: Caller;
  readonly topics: Topics;
  readonly sender: Sender;
  readonly link: ClientLink;
  /** Its client id in each consumer group. */
  readonly consumerIds = new Map<string, string>();
  readonly producerGroups = new Set<string>();
  readonly positions = new PullPositions();
  awaitedReplies = 0;
  isOpen = true;

  constructor(node: NodeServices, caller: Caller, link: ClientLink) {
    this.caller = caller;
    this.topics = new Topics(node, caller, AUDITED_AS);
    this.sender = new Sender(node, caller, AUDITED_AS);
    this.link = link;
    this.access = this.topics.access;
    this.messages = this.sender.messages;
  }

  onRebalance(group: string): void {
    this.notify({ code: REQUEST.consumersChanged, fields: { consumerGroup: group } });
  }

  onCheckBack(group: string, check: CheckBack): void {
    this.notify(this.link.checkRequest(group, check));
  }

  /** Sends the client a one-way request. */
  notify(request: Response): void {
    this.link.notify(request);
  }
}
