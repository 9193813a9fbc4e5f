/** The usual flows of `@kafkajs/confluent-schema-registry`. Arguments: the URL to write through, and the URL to read through. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';

// The suite installs the clients beside a copy of this file.
const installed = createRequire(import.meta.url);
const { COMPATIBILITY, SchemaRegistry, SchemaType } = installed('@kafkajs/confluent-schema-registry');

const [writer, reader] = process.argv.slice(2).map((host) => new SchemaRegistry({ host }));
const avro = (name, ...fields) => JSON.stringify({ type: 'record', name, namespace: 'kafkajs', fields });
const CASES = {
  [SchemaType.AVRO]: [
    avro('Money', { name: 'cents', type: 'int' }),
    'kafkajs.Money',
    avro('Order', { name: 'price', type: 'kafkajs.Money' }),
  ],
  [SchemaType.JSON]: [
    JSON.stringify({ $id: 'https://example.com/money', type: 'object', properties: { cents: { type: 'integer' } } }),
    'https://example.com/money',
    JSON.stringify({
      $id: 'https://example.com/order',
      type: 'object',
      properties: { price: { $ref: 'https://example.com/money' } },
    }),
  ],
  [SchemaType.PROTOBUF]: [
    'syntax = "proto3"; package kafkajs; message Money { int32 cents = 1; }',
    'money.proto',
    'syntax = "proto3"; package kafkajs; import "money.proto"; message Order { Money price = 1; }',
  ],
};

for (const [type, [money, name, order]] of Object.entries(CASES)) {
  const [base, subject] = [`kafkajs-${type}-money`, `kafkajs-${type}-value`];
  await writer.register({ type, schema: money }, { subject: base, compatibility: COMPATIBILITY.FULL });
  const schema = { type, schema: order, references: [{ name, subject: base, version: 1 }] };
  const { id } = await writer.register(schema, { subject });
  assert.equal((await reader.register(schema, { subject })).id, id);
  assert.equal(await reader.getLatestSchemaId(subject), id);
  assert.equal(await reader.getRegistryId(subject, 1), id);
  assert.equal(await reader.getRegistryIdBySchema(base, { type, schema: money }), await reader.getLatestSchemaId(base));
  const decoded = await new SchemaRegistry({ host: process.argv[3] }).decode(
    await writer.encode(id, { price: { cents: 7 } }),
  );
  assert.equal(decoded.price.cents, 7);
  console.log(`ok ${type} with a reference`);
}

const breaking = { type: SchemaType.AVRO, schema: avro('Money', { name: 'cents', type: 'string' }) };
await assert.rejects(
  writer.register(breaking, { subject: 'kafkajs-AVRO-money', compatibility: COMPATIBILITY.FULL }),
  /incompatible/,
);
console.log('ok an incompatible schema is refused');
