/** What the connections of one RocketMQ listener share. The remoting and the gRPC listener may each be enabled alone. */
import type { Clock } from '../../platform/ports/index.ts';
import { CheckBacks } from '../../queue/rocketmq/check-backs/index.ts';
import { DelayQueues } from '../../queue/rocketmq/delay/index.ts';
import { AccessKeys } from '../../security/index.ts';
import type { NodeServices } from '../index.ts';

/** As in RocketMQ. Clients send a heartbeat every 10 or 30 s. */
export const IDLE_MS = 120_000;

export class RocketServer {
  readonly node: NodeServices;
  readonly clock: Clock;
  readonly messageBytesMax: number;
  /** Null without `rocketmq.credentials.file`: signatures are then ignored. Start and stop it with the listener. */
  readonly accessKeys: AccessKeys | null;
  readonly checkBacks: CheckBacks;
  readonly delays: DelayQueues;

  constructor(node: NodeServices) {
    const { config, ports } = node.options;
    const setting = (wanted: string): string | null => config.settings.find(({ key }) => key === wanted)?.value ?? null;
    const file = setting('rocketmq.credentials.file');
    this.node = node;
    this.clock = ports.clock;
    this.messageBytesMax = Number(setting('rocketmq.max.message.bytes'));
    this.accessKeys = file === null ? null : new AccessKeys(file, ports, () => node.security.onCredentialsChanged());
    this.checkBacks = new CheckBacks(ports.clock);
    this.delays = new DelayQueues(node);
  }
}
