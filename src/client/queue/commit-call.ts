/**
 * Sends one QueueCommit, and retries it while that is safe.
 *
 * A refusal applied nothing. A request without a response is repeated under its identity. From then on only a success or a final
 * refusal settles the outcome, because the first request may still be applied.
 */
import { API_TABLE, errorCode } from '../../kafka-wire/index.ts';
import type { Decoded, Encodable } from '../../kafka-wire/index.ts';
import type { BrokerLink } from '../broker-link.ts';
import { ClientError, refusal, untilNoMemory } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';
import type { OutgoingRecord } from '../producer.ts';
import { CommitError } from './commit-error.ts';
import { mayBeOneAppend, placeRecords, producerIdOf } from './commit-route.ts';
import type { CommitRoute } from './commit-route.ts';
import type { CommitSession, CommitSessions } from './commit-sessions.ts';
import { OUTAGE_MS, OutagePatience } from './outage-patience.ts';
import { isFromFormerCluster } from './queue-requests.ts';
import type { QueueSource, Receipt } from './queue-requests.ts';
import { queueNode } from './queue-route.ts';
import type { ConsumerSession } from './settler.ts';

const API = API_TABLE.queueCommit.schema;
const UNKNOWN_OUTCOME = errorCode('REQUEST_TIMED_OUT');
/** A node may not know a new queue yet. Waiting longer for a deleted one would use up the locks of the jobs. */
const MISSING_MS = 3000;
/** Less than the shortest time for which a cluster keeps an identity. */
const REPEAT_MS = 5 * 60_000;
/** A large commit gets a longer timeout. */
const BYTES_PER_MS = 2000;

/** An earlier version has no field for it, and would acknowledge the job. */
const WAIT_VERSION = 3;
/** An earlier version would take `onFailure: 'bury'` for `'fail'`. */
const BURY_VERSION = 4;

/** Whether this node knows child jobs. */
export const knowsWaits = (link: BrokerLink): boolean => (link.version(API) ?? 0) >= WAIT_VERSION;

const timedOut = (): ClientError => new ClientError('closed', 'the call has timed out');

export type CommitWait = NonNullable<Decoded<typeof API.request>['wait']>;

export interface CommitAck {
  readonly source: QueueSource;
  readonly receipt: Receipt;
  /** Null outside a worker. */
  readonly session: ConsumerSession | null;
  readonly report: Uint8Array | undefined;
  /** Of a worker: whether it still has the job. */
  readonly isHeld?: () => boolean;
  /** The job waits for the commit's sends instead. */
  readonly wait?: CommitWait | undefined;
}

export type CommitPosition = Decoded<typeof API.request>['positions'][number];

export interface CommitRequest {
  readonly sends: readonly OutgoingRecord[];
  readonly acks: readonly CommitAck[];
  readonly positions: readonly CommitPosition[];
  /** Created first if they are missing. */
  readonly topics: ReadonlySet<string>;
}

export interface CommitResponse {
  /** It has freed the prefetch of its own consumers. */
  readonly node: number;
  readonly messages: Decoded<typeof API.response>['messages'];
}

/** The first request that may have been applied. */
interface Doubt {
  readonly error: ClientError;
  readonly route: CommitRoute;
  /** By the wall clock, which also runs while the machine sleeps. */
  readonly sentAt: number;
}

export class CommitCall {
  readonly #kafka: KafkaClient;
  readonly #sessions: CommitSessions;
  readonly #request: CommitRequest;
  /** When the caller is told of a timeout at the latest. */
  readonly #deadline: number;
  #node: number | null = null;
  #attempts = 0;
  #timeoutMs: number;
  #needsCoordinator = false;
  #isInFlight = false;
  #hasEnded = false;
  #missingSince: number | null = null;
  #doubt: Doubt | null = null;
  /** The client's moves when the last request was sent. */
  #sentAtMove = 0;

