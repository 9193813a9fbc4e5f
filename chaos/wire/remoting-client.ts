/** A client of RocketMQ's remoting protocol for simulated clusters. Its consumer group is `g`, and its producer group `producers`. */
import { createHmac } from 'node:crypto';
import { assert } from '../../raft/index.ts';
import type { Network } from '../../src/platform/ports/index.ts';
import { REQUEST } from '../../src/protocols/rocketmq/remoting/codes.ts';
import { encodeHead, FLAG, FrameReader } from '../../src/protocols/rocketmq/remoting/frame.ts';
import { WireClient } from './wire-client.ts';

export const REMOTING_PORT = 9876;

type Values = Readonly<Record<string, string | number | bigint | boolean>>;

export interface RemotingFrame {
  readonly code: number;
  readonly remark: string | null | undefined;
  readonly fields: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

export interface RemotingMessage {
  readonly offset: number;
  /** RocketMQ's commit log offset. */
  readonly location: bigint;
  readonly reconsumeTimes: number;
  readonly body: string;
  readonly topic: string;
  readonly properties: Readonly<Record<string, string>>;
}

export interface Pulled extends RemotingFrame {
  readonly next: number;
  readonly messages: readonly RemotingMessage[];
  readonly bodies: readonly string[];
}

function propertiesText(properties: Values): string {
  return Object.entries(properties)
    .map(([name, value]) => `${name}\u0001${value}\u0002`)
    .join('');
}

/** The body of a batch send, from ASCII text. */
export function batchOf(bodies: readonly string[], properties: readonly Values[] = []): Buffer {
  return Buffer.concat(
    bodies.map((body, index) => {
      const text = propertiesText(properties[index] ?? {});
      const bytes = Buffer.alloc(22 + body.length + text.length);
      bytes.writeInt32BE(bytes.length);
      bytes.writeInt32BE(body.length, 16);
      bytes.write(body, 20);
      bytes.writeInt16BE(text.length, 20 + body.length);
      bytes.write(text, 22 + body.length);
      return bytes;
    }),
  );
}

export function decodeMessages(bytes: Buffer): RemotingMessage[] {
  const messages: RemotingMessage[] = [];
  for (let at = 0; at < bytes.length; at += bytes.readInt32BE(at)) {
    const bodyEnd = at + 88 + bytes.readInt32BE(at + 84);
    const topicEnd = bodyEnd + 1 + bytes.readUInt8(bodyEnd);
    const text = bytes.toString('utf8', topicEnd + 2, topicEnd + 2 + bytes.readInt16BE(topicEnd));
    const pairs = text.split('\u0002').flatMap((entry) => (entry ? [entry.split('\u0001') as [string, string]] : []));
    messages.push({
      offset: Number(bytes.readBigInt64BE(at + 20)),
      location: bytes.readBigInt64BE(at + 28),
      reconsumeTimes: bytes.readInt32BE(at + 72),
      body: bytes.toString('utf8', at + 88, bodyEnd),
      topic: bytes.toString('utf8', bodyEnd + 1, topicEnd),
      properties: Object.fromEntries(pairs),
    });
  }
  return messages;
}

export class RemotingClient extends WireClient {
  /** The broker's requests, and its responses to nothing. */
  pushed: RemotingFrame[] = [];
  onPush = (frame: RemotingFrame): void => void this.pushed.push(frame);
  isBinary = false;
  credentials: readonly [accessKey: string, secretKey: string] | null = null;
  readonly #reader = new FrameReader(Infinity);
  readonly #waiting = new Map<number, (frame: RemotingFrame) => void>();
  #opaque = 0;

  static connect(network: Network, host: string, port: number): Promise<RemotingClient> {
    return new RemotingClient().connect(network, host, port);
  }

  protected override read(chunk: Buffer): void {
    this.#reader.input.push(chunk);
    for (let frame = this.#reader.next(); frame !== null; frame = this.#reader.next()) {
      assert(frame.kind === 'frame', () => 'the broker sent a malformed frame');
      const { flag, opaque, code, remark, fields } = frame.header;
      const resolve = flag & FLAG.response ? this.#waiting.get(opaque) : undefined;
      if (resolve !== undefined) this.#waiting.delete(opaque);
      (resolve ?? this.onPush)({ code, remark, fields, body: frame.body });
    }
  }

  call(code: number, values: Values = {}, content: string | Buffer | object = ''): Promise<RemotingFrame> {
    const body = Buffer.from(
      typeof content === 'string' || Buffer.isBuffer(content) ? content : JSON.stringify(content),
    );
    const fields = Object.fromEntries(Object.entries(values).map(([name, value]) => [name, String(value)]));
    if (this.credentials !== null) {
      fields['AccessKey'] = this.credentials[0];
      const text = Object.keys(fields)
        .sort()
        .map((name) => fields[name])
        .join('');
      fields['Signature'] = createHmac('sha1', this.credentials[1]).update(text).update(body).digest('base64');
    }
    const opaque = (this.#opaque += 1);
    this.write(encodeHead({ code, fields, body }, this.isBinary, opaque, 0), body);
    return this.pending((resolve) => this.#waiting.set(opaque, resolve));
  }

  send(
    topic: string,
    body: string | Buffer,
    properties: Values = {},
    more: Values = {},
    code: number = REQUEST.sendCompact,
  ): Promise<RemotingFrame> {
    const fields = { a: 'producers', b: topic, d: 1, e: 0, g: 1, i: propertiesText(properties), ...more };
    return this.call(code, fields, body);
  }

  /** With a `subVersion` it relies on a heartbeat for its filter, and with `waitMs` it is a long poll. */
  async pull(topic: string, queueOffset: number, { waitMs = 0, ...more }: Values = {}): Promise<Pulled> {
    const sysFlag = 2 | ('subVersion' in more ? 0 : 4) | ('commitOffset' in more ? 1 : 0);
    const fields = { consumerGroup: 'g', topic, queueId: 0, queueOffset, maxMsgNums: 32, suspendTimeoutMillis: waitMs };
    const response = await this.call(REQUEST.pull, { ...fields, sysFlag, ...more });
    const messages = decodeMessages(response.body);
    const next = Number(response.fields['nextBeginOffset']);
    return { ...response, next, messages, bodies: messages.map(({ body }) => body) };
  }

  heartbeat(clientID: string, subscriptionDataSet: readonly object[] = []): Promise<RemotingFrame> {
    const consumerDataSet = [{ groupName: 'g', subscriptionDataSet }];
    return this.call(
      REQUEST.heartbeat,
      {},
      { clientID, consumerDataSet, producerDataSet: [{ groupName: 'producers' }] },
    );
  }

  /** Resolves to the client ids, or to the error code. */
  async members(): Promise<readonly string[] | number> {
    const { code, body } = await this.call(REQUEST.consumerList, { consumerGroup: 'g' });
    return code === 0 ? (JSON.parse(body.toString()) as { consumerIdList: string[] }).consumerIdList : code;
  }

  /** Locks or unlocks queues of the topic `t`, and resolves to those that it got. */
  async lock(clientId: string, queueIds: readonly number[], code: number = REQUEST.lock): Promise<readonly number[]> {
    const mqSet = queueIds.map((queueId) => ({ topic: 't', brokerName: 'flotilla', queueId }));
    const { body } = await this.call(code, {}, { clientId, consumerGroup: 'g', mqSet });
    if (body.length === 0) return [];
    return (JSON.parse(body.toString()) as { lockOKMQSet: typeof mqSet }).lockOKMQSet.map(({ queueId }) => queueId);
  }
}
