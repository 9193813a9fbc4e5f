/**
 * Sends one QueueCommit, and retries it while that is safe.
 *
 * A refusal applied nothing. A request without a response is repeated only if it has an ack: a receipt is good for one commit, so
 * the two cannot both take effect. From then on only a success settles the outcome, because the first may be why a repeat fails.
 */
import { API_TABLE, errorCode } from '../../kafka-wire/index.ts';
import type { Decoded } from '../../kafka-wire/index.ts';
import { ClientError, refusal } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';
import type { OutgoingRecord } from '../producer.ts';
import { CommitError } from './commit-error.ts';
import type { QueueSource, Receipt } from './queue-requests.ts';
import { queueNode } from './queue-route.ts';
import type { ConsumerSession } from './settler.ts';

const API = API_TABLE.queueCommit.schema;
const UNKNOWN_OUTCOME = errorCode('REQUEST_TIMED_OUT');
/** A node may not know a new queue yet. Waiting longer for a deleted one would use up the locks of the jobs. */
const MISSING_MS = 3000;
const NEEDS_UPGRADE = 'atomically needs feature level 4: upgrade the nodes and run `flotilla cluster upgrade`';

export interface CommitAck {
  readonly source: QueueSource;
  readonly receipt: Receipt;
  /** Null outside a worker. */
  readonly session: ConsumerSession | null;
  readonly report: Uint8Array | undefined;
}

export interface CommitRequest {
  readonly sends: readonly OutgoingRecord[];
  readonly acks: readonly CommitAck[];
  /** Created first if they are missing. */
  readonly topics: ReadonlySet<string>;
}

export interface CommitResponse {
  /** It has freed the prefetch of its own consumers. */
  readonly node: number;
  readonly messages: Decoded<typeof API.response>['messages'];
}

export class CommitCall {
  readonly #kafka: KafkaClient;
  readonly #request: CommitRequest;
  #node: number | null = null;
  #isInFlight = false;
  #hasEnded = false;
  #missingSince: number | null = null;
  /** Of the first request that may have been applied. */
  #doubt: ClientError | null = null;

  /** @param request has a send or an ack */
  constructor(kafka: KafkaClient, request: CommitRequest) {
    this.#kafka = kafka;
    this.#request = request;
  }

  /** Rejects with {@link CommitError}. */
  async run(): Promise<CommitResponse> {
    const kafka = this.#kafka;
    try {
      const result = await kafka.within(kafka.retry(() => this.#attempt()));
      if (result instanceof ClientError) throw result;
      return result;
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      throw new CommitError(this.#isInFlight || this.#doubt !== null ? 'unknown' : 'aborted', this.#doubt ?? error);
    } finally {
      this.#hasEnded = true;
    }
  }

  /** An error that it returns is not retried. */
  async #attempt(): Promise<CommitResponse | ClientError> {
    const [kafka, { topics }] = [this.#kafka, this.#request];
    for (const topic of topics) await kafka.topic(topic, { create: true });
    try {
      return await this.#send();
    } catch (error) {
      if (!(error instanceof ClientError) || error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error;
      const now = kafka.ports.clock.now();
      if (now - (this.#missingSince ??= now) >= MISSING_MS) return error;
      if (topics.size > 0) await kafka.refresh([...topics]);
      throw error;
    }
  }

  async #send(): Promise<CommitResponse> {
    const [kafka, { sends, acks }] = [this.#kafka, this.#request];
    const node = await this.#nextNode();
    const link = await kafka.link(node);
    if (link.version(API) === null) throw new ClientError('refused', NEEDS_UPGRADE, { code: 'UNSUPPORTED_VERSION' });
    // The caller has been told that nothing was applied.
    if (this.#hasEnded) throw new ClientError('closed', 'the call has timed out');
    const body = {
      sends: sends.map(({ topic, partition = -1, timestamp = -1, key, value, headers = [] }) => {
        return { topic, partition, timestamp, key, value, headers };
      }),
      acks: acks.map(({ source: { topic, group = '' }, receipt, session, report = null }) => {
        const { partition, offset, token } = receipt;
        return {
          topic,
          group,
          consumerId: session?.id ?? '',
          partition,
          offset,
          token,
          report,
        };
      }),
    };
    this.#isInFlight = true;
    // A commit outlasts a failover, and giving up on it sooner would leave its outcome unknown.
    const response = await link
      .request(API, body, Math.max(kafka.requestTimeoutMs, kafka.callTimeoutMs))
      .catch((error: unknown) => this.#failInDoubt(error));
    this.#isInFlight = response.errorCode === 0;
    if (response.errorCode === 0) return { node, messages: response.messages };
    const error = refusal(response.errorCode, 'commit', response.errorMessage);
    if (response.errorCode === UNKNOWN_OUTCOME) this.#failInDoubt(error);
    throw error;
  }

  /** First the node of a worker's consumer. */
  async #nextNode(): Promise<number> {
    const [kafka, { sends, acks }] = [this.#kafka, this.#request];
    const leader = await queueNode(kafka, (acks[0]?.source ?? sends[0])?.topic ?? '', this.#node);
    return (this.#node = this.#node === null ? (acks[0]?.session?.node ?? leader) : leader);
  }

  #failInDoubt(error: unknown): never {
    if (!(error instanceof ClientError)) throw error;
    this.#doubt ??= error;
    throw this.#request.acks.length > 0 ? error : new CommitError('unknown', error);
  }
}
