/** A small client of RocketMQ's remoting protocol for simulated clusters. Its calls return promises for `cluster.wait`. */
import { createHmac } from 'node:crypto';
import { encodeHead, FLAG, FrameReader } from '../../../src/protocols/rocketmq/remoting/frame.ts';

export const propertiesText = (properties) =>
  Object.entries(properties)
    .map(([name, value]) => `${name}\u0001${value}\u0002`)
    .join('');

/** The body of a batch send. */
export function batchOf(bodies) {
  return Buffer.concat(
    bodies.map((body) => {
      const bytes = Buffer.alloc(22 + body.length);
      bytes.writeInt32BE(bytes.length);
      bytes.writeInt32BE(body.length, 16);
      bytes.write(body, 20);
      return bytes;
    }),
  );
}

export function decodeMessages(bytes) {
  const messages = [];
  for (let at = 0; at < bytes.length; at += bytes.readInt32BE(at)) {
    const bodyEnd = at + 88 + bytes.readInt32BE(at + 84);
    const topicEnd = bodyEnd + 1 + bytes[bodyEnd];
    const text = bytes.toString('utf8', topicEnd + 2, topicEnd + 2 + bytes.readInt16BE(topicEnd));
    messages.push({
      offset: Number(bytes.readBigInt64BE(at + 20)),
      location: bytes.readBigInt64BE(at + 28),
      reconsumeTimes: bytes.readInt32BE(at + 72),
      body: bytes.toString('utf8', at + 88, bodyEnd),
      topic: bytes.toString('utf8', bodyEnd + 1, topicEnd),
      properties: Object.fromEntries(text.split('\u0002').flatMap((entry) => (entry ? [entry.split('\u0001')] : []))),
    });
  }
  return messages;
}

export class RemotingClient {
  /** The broker's requests, and its responses to nothing. */
  pushed = [];
  closed = false;
  isBinary = false;
  /** `[accessKey, secretKey]` */
  credentials = null;
  #reader = new FrameReader(Infinity);
  #waiting = new Map();
  #opaque = 0;

  static connect(network, host, port) {
    const client = new RemotingClient();
    const handler = { onData: (chunk) => client.#onData(chunk), onDrain() {}, onClose: () => (client.closed = true) };
    return new Promise((resolve, reject) => {
      const opened = (connection) => {
        client.connection = connection;
        resolve(client);
        return handler;
      };
      network.connect(host, port, opened, reject);
    });
  }

  #onData(chunk) {
    this.#reader.push(chunk);
    for (let frame; (frame = this.#reader.next());) {
      const { flag, opaque, code, remark, fields } = frame.header;
      const resolve = flag & FLAG.response ? this.#waiting.get(opaque) : undefined;
      const content = { code, remark, fields, body: frame.body };
      if (resolve === undefined) this.pushed.push(content);
      else resolve(content);
    }
  }

  call(code, values = {}, content = '') {
    const body = Buffer.from(
      typeof content === 'string' || Buffer.isBuffer(content) ? content : JSON.stringify(content),
    );
    const fields = Object.fromEntries(Object.entries(values).map(([name, value]) => [name, String(value)]));
    if (this.credentials !== null) {
      fields.AccessKey = this.credentials[0];
      const text = Object.keys(fields)
        .sort()
        .map((name) => fields[name])
        .join('');
      fields.Signature = createHmac('sha1', this.credentials[1]).update(text).update(body).digest('base64');
    }
    const opaque = (this.#opaque += 1);
    this.connection.write([encodeHead({ code, fields, body }, this.isBinary, opaque, 0), body]);
    return new Promise((resolve) => this.#waiting.set(opaque, resolve));
  }

  send(topic, body, properties = {}, more = {}, code = 310) {
    return this.call(
      code,
      { a: 'producers', b: topic, d: 1, e: 0, g: 1, i: propertiesText(properties), ...more },
      body,
    );
  }

  /** With a `subVersion` it relies on a heartbeat for its filter, and with `waitMs` it is a long poll. */
  async pull(topic, queueOffset, { waitMs = 0, ...more } = {}) {
    const sysFlag = 2 | ('subVersion' in more ? 0 : 4) | ('commitOffset' in more ? 1 : 0);
    const fields = { consumerGroup: 'g', topic, queueId: 0, queueOffset, maxMsgNums: 32, suspendTimeoutMillis: waitMs };
    const response = await this.call(11, { ...fields, sysFlag, ...more });
    const messages = decodeMessages(response.body);
    return {
      ...response,
      next: Number(response.fields.nextBeginOffset),
      messages,
      bodies: messages.map(({ body }) => body),
    };
  }

  heartbeat(clientID, subscriptionDataSet = []) {
    const consumerDataSet = [{ groupName: 'g', subscriptionDataSet }];
    return this.call(34, {}, { clientID, consumerDataSet, producerDataSet: [{ groupName: 'producers' }] });
  }

  async members() {
    const { code, body } = await this.call(38, { consumerGroup: 'g' });
    return code === 0 ? JSON.parse(body).consumerIdList : code;
  }

  async lock(clientId, queueIds, code = 41) {
    const mqSet = queueIds.map((queueId) => ({ topic: 't', brokerName: 'flotilla', queueId }));
    const { body } = await this.call(code, {}, { clientId, consumerGroup: 'g', mqSet });
    return body.length === 0 ? [] : JSON.parse(body).lockOKMQSet.map(({ queueId }) => queueId);
  }
}
