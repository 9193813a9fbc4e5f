/** An amqplib channel that records what the server sends it, and which deliveries it has not settled. */
import type { Channel, ChannelModel, Message } from 'amqplib';

/** Class and method ids of the methods that amqplib has no call for. */
const METHODS = { confirm: [85, 10], tx: [90, 10], commit: [90, 20], rollback: [90, 30] } as const;

type RawChannel = Channel & { rpc(method: number, fields: object, reply: number): Promise<unknown> };

/** RabbitMQ keeps these from the previous queue on some dead letters. */
const INHERITED = ['redelivered', 'x-acquired-count', 'x-delivery-count'];

export interface Held {
  readonly message: Message;
  readonly queue: string;
  /** The consumer, or the single get. */
  readonly holder: string;
}

/** Without the tags and the times of deaths. */
export function shown({ content, fields, properties }: Message): unknown {
  const { deliveryTag: _tag, consumerTag: _consumer, ...envelope } = fields;
  const text = JSON.stringify({ body: content.toString(), ...envelope, ...properties }, (key, value: unknown) =>
    key === 'time' || (INHERITED.includes(key) && properties.headers?.['x-death'] !== undefined) ? undefined : value,
  );
  return JSON.parse(text);
}

export class ObservedChannel {
  readonly channel: RawChannel;
  /** Since they were last taken. */
  events: unknown[] = [];
  /** Since they were last taken. They may overtake deliveries. */
  returns: unknown[] = [];
  mode: 'plain' | 'confirm' | 'tx' = 'plain';
  held: Held[] = [];
  /** Settlements of the open transaction. */
  uncommitted: { readonly held: readonly Held[]; readonly requeue: boolean }[] = [];
  consumer: { readonly tag: string; readonly queue: string } | null = null;
  /** The routing table's version at the first publish of the open transaction. */
  publishedAt: number | null = null;
  isClosed = false;
  /** The reply code, class and method with which the server closed it. */
  error: readonly unknown[] | null = null;
  #published = 0;

  private constructor(channel: Channel) {
    this.channel = channel as RawChannel;
    channel.on('error', ({ code, classId, methodId }: Error & Record<string, unknown>) => {
      this.error = [code, classId, methodId];
    });
    channel.on('close', () => (this.isClosed = true));
    channel.on('return', (message: Message) => this.returns.push(shown(message)));
  }

  static async open(connection: ChannelModel): Promise<ObservedChannel> {
    return new ObservedChannel(await connection.createChannel());
  }

  async call(name: keyof typeof METHODS): Promise<void> {
    const [classId, methodId] = METHODS[name];
    const method = (classId << 16) + methodId;
    await this.channel.rpc(method, { nowait: false }, method + 1);
    if (name === 'confirm' || name === 'tx') this.mode = name;
  }

  /** Resolves to the results of the next `count` publishes, once all are known or the channel has closed. */
  nextConfirms(count: number): Promise<readonly string[]> {
    const { channel } = this;
    const first = this.#published + 1;
    const results = Array.from({ length: count }, () => '');
    this.#published += count;
    return new Promise((resolve) => {
      const listener = (result: string) => (fields: { deliveryTag: number; multiple: boolean }) => {
        const last = fields.deliveryTag - first;
        for (let index = fields.multiple ? 0 : last; index <= last; index += 1) results[index] ||= result;
        if (!results.includes('')) finish();
      };
      const [onAck, onNack] = [listener('ack'), listener('nack')];
      const finish = (): void => {
        channel.off('ack', onAck).off('nack', onNack).off('close', finish);
        resolve(results);
      };
      channel.on('ack', onAck).on('nack', onNack).on('close', finish);
    });
  }
}
