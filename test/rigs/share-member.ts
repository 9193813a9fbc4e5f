/** A share group member for simulated clusters. It reads responses as stock clients do, and fails on any that would lose records. */
import { expect } from 'vitest';
import { acquiredRecords } from '../../chaos/checkers/index.ts';
import { ClientError, findCoordinator } from '../../src/client/index.ts';
import { API_TABLE, errorName } from '../../src/kafka-wire/index.ts';

export const [GAP, ACCEPT, RELEASE, REJECT, RENEW] = [0, 1, 2, 3, 4];

export const nameOf = (code) => (code === 0 ? 'ok' : errorName(code));

function deliveriesOf({ records, acquiredRecords: ranges }) {
  return acquiredRecords(records, ranges).map(({ offset, value, attempts, headers }) => ({
    offset,
    headers,
    value: String(Buffer.from(value)),
    count: attempts,
  }));
}

/** Only a failed connection is expected. */
function noResponse(error: unknown) {
  if (error instanceof ClientError && ['unreachable', 'timeout'].includes(error.kind)) return null;
  throw error;
}

/** Consumes partition 0 of one topic. */
export class ShareMember {
  memberEpoch = 0;
  #session = { node: null, epoch: 0 };

  constructor(cluster, memberId, { topic = 't', groupId = 'g' } = {}) {
    Object.assign(this, { cluster, topic, ids: { groupId, memberId }, client: cluster.client() });
  }

  /** Asks the group's coordinator, wherever it is. */
  ask(api, request) {
    const { client } = this;
    const attempt = async () => {
      const node = await findCoordinator(client, 'group', this.ids.groupId);
      return client.on(node, API_TABLE[api].schema, { ...this.ids, ...request });
    };
    return this.cluster.until(client.retry(attempt));
  }

  async heartbeat(fields = {}) {
    const subscribedTopicNames = this.memberEpoch === 0 ? [this.topic] : null;
    const response = await this.ask('shareGroupHeartbeat', {
      memberEpoch: this.memberEpoch,
      subscribedTopicNames,
      ...fields,
    });
    if (/^(NOT_)?COORDINATOR/.test(nameOf(response.errorCode)))
      return this.cluster.pass(100).then(() => this.heartbeat(fields));
    if (response.errorCode === 0) this.memberEpoch = Math.max(0, response.memberEpoch);
    return response;
  }

  async join() {
    expect(nameOf((await this.heartbeat()).errorCode)).toBe('ok');
    return this;
  }

  async leave() {
    await this.send('shareAcknowledge', { shareSessionEpoch: -1 });
    await this.heartbeat({ memberEpoch: -1 });
  }

  /** A request of the session at `node`. Null if the connection failed. */
  async send(api, fields, acknowledgementBatches = [], node = this.#session.node) {
    const { cluster, client } = this;
    const { id: topicId } = await cluster.until(client.topic(this.topic));
    if (this.#session.node !== node) this.#session = { node, epoch: 0 };
    const topics = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }];
    const request = { ...this.ids, shareSessionEpoch: this.#session.epoch, topics, ...fields };
    // As franz-go, which then closes the connection.
    const timeoutMs = (request.maxWaitMs ?? 0) + 5000;
    const response =
      node === null
        ? null
        : await cluster.until(client.on(node, API_TABLE[api].schema, request, timeoutMs).catch(noResponse));
    this.#session.epoch = response?.errorCode === 0 && request.shareSessionEpoch >= 0 ? this.#session.epoch + 1 : 0;
    return response;
  }

  async fetch(fields = {}) {
    const limits = { maxWaitMs: 300, minBytes: 1, maxRecords: 500, batchSize: 500, forgottenTopicsData: [] };
    const response = await this.send(
      'shareFetch',
      { ...limits, ...fields },
      [],
      this.cluster.leader(this.topic, 0) ?? null,
    );
    const partition = response?.responses[0]?.partitions[0];
    if (response === null || partition?.errorCode) {
      await this.cluster.pass(100);
      await this.cluster.until(this.client.retry(() => this.client.refresh(null)));
    }
    return partition ? deliveriesOf({ ...partition, records: partition.records ?? [] }) : [];
  }

  /** Exactly `count` deliveries. */
  async take(count) {
    const taken = [];
    for (let tries = 0; taken.length < count && tries < 200; tries += 1)
      taken.push(...(await this.fetch({ maxRecords: count - taken.length, shareAcquireMode: 1 })));
    expect(taken).toHaveLength(count);
    return taken;
  }

  async acknowledge(deliveries, type = ACCEPT) {
    const offsets = deliveries.map(({ offset }) => offset).toSorted((a, b) => a - b);
    const batches = offsets.map((offset) => ({ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [type] }));
    const response = await this.send('shareAcknowledge', { isRenewAck: type === RENEW }, batches);
    return response === null
      ? 'no response'
      : nameOf(response.errorCode || response.responses[0].partitions[0].errorCode);
  }

  /** `[start offset, lag]` of each partition that the group has state for. */
  async positions() {
    const { groups } = await this.ask('describeShareGroupOffsets', { groups: [{ ...this.ids, topics: null }] });
    return groups[0].topics.flatMap(({ partitions }) => partitions.map(({ startOffset, lag }) => [startOffset, lag]));
  }

  async reset(startOffset) {
    const topics = [{ topicName: this.topic, partitions: [{ partitionIndex: 0, startOffset }] }];
    const response = await this.ask('alterShareGroupOffsets', { topics });
    return nameOf(response.errorCode || response.responses[0].partitions[0].errorCode);
  }
}
