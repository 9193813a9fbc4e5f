/** Messages between rhea and amqplib: what each version of the protocol reads of the other's. */
import rhea from 'rhea';
import { run, until } from '../amqp/steps.mjs';
import { channel, cleanUp, fill, plain, queue, receiver } from './rhea-client.mjs';

const { types, message: sections } = rhea;
const UUID = '00112233-4455-6677-8899-aabbccddeeff';
const TIME = 1_700_000_000_000;
const data = (text) => sections.data_section(Buffer.from(text));

const to091 = (message, pick) => async (name) => {
  await fill(await queue(name), { body: data('a'), ...message });
  const reading = await channel();
  const { content, properties } = await until(() => reading.get(name, { noAck: true }));
  return plain(pick({ ...properties, content }));
};

const from091 = (properties, pick) => async (name) => {
  const [address, writing] = [await queue(name), await channel()];
  writing.sendToQueue(name, Buffer.from('a'), properties);
  await writing.waitForConfirms();
  return plain(pick((await (await receiver(address)).next()).message));
};

const fields =
  (...names) =>
  (message) =>
    Object.fromEntries(names.map((name) => [name, message[name]]));
const body = fields('content', 'type');
const ids = ({ messageId, correlationId, headers }) => [
  messageId,
  correlationId,
  headers?.['x-message-id'],
  headers?.['x-correlation-id'],
];
const withIds = (id, pick = ids) => to091({ message_id: id, correlation_id: id }, pick);

await run(
  {
    'to 0-9-1: data': to091({}, body),
    'to 0-9-1: two data sections': to091({ body: sections.data_sections([Buffer.from('a'), Buffer.from('b')]) }, body),
    'to 0-9-1: string value': to091({ body: 'a' }, body),
    'to 0-9-1: binary value': to091({ body: Buffer.from('a') }, body),
    'to 0-9-1: map value': to091({ body: { k: 1 } }, body),
    'to 0-9-1: sequence': to091({ body: sections.sequence_section([1, 'a']) }, body),
    'to 0-9-1: header': to091(
      { durable: true, priority: 7, ttl: 60_000 },
      fields('deliveryMode', 'priority', 'expiration'),
    ),
    'to 0-9-1: not durable': to091({ durable: false, priority: 4 }, fields('deliveryMode')),
    'to 0-9-1: properties': to091(
      {
        user_id: 'guest',
        content_type: 'text/plain',
        content_encoding: 'identity',
        creation_time: new Date(TIME + 999),
        group_id: 'group',
      },
      fields('userId', 'contentType', 'contentEncoding', 'timestamp', 'appId'),
    ),
    'to 0-9-1: reply address of a queue': to091({ reply_to: '/queues/a%20b' }, fields('replyTo')),
    'to 0-9-1: other reply address': to091({ reply_to: '/exchanges/x/k' }, fields('replyTo')),
    'to 0-9-1: subject': to091({ subject: 's' }, fields('type')),
    'to 0-9-1: string ids': withIds('id'),
    'to 0-9-1: numeric ids': withIds(7),
    'to 0-9-1: UUIDs': withIds(rhea.string_to_uuid(UUID)),
    'to 0-9-1: binary ids': withIds(types.wrap_binary(Buffer.of(255, 0))),
    'to 0-9-1: long ids': withIds('i'.repeat(256), (message) => ids(message).map((id) => id?.length)),
    'to 0-9-1: application properties': to091(
      {
        application_properties: {
          string: 'é',
          symbol: types.wrap_symbol('s'),
          boolean: true,
          byte: types.wrap_byte(-1),
          ubyte: types.wrap_ubyte(200),
          short: types.wrap_short(-2),
          ushort: types.wrap_ushort(60_000),
          int: types.wrap_int(-3),
          uint: types.wrap_uint(4e9),
          long: types.wrap_long(-5e12),
          ulong: types.wrap_ulong(5e12),
          float: types.wrap_float(0.5),
          double: 0.1,
          timestamp: new Date(TIME),
          binary: Buffer.of(255),
          nothing: null,
        },
      },
      ({ headers }) => headers,
    ),
    'to 0-9-1: annotations': to091(
      { message_annotations: { 'x-text': 'a', 'x-list': [1, 'b'], 'x-map': { k: true } } },
      ({ headers }) => headers,
    ),
    'from 0-9-1: body': from091({ contentType: 'text/plain' }, ({ body: { typecode, content } }) => [
      typecode,
      content,
    ]),
    'from 0-9-1: header': from091(
      { persistent: true, priority: 7, expiration: '60000' },
      fields('durable', 'priority', 'ttl'),
    ),
    'from 0-9-1: transient': from091({ persistent: false }, ({ durable }) => durable ?? false),
    'from 0-9-1: properties': from091(
      {
        messageId: 'id',
        correlationId: 'other',
        userId: 'guest',
        contentType: 'text/plain',
        contentEncoding: 'identity',
        timestamp: TIME / 1000,
        appId: 'app',
      },
      fields(
        'message_id',
        'correlation_id',
        'user_id',
        'content_type',
        'content_encoding',
        'creation_time',
        'group_id',
      ),
    ),
    'from 0-9-1: reply address': from091({ replyTo: 'a b' }, fields('reply_to')),
    'from 0-9-1: UUID': from091({ messageId: `urn:uuid:${UUID}` }, fields('message_id')),
    'from 0-9-1: type': from091({ type: 't' }, (message) => [
      message.subject,
      message.message_annotations['x-basic-type'],
    ]),
    'from 0-9-1: headers': from091(
      {
        headers: {
          string: 'é',
          int: -3,
          long: 5e12,
          double: 0.1,
          boolean: true,
          nothing: null,
          binary: Buffer.of(255),
          timestamp: { '!': 'timestamp', value: TIME / 1000 },
          list: [1],
          table: { k: 1 },
          'x-text': 'a',
          'x-list': [1, 'b'],
          'x-table': { k: true },
        },
      },
      fields('application_properties', 'message_annotations'),
    ),
    'a map value survives a 0-9-1 relay': async (name) => {
      const [relay, target] = [await channel(), await queue(`${name}out`)];
      await fill(await queue(name), { body: { k: [1, 'a'] } });
      const { content, properties } = await until(() => relay.get(name, { noAck: true }));
      relay.sendToQueue(`${name}out`, content, properties);
      return plain((await (await receiver(target)).next()).message.body);
    },
    'a 1.0 server replies to a 0-9-1 direct reply address': async (name) => {
      const [address, client, replies] = [await queue(name), await channel(), []];
      await client.consume('amq.rabbitmq.reply-to', (reply) => replies.push(reply), { noAck: true });
      client.sendToQueue(name, Buffer.from('ping'), { replyTo: 'amq.rabbitmq.reply-to', correlationId: 'c' });
      const { message } = await (await receiver(address)).next();
      const sent = await fill(undefined, {
        to: message.reply_to,
        correlation_id: message.correlation_id,
        body: data('pong'),
      });
      const { content, properties } = await until(() => replies[0]);
      return [sent, content.toString(), properties.correlationId];
    },
  },
  cleanUp,
);
