/** An authenticated connection, as request handlers see it. */
import type { Caller } from '../../../security/index.ts';
import type { NodeServices, ProtocolStats } from '../../index.ts';
import { Sender } from '../sender.ts';
import { Topics } from '../topics.ts';
import type { Response } from './codes.ts';
import { PullPositions } from './pull-positions.ts';

/** The name of all its requests in the audit log. */
export const AUDITED_AS = 'rocketmq';

export interface ClientLink {
  /** `host:port` */
  readonly remote: string;
  readonly stats: ProtocolStats;
  notify(request: Response): void;
  disconnect(): void;
}

export class Client {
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
  }

  /** Sends the client a one-way request. */
  notify(request: Response): void {
    this.link.notify(request);
  }
}
