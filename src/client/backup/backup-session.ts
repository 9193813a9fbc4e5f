/** Takes a cut of a cluster and reads it, while renewing the hold that keeps its records. */
import { millis } from '../../../raft/index.ts';
import { API_TABLE, errorCode } from '../../kafka-wire/index.ts';
import type { ApiSchema, Decoded, Encodable } from '../../kafka-wire/index.ts';
import { ClientError, refusal, refuseUnlessOk } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';
import type { BackupSession, Cut, CutBatches, CutPartition } from './backup-types.ts';

const HOLD_MS = 60_000;
const RENEW_MS_MAX = 5000;
/** An attempt can pause commits, so a failed one is not repeated at once. */
const ATTEMPT_INTERVAL_MS = 500;
/** A failover must not make a backup partial. */
const LEADER_WAIT_MS = 5000;
const BEGIN_TIMEOUT_MS = 30_000;
/** A hold that is not ended expires. */
const ABANDON_TIMEOUT_MS = 2000;

type WireCut = NonNullable<Decoded<typeof API_TABLE.backupBegin.schema.response>['cut']>;

export interface BackupOptions {
  /** How long the hold outlasts a client that has died. Default: 60 s. */
  readonly holdMs?: number;
  /** The hold is renewed only while this is true. */
  readonly isAlive?: () => boolean;
  /** These topics are left out, and need no leaders. */
  readonly isExcluded?: ((topic: string) => boolean) | undefined;
  /** Leaves out the partitions that stay unavailable. */
  readonly allowPartial?: boolean | undefined;
}

/** Whether `read` failed because the topic was deleted after the cut. */
export function isTopicDeleted(error: unknown): boolean {
  return error instanceof ClientError && error.code === 'RESOURCE_NOT_FOUND';
}

/** Retries until every partition has a leader, for the client's call timeout. Needs the `alter` permission on the cluster. */
export async function beginBackup(
  client: KafkaClient,
  { holdMs = HOLD_MS, isAlive = () => true, isExcluded, allowPartial = false }: BackupOptions = {},
): Promise<BackupSession> {
  // Renewals must not wait behind reads.
  const control = client.fork();
  const backupId = Array.from({ length: 16 }, () => client.ports.random.below(36).toString(36)).join('');
  const began = client.ports.clock.now();
  let attempts = 0;
  try {
    const cut = await control.retry(async () => {
      if (attempts > 0) await control.sleep(ATTEMPT_INTERVAL_MS);
      attempts += 1;
      await client.refresh([]);
      const mayOmit =
        allowPartial && client.ports.clock.now() - began >= Math.min(LEADER_WAIT_MS, client.callTimeoutMs / 4);
      const request = { backupId, holdMs, skipUnavailable: mayOmit || isExcluded !== undefined };
      const response = await call(control, API_TABLE.backupBegin.schema, request, BEGIN_TIMEOUT_MS);
      if (response.cut === null) throw new ClientError('protocol', 'empty BackupBegin response');
      const needed = mayOmit ? undefined : response.cut.skipped.find(({ topic }) => isExcluded?.(topic) !== true);
      if (needed === undefined) return response.cut;
      throw refusal(
        errorCode('LEADER_NOT_AVAILABLE'),
        'back up the cluster',
        `${needed.topic}-${needed.index} ${needed.reason}`,
      );
    });
    return new Session({ client, control, backupId, holdMs, isAlive, began }, cut, isExcluded ?? (() => false));
  } catch (error) {
    await Promise.allSettled([
      control.any(API_TABLE.backupEnd.schema, { backupId, completed: -1 }, ABANDON_TIMEOUT_MS),
    ]);
    control.close();
    throw error;
  }
}

/** Asks any node, and another one next time if that node cannot do it now. */
async function call<Api extends ApiSchema & { readonly response: typeof API_TABLE.backupEnd.schema.response }>(
  control: KafkaClient,
  api: Api,
  body: Encodable<Api['request']>,
  timeoutMs?: number,
): Promise<Decoded<Api['response']>> {
  const response = await control.any(api, body, timeoutMs);
  const status = response as Decoded<typeof API_TABLE.backupEnd.schema.response>;
  if (status.errorCode !== 0) control.askOthers();
  refuseUnlessOk(status.errorCode, 'back up the cluster', status.errorMessage);
  return response;
}

interface Hold {
  readonly client: KafkaClient;
  readonly control: KafkaClient;
  readonly backupId: string;
  readonly holdMs: number;
  readonly isAlive: () => boolean;
  /** On the client's monotonic clock. */
  readonly began: number;
}

/** Where a partition is read. */
interface Source {
  node: number;
  /** Replicas of a compacted log differ. One may have dropped the tombstone of a value that another has already served. */
  isFixed: boolean;
}

const keyOf = ({ topicId, index }: CutPartition): string => `${topicId}:${index}`;

