/** A Kafka client for the conformance test: SASL PLAIN, produce and fetch on one connection. */
import { WireClient } from '../../../chaos/wire/index.ts';
import { API_TABLE, FrameReader, readResponseHeader, requestFrame, WireCodec } from '../../../src/kafka-wire/index.ts';
import { textHeader } from '../../../src/message/index.ts';
import { buildBatch } from '../../../storage/batch/index.ts';
import { MessageBatch } from '../../../src/queue/engine/partition/message-batch.ts';
import type { Client } from './driver.ts';

const codec = new WireCodec();
const CONTROL = 0x20;

class KafkaWire extends WireClient {
  readonly #frames = new FrameReader(Infinity);
  readonly #waiting = [];

  async ask(api: keyof typeof API_TABLE, version: number, body: object) {
    const { schema } = API_TABLE[api];
    this.write(...requestFrame(codec, schema, version, { correlationId: 1, clientId: 'conformance' }, body));
    const frame = await this.pending((resolve) => this.#waiting.push(resolve));
    return codec.decodeResponse(schema, version, frame, readResponseHeader(frame, schema, version).bodyAt);
  }

  protected read(chunk: Buffer): void {
    this.#frames.push(chunk);
    for (let next = this.#frames.next(); next.kind === 'frame'; next = this.#frames.next())
      this.#waiting.shift()(next.bytes);
  }
}

export function kafkaClient(): Client {
  const wire = new KafkaWire();
  return {
    wire,
    async logIn(user, secret) {
      await wire.ask('saslHandshake', 1, { mechanism: 'PLAIN' });
      return (
        (await wire.ask('saslAuthenticate', 1, { authBytes: Buffer.from(`\0${user}\0${secret}`) })).errorCode === 0
      );
    },
    async publish(name, body, given = {}) {
      const headers = Object.entries(given).map(([key, value]) => textHeader(key, value));
      const records = buildBatch({ records: [{ key: null, value: Buffer.from(body), headers, timestamp: 1 }] });
      const topicData = [{ name, partitionData: [{ index: 0, records }] }];
      const { responses } = await wire.ask('produce', 9, { acks: -1, timeoutMs: 30_000, topicData });
      return responses[0].partitionResponses[0].errorCode === 0;
    },
    async consume(topic, onMessage) {
      for (let fetchOffset = 0; ;) {
        const topics = [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 }] }];
        const { responses } = await wire.ask('fetch', 11, { maxWaitMs: 2000, minBytes: 1, maxBytes: 1, topics });
        const [{ errorCode, records }] = responses[0].partitions;
        if (errorCode !== 0) return;
        if (records.length === 0) continue;
        const batch = new MessageBatch(Buffer.from(records));
        fetchOffset = batch.header.baseOffset + batch.header.lastOffsetDelta + 1;
        if ((batch.header.attributes & CONTROL) === 0)
          for (const { value } of batch.records) onMessage(Buffer.from(value).toString());
      }
    },
  };
}