  /** @param request has a send, an ack or a position */
  constructor(kafka: KafkaClient, sessions: CommitSessions, request: CommitRequest) {
    this.#kafka = kafka;
    this.#sessions = sessions;
    this.#request = request;
    const patienceMs = request.acks.some(({ isHeld }) => isHeld != null) ? OUTAGE_MS : 0;
    this.#deadline = kafka.ports.clock.now() + Math.max(kafka.strictTimeoutMs, patienceMs);
    const bytes = request.sends.reduce((sum, { value }) => sum + (value?.length ?? 0), 0);
    this.#timeoutMs = kafka.requestTimeoutMs + Math.floor(bytes / BYTES_PER_MS);
  }

  get #wait(): CommitWait | null {
    return this.#request.acks[0]?.wait ?? null;
  }

  /** Rejects with {@link CommitError}. */
  async run(): Promise<CommitResponse> {
    const held = this.#request.acks.flatMap(({ isHeld }) => isHeld ?? []);
    const calls =
      held.length === 0 ? this.#kafka : new OutagePatience(this.#kafka, () => held.every((isHeld) => isHeld()));
    const hasNoMemory = untilNoMemory();
    // A commit that an earlier attempt may have applied goes on, to learn its outcome.
    const givesUp = (error: ClientError): boolean => this.#doubt === null && hasNoMemory(error);
    try {
      const result = await calls.within(
        this.#sessions.use((session) => calls.retry(() => this.#attempt(session), undefined, givesUp)),
      );
      if (result instanceof ClientError) throw result;
      return result;
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      throw new CommitError(
        this.#isInFlight || this.#doubt !== null ? 'unknown' : 'aborted',
        this.#doubt?.error ?? error,
      );
    } finally {
      this.#hasEnded = true;
    }
  }

  /** An error that it returns is not retried. */
  async #attempt(session: CommitSession): Promise<CommitResponse | ClientError> {
    const [kafka, { sends, topics }] = [this.#kafka, this.#request];
    if (this.#hasEnded) return timedOut();
    for (const topic of topics) await kafka.topic(topic, { create: true });
    try {
      return await this.#send(await this.#nextNode(), session);
    } catch (error) {
      if (!(error instanceof ClientError) || error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error;
      const now = kafka.ports.clock.now();
      if (now - (this.#missingSince ??= now) >= MISSING_MS) return error;
      if (sends.length > 0) await kafka.refresh([...new Set(sends.map(({ topic }) => topic))]);
      throw error;
    }
  }

  async #send(node: number, session: CommitSession): Promise<CommitResponse | ClientError> {
    const kafka = this.#kafka;
    const { moves } = kafka;
    const route = await this.#route(node, session);
    const link = await kafka.link(node, 'commits');
    // The caller has been told that nothing was applied.
    if (this.#hasEnded) return timedOut();
    if (kafka.moves !== moves) throw new ClientError('unreachable', 'the client has moved to another cluster');
    const obstacle = this.#obstacleAfterMove();
    if (obstacle !== null) return obstacle;
    if (this.#wait !== null && !knowsWaits(link))
      return refusal(
        errorCode('UNSUPPORTED_VERSION'),
        'waitFor',
        'child jobs need Flotilla 0.9.0: upgrade the cluster',
      );
    if (this.#wait?.buriesFailed === true && (link.version(API) ?? 0) < BURY_VERSION)
      return refusal(
        errorCode('UNSUPPORTED_VERSION'),
        'waitFor',
        "onFailure: 'bury' needs Flotilla 0.10.0: upgrade the cluster",
      );
    this.#sentAtMove = moves;
    const sentAt = kafka.ports.clock.wallNow();
    const isOverdue = sentAt - (this.#doubt?.sentAt ?? sentAt) > REPEAT_MS;
    if (this.#doubt !== null && this.#request.acks.length === 0 && isOverdue) return this.#doubt.error;
    this.#isInFlight = true;
    const response = await link
      .request(API, this.#nextBody(session, route), this.#timeoutMs)
      .catch((error: unknown) => this.#failInDoubt(error, route, sentAt));
    this.#isInFlight = response.errorCode === 0;
    if (response.coordinator >= 0) this.#sessions.coordinators.set(node, response.coordinator);
    if (response.errorCode === 0) return { node, messages: response.messages };
    const error = refusal(response.errorCode, 'commit', response.errorMessage);
    if (response.errorCode === UNKNOWN_OUTCOME) this.#failInDoubt(error, route, sentAt);
    if (response.isFinal) {
      // After that long, the cluster may have forgotten an attempt that it applied.
      if (isOverdue) return error;
      this.#doubt = null;
      session.sequence += 1;
    }
    if (this.#reroute(error, route)) return this.#send(node, session);
    throw error;
  }

  /** A new cluster cannot tell what became of a request to the former one, and has granted none of its locks. */
  #obstacleAfterMove(): ClientError | null {
    if (this.#doubt !== null && this.#sentAtMove !== this.#kafka.moves) return this.#doubt.error;
    if (!this.#request.acks.some(({ receipt }) => isFromFormerCluster(this.#kafka, receipt))) return null;
    const message = 'commit: the lock of a job was lost when the client moved to another cluster';
    return new ClientError('refused', message, { code: 'INVALID_RECORD_STATE' });
  }

  /** Learns from a refusal. Returns whether the same node would take the commit in another form. */
  #reroute({ code }: ClientError, { producerId, sends }: CommitRoute): boolean {
    if (code !== 'MESSAGE_TOO_LARGE' || producerId === -1 || sends.length === 1 || this.#doubt !== null) return false;
    this.#needsCoordinator = true;
    return true;
  }

  async #route(node: number, session: CommitSession): Promise<CommitRoute> {
    if (this.#doubt !== null) return this.#doubt.route;
    const sends = await placeRecords(this.#kafka, this.#request.sends);
    const isOneAppend =
      !this.#needsCoordinator && this.#request.positions.length === 0 && mayBeOneAppend(sends, this.#request.acks);
    const producerId = isOneAppend && this.#wait === null ? await producerIdOf(this.#kafka, session) : null;
    return { sends, producerId: producerId ?? -1, coordinator: this.#sessions.coordinators.get(node) ?? node };
  }

  #nextBody({ id, sequence }: CommitSession, route: CommitRoute): Encodable<typeof API.request> {
    const sends = route.sends.map(({ topic, partition, timestamp = -1, key, value, headers = [] }, at) => {
      const isPlaced = this.#request.sends[at]?.partition === undefined;
      return { topic, partition, isPlaced, timestamp, key, value, headers };
    });
    const acks = this.#request.acks.map(({ source: { topic, group = '' }, receipt, session, report = null }) => {
      const { partition, offset, token } = receipt;
      return { topic, group, consumerId: session?.id ?? '', partition, offset, token, report };
    });
    const { positions } = this.#request;
    const attempt = this.#attempts;
    this.#attempts += 1;
    const isRepeat = this.#doubt !== null;
    const leftMs = Math.max(1, Math.ceil(this.#deadline - this.#kafka.ports.clock.now()));
    const timeoutMs = leftMs < 2 ** 31 ? leftMs : 0;
    return { ...route, sends, acks, positions, wait: this.#wait, session: id, sequence, attempt, isRepeat, timeoutMs };
  }

  /** First the node of a worker's consumer. */
  async #nextNode(): Promise<number> {
    const [kafka, { sends, acks, positions }] = [this.#kafka, this.#request];
    const leader = await queueNode(kafka, (acks[0]?.source ?? sends[0] ?? positions[0])?.topic ?? '', this.#node);
    return (this.#node = this.#node === null ? (acks[0]?.session?.node ?? leader) : leader);
  }

  #failInDoubt(error: unknown, route: CommitRoute, sentAt: number): never {
    if (!(error instanceof ClientError)) throw error;
    this.#doubt ??= { error, sentAt, route };
    // A repeat fences this attempt, so a slow commit would never end under a fixed timeout.
    if (error.kind === 'timeout') this.#timeoutMs = Math.min(2 * this.#timeoutMs, REPEAT_MS);
    throw error;
  }
}