class Session implements BackupSession {
  readonly cut: Cut;
  readonly #hold: Hold;
  readonly #metadataEnd: number;
  readonly #sources = new Map<string, Source>();
  /** By topic id. */
  readonly #needed = new Map<string, Set<number>>();

  constructor(
    hold: Hold,
    { clusterId, time, metadata, metadataEnd, topics, skipped, settings }: WireCut,
    isExcluded: (topic: string) => boolean,
  ) {
    const partitions: CutPartition[] = [];
    for (const { topicId, name, partitions: rows } of topics) {
      if (isExcluded(name)) continue;
      for (const { leader, ...row } of rows) {
        const partition = { topicId, topic: name, ...row };
        partitions.push(partition);
        this.#sources.set(keyOf(partition), { node: leader, isFixed: false });
      }
      this.#needed.set(topicId, new Set(rows.filter(({ logStart, end }) => logStart < end).map(({ index }) => index)));
    }
    this.cut = {
      clusterId,
      time,
      metadata,
      partitions,
      excludedTopics: topics
        .map(({ name }) => name)
        .filter(isExcluded)
        .sort(),
      omitted: skipped.filter(({ topic }) => !isExcluded(topic)),
      settings: Object.fromEntries(settings.map(({ key, value }) => [key, value])),
    };
    this.#hold = hold;
    this.#metadataEnd = metadataEnd;
    void this.#renewUntilEnd();
  }

  release({ topicId, index }: CutPartition): void {
    this.#needed.get(topicId)?.delete(index);
  }

  async end(outcome: 'completed' | 'failed'): Promise<void> {
    const { control, backupId } = this.#hold;
    const request = { backupId, completed: outcome === 'completed' && !this.cut.omitted?.length ? this.cut.time : -1 };
    const timeoutMs = outcome === 'completed' ? control.callTimeoutMs : ABANDON_TIMEOUT_MS;
    try {
      await control.retry(() => call(control, API_TABLE.backupEnd.schema, request), timeoutMs);
    } finally {
      control.close();
    }
  }

  /** A failed renewal is not fatal: each read checks that its records are still there, and names the expired hold if not. */
  async #renewUntilEnd(): Promise<void> {
    const { control, backupId, holdMs, isAlive } = this.#hold;
    const intervalMs = millis(Math.min(RENEW_MS_MAX, holdMs / 4));
    for (await control.sleep(intervalMs); !control.closed && isAlive(); await control.sleep(intervalMs)) {
      const needed = [...this.#needed].flatMap(([topicId, left]) =>
        left.size === 0 ? [] : { topicId, partitions: [...left] },
      );
      const renew = (): Promise<unknown> =>
        call(control, API_TABLE.backupRenew.schema, { backupId, needed }, intervalMs);
      await Promise.allSettled([control.retry(renew, holdMs)]);
    }
  }

  read(partition: CutPartition, from: number, bytesMax: number): Promise<CutBatches> {
    const { client, backupId, began } = this.#hold;
    const { topicId, topic, index, term, end, lastTerm, compacted } = partition;
    const source = this.#sources.get(keyOf(partition));
    if (source === undefined) throw new RangeError(`${topic}-${index} is not in the cut`);
    const request = { backupId, metadataEnd: this.#metadataEnd, topicId, index, term, end, lastTerm, from, bytesMax };
    let attempts = 0;
    /** The leader says why it cannot serve the records. Other nodes may only lack a replica. */
    let leaderError: ClientError | undefined;
    return client.retry(async () => {
      // A node may have joined, or moved to another address.
      if (attempts > 0) await client.refresh([]);
      attempts += 1;
      const { node } = source;
      const ageMs = Math.ceil(client.ports.clock.now() - began);
      const [result] = await Promise.allSettled([client.on(node, API_TABLE.backupRead.schema, { ...request, ageMs })]);
      const response = result.status === 'fulfilled' ? result.value : null;
      if (response?.errorCode === 0 && node === source.node) {
        source.isFixed ||= compacted;
        return { records: response.records ?? new Uint8Array(), next: response.next };
      }
      if (!source.isFixed && node === source.node) source.node = this.#otherNode(node, response?.leader ?? -1);
      if (result.status === 'rejected') throw result.reason as Error;
      const code = result.value.errorCode || errorCode('NOT_LEADER_OR_FOLLOWER');
      const error = refusal(code, `read ${topic}-${index} from node ${node}`, result.value.errorMessage);
      if (error.code !== 'NOT_LEADER_OR_FOLLOWER') throw error;
      if (result.value.leader === node) leaderError = error;
      throw leaderError ?? error;
    });
  }

  /** Any node either has a replica or knows the leader. */
  #otherNode(failed: number, leader: number): number {
    const { metadata, ports } = this.#hold.client;
    if (leader !== failed && metadata.brokers.has(leader)) return leader;
    const others = [...metadata.brokers.keys()].filter((node) => node !== failed);
    return others[ports.random.below(Math.max(1, others.length))] ?? failed;
  }
}
