/**
 * Committed offsets, kept by the group coordinator like those of a Kafka consumer that assigns its own partitions.
 *
 * Every pull carries an offset, so those are collected and written once a second. A group has one write in flight, which keeps
 * its commits in order.
 */
import { millis } from '../../../raft/index.ts';
import { offsetCommit, offsetFetch } from '../groups/index.ts';
import { ERROR_CODES } from '../../kafka-wire/index.ts';
import { limitedLog } from '../../platform/ports/index.ts';
import type { LogSink, Timer } from '../../platform/ports/index.ts';
import { OK, ok, queueError } from '../../queue/service/index.ts';
import type { QueueError, Result } from '../../queue/service/index.ts';
import { defineCoordinatorCall } from './coordinator-call.ts';
import type { CoordinatorCall, GroupNode } from './coordinator-call.ts';

const COLLECT_MS = millis(1000);
/** Clients repeat unchanged offsets every 5 s. Writing them this often keeps them from expiring. */
const REFRESH_MS = 30_000;
const CONTEXT = { version: 7, clientId: 'rocketmq', clientHost: '' };
const RETRIABLE: readonly number[] = [
  ERROR_CODES.COORDINATOR_LOAD_IN_PROGRESS.code,
  ERROR_CODES.COORDINATOR_NOT_AVAILABLE.code,
  ERROR_CODES.NOT_COORDINATOR.code,
  ERROR_CODES.REQUEST_TIMED_OUT.code,
];

export interface GroupQueue {
  readonly group: string;
  /** The Flotilla topic. */
  readonly topic: string;
  readonly partition: number;
}

export interface GroupOffset extends GroupQueue {
  readonly offset: number;
}

interface Pending {
  readonly offsets: Map<string, { readonly offset: GroupOffset; readonly topicId: string }>;
  timer: Timer | null;
  /** The last write that was started or queued. */
  last: Promise<Result>;
  isQueued: boolean;
}

function errorOf(code: number, group: string): QueueError {
  const name = Object.entries(ERROR_CODES).find(([, error]) => error.code === code)?.[0] ?? code;
  if (RETRIABLE.includes(code)) return queueError('unavailable', `the coordinator of group ${group}: ${name}`);
  return queueError('conflict', `the coordinator of group ${group} reports ${name}; do Kafka consumers use the group?`);
}

function isCurrent({ coordinators, options }: GroupNode, { group, topic, partition, offset }: GroupOffset): boolean {
  const found = coordinators.groups.find(group, true);
  const stored = found.kind === 'here' ? found.partition.image.offset(group, topic, partition) : null;
  return stored?.offset === offset && options.ports.clock.wallNow() - stored.committedAt < REFRESH_MS;
}

async function commitHere(node: GroupNode, offsets: readonly GroupOffset[]): Promise<Result> {
  const changed = offsets.filter((each) => !isCurrent(node, each));
  const groupId = changed[0]?.group;
  if (groupId === undefined) return OK;
  const topics = changed.map(({ topic, partition, offset }) => ({
    name: topic,
    topicId: '',
    partitions: [
      { partitionIndex: partition, committedOffset: offset, committedLeaderEpoch: -1, committedMetadata: '' },
    ],
  }));
  const member = { generationIdOrMemberEpoch: -1, memberId: '', groupInstanceId: null };
  const request = { groupId, ...member, retentionTimeMs: -1, topics };
  const response = await offsetCommit(node.coordinators.groups, request, CONTEXT);
  const failed = response.topics.flatMap(({ partitions }) => partitions).find(({ errorCode }) => errorCode !== 0);
  return failed === undefined ? OK : errorOf(failed.errorCode, groupId);
}

async function fetchHere(node: GroupNode, { group, topic, partition }: GroupQueue): Promise<Result<number | null>> {
  const topics = [{ name: topic, partitionIndexes: [partition] }];
  const request = { groupId: group, topics, groups: [], requireStable: false };
  const response = await offsetFetch(node.coordinators.groups, request, CONTEXT);
  const fetched = response.topics?.[0]?.partitions?.[0];
  const errorCode = response.errorCode || fetched?.errorCode || 0;
  if (errorCode !== 0) return errorOf(errorCode, group);
  return ok(fetched === undefined || fetched.committedOffset < 0 ? null : fetched.committedOffset);
}

export class GroupOffsets {
  readonly #node: GroupNode;
  readonly #log: Pick<LogSink, 'log'>;
  readonly #commit: CoordinatorCall<readonly GroupOffset[], null>;
  readonly #fetch: CoordinatorCall<GroupQueue, number | null>;
  readonly #pending = new Map<string, Pending>();

  constructor(node: GroupNode) {
    this.#node = node;
    this.#log = limitedLog(node.options.ports.log, node.options.ports.clock);
    this.#commit = defineCoordinatorCall(node, 'commit', (_partition, offsets) => commitHere(node, offsets));
    this.#fetch = defineCoordinatorCall(node, 'committed', (_partition, queue) => fetchHere(node, queue));
  }

  /** Commits it within a second, unless its topic is deleted first. */
  note(offset: GroupOffset, topicId: string): void {
    const { group, topic, partition } = offset;
    const pending = this.#pending.get(group) ?? {
      offsets: new Map(),
      timer: null,
      last: Promise.resolve(OK),
      isQueued: false,
    };
    this.#pending.set(group, pending);
    pending.offsets.set(`${topic}/${partition}`, { offset, topicId });
    pending.timer ??= this.#node.options.ports.clock.setTimer(COLLECT_MS, () => void this.flush(group));
  }

  /** Resolves once everything that was noted for the group is committed. */
  flush(group: string): Promise<Result> {
    const pending = this.#pending.get(group);
    if (pending === undefined) return Promise.resolve(OK);
    if (!pending.isQueued && pending.offsets.size > 0) {
      pending.isQueued = true;
      pending.last = pending.last.then(() => this.#write(group, pending));
    }
    return pending.last;
  }

  /** Null if the group has committed none. */
  async committed(queue: GroupQueue): Promise<Result<number | null>> {
    await this.flush(queue.group);
    return this.#fetch(queue.group, queue);
  }

  stop(): void {
    for (const group of this.#pending.keys()) void this.flush(group);
  }

  async #write(group: string, pending: Pending): Promise<Result> {
    const { topicsById } = this.#node.image();
    const offsets = [...pending.offsets.values()].flatMap(({ offset, topicId }) =>
      topicsById.has(topicId) ? offset : [],
    );
    pending.offsets.clear();
    pending.timer?.cancel();
    pending.timer = null;
    pending.isQueued = false;
    const result = await this.#commit(group, offsets);
    // Most commits are one-way requests or part of a pull, so the client cannot be told.
    if (result.kind === 'error')
      this.#log.log('warn', 'RocketMQ offset commit failed', { group, reason: result.message });
    if (pending.offsets.size === 0) this.#pending.delete(group);
    return result;
  }
}
