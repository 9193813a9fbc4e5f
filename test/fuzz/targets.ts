/** All targets of the fuzzer, by name: a new one is a line here, and is then part of every run, the short one of CI too. */
import { amqp } from './amqp.ts';
import { amqp1 } from './amqp1.ts';
import { backups } from './backups.ts';
import { batches } from './batches.ts';
import { beanstalk } from './beanstalk.ts';
import { coordinatorLogs } from './coordinator-logs.ts';
import { files } from './files.ts';
import { filters } from './filters.ts';
import { data, requests, responses } from './messages.ts';
import { rocketmq } from './rocketmq.ts';
import { rocketmqGrpc } from './rocketmq-grpc.ts';
import { schemas } from './schemas.ts';
import { sessions } from './sessions.ts';
import { openwire } from './openwire.ts';
import { stomp } from './stomp.ts';
import type { Target } from './target.ts';
import { logins } from './logins.ts';

export const TARGETS: readonly Target[] = [
  requests,
  responses,
  data,
  batches,
  files,
  coordinatorLogs,
  backups,
  logins,
  filters,
  schemas,
  amqp,
  amqp1,
  beanstalk,
  stomp,
  openwire,
  rocketmq,
  rocketmqGrpc,
  sessions,
];

export function targetNamed(name: string): Target | null {
  return TARGETS.find((target) => target.name === name) ?? null;
}
