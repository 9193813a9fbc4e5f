/**
 * A share group member (KIP-932) on a queue or a plain topic. It accepts, releases, rejects and renews records, in a fetch or in a
 * request of its own. It also stalls, opens its session again, and vanishes with what it holds. After `stop` it behaves.
 */
import type { Random } from '../../raft/index.ts';
import { findCoordinator, refuseUnlessOk } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { API_TABLE } from '../../src/kafka-wire/index.ts';
import type { ShareFetchResponse } from '../../src/kafka-wire/index.ts';
import { acquiredRecords } from '../checkers/index.ts';
import type { Acknowledging, ShareAction, ShareFetchCheck, ShareLedger } from '../checkers/index.ts';
import { QueueWorker, retriable } from './queue-worker.ts';
import { POISON } from './queue-sender.ts';
import { recordId } from './record-content.ts';
import type { Stage } from './stage.ts';

export const SHARE_GROUP = 'sharers';

export interface ShareConsumerOptions {
  readonly name: string;
  readonly topic: string;
  readonly random: Random;
  /** By partition. */
  readonly ledgers: readonly ShareLedger[];
  /** The longest stall. */
  readonly stallMs: number;
}

interface HeldRecord {
  readonly isPoison: boolean;
  readonly acknowledging: Acknowledging;
}

/** One connection to the leader of one partition. */
interface Session {
  /** New for each session, so that a delayed acknowledgement cannot apply to a later delivery. */
  readonly memberId: string;
  readonly client: KafkaClient;
  readonly node: number;
  readonly topicId: string;
  readonly partition: number;
  readonly ledger: ShareLedger;
  readonly held: Map<number, HeldRecord>;
  epoch: number;
}

const TYPES: Readonly<Record<ShareAction, number>> = { ack: 1, retry: 2, reject: 3, renew: 4 };
const HEARTBEAT_MS = 5000;
const WAIT_MS = 500;
const RETRY_MS = 200;

export class ShareConsumer extends QueueWorker {
  readonly #options: ShareConsumerOptions;
  #sessions = 0;
  #heartbeatAt = -Infinity;

  constructor(stage: Stage, options: ShareConsumerOptions) {
    super(stage, options);
    this.#options = options;
  }

  protected override async run(): Promise<void> {
    while (!this.client.closed) {
      const client = this.client.fork();
      await this.#consume(client).catch(retriable);
      client.close();
      await this.client.sleep(RETRY_MS);
    }
  }

  /** Keeps the group alive. The assignment is not used, so a member that vanished leaves no partition unserved. */
  async #heartbeat(): Promise<void> {
    const { client, name: memberId } = this;
    const now = this.stage.cluster.world.now();
    if (now < this.#heartbeatAt + HEARTBEAT_MS) return;
    const node = await findCoordinator(client, 'group', SHARE_GROUP);
    const request = { groupId: SHARE_GROUP, memberId, memberEpoch: 0, subscribedTopicNames: [this.#options.topic] };
    refuseUnlessOk((await client.on(node, API_TABLE.shareGroupHeartbeat.schema, request)).errorCode, 'heartbeat');
    this.#heartbeatAt = now;
  }

  async #consume(client: KafkaClient): Promise<void> {
    const { topic, random, ledgers } = this.#options;
    await this.#heartbeat();
    const topicId = (await client.refresh([topic])).topics.get(topic)?.id;
    const partition = random.below(ledgers.length);
    const [node, ledger] = [client.leaderOf(topic, partition)?.leader, ledgers[partition]];
    if (topicId === undefined || node === undefined || ledger === undefined) return;
    await client.link(node);
    const memberId = `${this.name}-${this.#sessions++}`;
    const session: Session = { memberId, client, node, topicId, partition, ledger, held: new Map(), epoch: 0 };
    do {
      if (session.held.size > 0 && random.below(2) === 0) await this.#acknowledge(session);
      if (this.misbehaves(20)) session.epoch = 0;
      await this.#fetch(session);
      await client.sleep(random.below(this.misbehaves(20) ? this.#options.stallMs : 30));
    } while (!this.misbehaves(20) && (session.held.size > 0 || (ledgers.length === 1 && !client.closed)));
  }

  #term({ node, partition }: Session): number | null {
    return this.stage.cluster.replica(node, this.#options.topic, partition)?.leading?.term ?? null;
  }

  /** The next request of the session, with a decision for each held record unless it opens the session. */
  #request(session: Session, mayRenew: boolean) {
    const { memberId, topicId, partition: partitionIndex, held, epoch: shareSessionEpoch } = session;
    const decided = (shareSessionEpoch === 0 ? [] : [...held])
      .toSorted(([one], [other]) => one - other)
      .map(([offset, { isPoison, acknowledging }]) => {
        const action = mayRenew && this.misbehaves(10) ? 'renew' : isPoison ? 'retry' : this.#drawAction();
        if (action !== 'renew') held.delete(offset);
        return { offset, action, confirm: acknowledging(action, this.#term(session)) };
      });
    const acknowledgementBatches = decided.map(({ offset, action }) => ({
      firstOffset: offset,
      lastOffset: offset,
      acknowledgeTypes: [TYPES[action]],
    }));
    session.epoch += 1;
    const topics = [{ topicId, partitions: [{ partitionIndex, acknowledgementBatches }] }];
    const isRenewAck = decided.some(({ action }) => action === 'renew');
    const confirm = (): void => decided.forEach((each) => each.confirm());
    return { body: { groupId: SHARE_GROUP, memberId, shareSessionEpoch, topics, isRenewAck }, confirm };
  }

  #drawAction(): ShareAction {
    if (!this.misbehaves(4)) return 'ack';
    return this.misbehaves(4) ? 'reject' : 'retry';
  }

  async #acknowledge(session: Session): Promise<void> {
    const { body, confirm } = this.#request(session, true);
    const response = await session.client.on(session.node, API_TABLE.shareAcknowledge.schema, body);
    refuseUnlessOk(response.errorCode || (response.responses[0]?.partitions[0]?.errorCode ?? 0), 'acknowledge');
    confirm();
  }

  async #fetch(session: Session): Promise<void> {
    const { random } = this.#options;
    const { body, confirm } = this.#request(session, false);
    const maxRecords = 1 << random.below(6);
    const limits = { maxWaitMs: WAIT_MS, minBytes: 1, maxRecords, batchSize: maxRecords };
    const request = { ...body, ...limits, shareAcquireMode: random.below(2), forgottenTopicsData: [] };
    const check = session.ledger.beginFetch(session.memberId, this.#term(session));
    const response = await session.client
      .on(session.node, API_TABLE.shareFetch.schema, request)
      .catch((error: unknown) => {
        check.lost();
        throw error;
      });
    refuseUnlessOk(response.errorCode, 'fetch');
    const result = response.responses[0]?.partitions[0];
    if (result === undefined) return;
    if (result.acknowledgeErrorCode === 0) confirm();
    hold(session, check, result);
    refuseUnlessOk(result.errorCode || result.acknowledgeErrorCode, 'fetch');
  }
}

function hold(
  { held }: Session,
  check: ShareFetchCheck,
  result: ShareFetchResponse['responses'][number]['partitions'][number] & { readonly records: Uint8Array | null },
): void {
  for (const record of acquiredRecords(Buffer.from(result.records ?? []), result.acquiredRecords))
    held.set(record.offset, { isPoison: recordId(record).endsWith(POISON), acknowledging: check.received(record) });
}
