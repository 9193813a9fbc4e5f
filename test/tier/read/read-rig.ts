/** Single requests of readers, for the tests of reads from the store. */
import { RawLinks } from '../../../chaos/workload/raw-link.ts';
import { API_TABLE, errorName } from '../../../src/kafka-wire/index.ts';
import { chunkBatches } from '../../../src/tier/format/index.ts';
import { clientOf } from '../../rigs/restore-rig.ts';
import { ShareMember } from '../../rigs/share-member.ts';

/** A stream's `segment.bytes` is at least 1 MiB, but a full index closes a segment too. */
export const SMALL_SEGMENTS = { 'segment.index.bytes': '12', 'index.interval.bytes': '900' };
const VERSIONS = { fetch: 12, listOffsets: 11, offsetForLeaderEpoch: 4 };

const nameOf = (code) => (code === 0 ? 'ok' : errorName(code));
const basesOf = (records) => [...chunkBatches(Buffer.from(records ?? []))].map(({ header }) => header.baseOffset);

/** One connection to each node. */
export class Reader {
  constructor({ stage }) {
    this.cluster = stage.cluster;
    this.client = clientOf(stage);
    this.links = new RawLinks(this.client.ports, 'reader');
  }

  async ask(api, request, node = 1) {
    const { host, kafkaPort: port } = this.cluster.config(node);
    const link = await this.cluster.wait(this.links.to(node, { host, port }));
    return this.cluster.wait(link.request(API_TABLE[api].schema, VERSIONS[api], request, 60_000), 60_000);
  }

  /** `wanted`: `[topic, offset, further fields]` of partition 0. Resolves to the partitions, with `error`, `bases` and `tookMs`. */
  async fetch(wanted, { node = 1, ...fields } = {}) {
    const { clock } = this.client.ports;
    const topics = wanted.map(([topic, fetchOffset, more]) => ({
      topic,
      partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20, ...more }],
    }));
    const began = clock.now();
    const response = await this.ask('fetch', { maxWaitMs: 0, minBytes: 1, maxBytes: 1 << 20, topics, ...fields }, node);
    this.sessionId = response.sessionId;
    return response.responses
      .flatMap(({ partitions }) => partitions)
      .map((each) => ({
        ...each,
        error: nameOf(each.errorCode),
        bases: basesOf(each.records),
        tookMs: clock.now() - began,
      }));
  }

  async offset(name, timestamp, { node = 1, isolationLevel = 0 } = {}) {
    const topics = [{ name, partitions: [{ partitionIndex: 0, timestamp }] }];
    const response = await this.ask('listOffsets', { replicaId: -1, isolationLevel, topics }, node);
    const { errorCode, offset, leaderEpoch, timestamp: found } = response.topics[0].partitions[0];
    return { error: nameOf(errorCode), offset, leaderEpoch, timestamp: found };
  }
}

export function shareMember({ stage }, topic, groupId) {
  const { cluster } = stage;
  const adapted = {
    until: (promise) => cluster.wait(promise),
    pass: (ms) => cluster.run(ms),
    client: () => clientOf(stage),
    leader: (name, index) => cluster.leader(name, index),
  };
  return new ShareMember(adapted, groupId, { topic, groupId }).join();
}
