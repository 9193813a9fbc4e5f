/** The usual flows of `@confluentinc/schemaregistry`. Arguments: the URL to write through, and the URL to read through. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';

// The suite installs the clients beside a copy of this file.
const installed = createRequire(import.meta.url);
const { create, createFileRegistry } = installed('@bufbuild/protobuf');
const { FileDescriptorProtoSchema, file_google_protobuf_timestamp: timestampFile } =
  installed('@bufbuild/protobuf/wkt');
const sr = installed('@confluentinc/schemaregistry');

const client = (at) => new sr.SchemaRegistryClient({ baseURLs: [process.argv[at]] });
const { VALUE } = sr.SerdeType;
const avro = (...fields) => ({ schema: JSON.stringify({ type: 'record', name: 'Order', fields }) });
const CENTS = { name: 'cents', type: 'int' };

const field = (name, number, type, typeName) => ({ name, jsonName: name, number, label: 1, type, typeName });
const file = create(FileDescriptorProtoSchema, {
  name: 'order.proto',
  package: 'js',
  syntax: 'proto3',
  dependency: [timestampFile.proto.name],
  messageType: [
    { name: 'First' },
    { name: 'Order', field: [field('cents', 1, 5), field('at', 2, 11, '.google.protobuf.Timestamp')] },
  ],
});
const Order = createFileRegistry(file, () => timestampFile).getMessage('js.Order');

for (const [format, value] of Object.entries({
  Avro: { cents: 7 },
  Json: { cents: 7 },
  Protobuf: create(Order, { cents: 7 }),
}))
  for (const options of [
    { autoRegisterSchemas: true },
    { useLatestVersion: true },
    { autoRegisterSchemas: true, schemaIdSerializer: sr.HeaderSchemaIdSerializer },
  ]) {
    const flow = Object.keys(options).join(' and ');
    const serializer = new sr[`${format}Serializer`](client(2), VALUE, options);
    serializer.registry?.add(Order);
    const headers = {};
    const bytes = await serializer.serialize(`js-${format}`, value, headers);
    assert.equal('__value_schema_id' in headers, 'schemaIdSerializer' in options);
    assert.equal(
      (await new sr[`${format}Deserializer`](client(3), VALUE, {}).deserialize(`js-${format}`, bytes, headers)).cents,
      7,
    );
    console.log(`ok ${format} with ${flow}`);
  }

const [writer, reader, subject] = [client(2), client(3), 'js-admin'];
const id = await writer.register(subject, avro(CENTS));
assert.equal(await reader.getId(subject, avro(CENTS)), id);
assert.equal(await reader.testSubjectCompatibility(subject, avro(CENTS, { name: 'note', type: 'string' })), false);
await assert.rejects(writer.register(subject, avro({ name: 'note', type: 'string' })), { status: 409 });
await writer.updateConfig(subject, { compatibility: 'NONE' });
assert.equal((await reader.getConfig(subject)).compatibilityLevel, 'NONE');
await writer.register(subject, { ...avro({ name: 'note', type: 'string' }), metadata: { properties: { major: '2' } } });
assert.equal((await reader.getLatestWithMetadata(subject, { major: '2' })).version, 2);
assert.deepEqual(await reader.getAllVersions(subject), [1, 2]);
for (const permanent of [false, true]) assert.deepEqual(await writer.deleteSubject(subject, permanent), [1, 2]);
assert.ok(!(await reader.getAllSubjects()).includes(subject));
console.log('ok administration');
