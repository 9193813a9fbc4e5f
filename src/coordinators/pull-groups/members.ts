/** The consumers that are connected to this node. Reports them to their coordinators, and tells them when to rebalance. */
import { millis } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../platform/ports/index.ts';
import { ok } from '../../queue/service/index.ts';
import type { Result } from '../../queue/service/index.ts';
import { defineCoordinatorCall } from './coordinator-call.ts';
import type { CoordinatorCall, GroupNode } from './coordinator-call.ts';
import { GroupDirectory, LOCK_MS } from './directory.ts';
import type { GroupRequest, GroupView, NodeReport, Subscription } from './directory.ts';

/** As in RocketMQ. Clients send a heartbeat every 30 s. */
const MEMBER_TIMEOUT_MS = 120_000;
const RETRY_MS = millis(1000);

/** A connection. */
export interface GroupClient {
  /** Its client id in each group. */
  readonly consumerIds: ReadonlyMap<string, string>;
  onRebalance(group: string): void;
}

interface Member {
  readonly client: GroupClient;
  readonly subscriptions: ReadonlyMap<string, Subscription>;
  readonly expiresAt: number;
}

interface LocalGroup {
  readonly members: Map<string, Member>;
  /** Granted through this node, by queue. A new coordinator learns them from the report. */
  readonly locks: Map<string, { readonly clientId: string; readonly expiresAt: number }>;
  /** Of the report that is in flight. */
  sequence: number;
  version: string;
  retry: Timer | null;
}

function newest(subscriptions: Iterable<Subscription>): Map<string, Subscription> {
  const byTopic = new Map<string, Subscription>();
  for (const each of subscriptions)
    if (each.version >= (byTopic.get(each.topic)?.version ?? -Infinity)) byTopic.set(each.topic, each);
  return byTopic;
}

export class GroupMembers {
  readonly #clock: Clock;
  readonly #self: string;
  readonly #directory: GroupDirectory;
  readonly #call: CoordinatorCall<GroupRequest, GroupView>;
  readonly #groups = new Map<string, LocalGroup>();
  #sequence = 0;
  #isStopped = false;

  constructor(node: GroupNode) {
    this.#clock = node.options.ports.clock;
    this.#self = node.options.incarnation;
    this.#directory = new GroupDirectory(this.#clock);
    this.#call = defineCoordinatorCall(node, 'group', (partition, request) =>
      this.#directory.serve(partition, request),
    );
  }

  /** For every heartbeat. */
  join(group: string, clientId: string, client: GroupClient, subscriptions: readonly Subscription[]): void {
    const local = this.#local(group);
    const expiresAt = this.#clock.now() + MEMBER_TIMEOUT_MS;
    local.members.set(clientId, { client, subscriptions: newest(subscriptions), expiresAt });
    this.#report(group, local);
  }

  /** Removes the members of that connection. Their locks stay until they are released or expire, as in RocketMQ. */
  leave(group: string, client: GroupClient): void {
    const local = this.#groups.get(group);
    const own = [...(local?.members ?? [])].filter(([, member]) => member.client === client);
    if (local === undefined || own.length === 0) return;
    for (const [clientId] of own) local.members.delete(clientId);
    this.#report(group, local);
  }

  /** The subscription of that connection, else the newest of the group on this node. */
  subscription(group: string, topic: string, client: GroupClient): Subscription | undefined {
    const members = this.#groups.get(group)?.members;
    const own = members?.get(client.consumerIds.get(group) ?? '')?.subscriptions.get(topic);
    return (
      own ?? newest([...(members?.values() ?? [])].flatMap((each) => each.subscriptions.get(topic) ?? [])).get(topic)
    );
  }

  /** The group as its coordinator sees it, once that knows this node's members. */
  describe(group: string): Promise<Result<GroupView>> {
    const local = this.#groups.get(group);
    return this.#call(group, { group, report: local === undefined ? null : this.#reportOf(local) });
  }

  /** Returns the queues that were locked. */
  async lock(group: string, locking: NonNullable<GroupRequest['locking']>): Promise<Result<readonly string[]>> {
    const view = await this.#call(group, { group, report: null, locking });
    if (view.kind === 'error') return view;
    const { kind, clientId, queues } = locking;
    const local = this.#local(group);
    const before = local.locks.size;
    const expiresAt = this.#clock.now() + LOCK_MS;
    for (const queue of queues) if (local.locks.get(queue)?.clientId === clientId) local.locks.delete(queue);
    for (const queue of view.value.granted) local.locks.set(queue, { clientId, expiresAt });
    if (kind === 'unlock' || local.locks.size !== before || local.sequence === 0) this.#report(group, local);
    return ok(view.value.granted);
  }

  stop(): void {
    this.#isStopped = true;
    this.#directory.stop();
    for (const { retry } of this.#groups.values()) retry?.cancel();
  }

  #local(group: string): LocalGroup {
    const local = this.#groups.get(group) ?? {
      members: new Map(),
      locks: new Map(),
      sequence: 0,
      version: '',
      retry: null,
    };
    this.#groups.set(group, local);
    return local;
  }

  #reportOf({ members, locks, sequence }: LocalGroup): NodeReport {
    const subscriptions = newest([...members.values()].flatMap((member) => [...member.subscriptions.values()]));
    return {
      node: this.#self,
      sequence,
      members: [...members.keys()],
      subscriptions: [...subscriptions.values()],
      locks: [...locks].map(([queue, { clientId }]) => ({ queue, clientId })),
    };
  }

  /** Replaces the report in flight. Each response starts the next one, until the node has nothing to report. */
  #report(group: string, local: LocalGroup): void {
    if (this.#isStopped) return;
    for (const table of [local.members, local.locks])
      for (const [key, { expiresAt }] of table) if (expiresAt <= this.#clock.now()) table.delete(key);
    local.retry?.cancel();
    const sequence = (local.sequence = this.#sequence += 1);
    const isLast = local.members.size + local.locks.size === 0;
    if (isLast) this.#groups.delete(group);
    const version = isLast ? '' : local.version;
    void this.#call(group, { group, report: this.#reportOf(local), version }).then((view) => {
      if (isLast || local.sequence !== sequence || this.#isStopped) return;
      if (view.kind === 'error') local.retry = this.#clock.setTimer(RETRY_MS, () => this.#report(group, local));
      else this.#onView(group, local, view.value);
    });
  }

  #onView(group: string, local: LocalGroup, { version }: GroupView): void {
    if (version !== local.version) for (const { client } of local.members.values()) client.onRebalance(group);
    local.version = version;
    this.#report(group, local);
  }
}
