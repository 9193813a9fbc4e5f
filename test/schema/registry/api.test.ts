/** The schema registry's routes on one simulated node: versions, levels, deletion, references, modes and bad input. */
import { beforeAll, describe, expect, it } from 'vitest';
import { decodeImage, encodeImage } from '../../../src/cluster/metadata/index.ts';
import { emptySchemas, applySchemaChange, mergeSchemas } from '../../../src/cluster/metadata/schemas/index.ts';
import { REGISTRY_ROUTES } from '../../../src/schema/registry/index.ts';
import { record, referring, startRegistry } from './rig.ts';

let cluster, begin, send, ok, code, register;
beforeAll(async () => void ({ cluster, begin, send, ok, code, register } = await startRegistry()));

describe('registering', () => {
  it('gives a schema one id under all subjects, whatever its layout', async () => {
    const first = await register('a/b', record('Same', 'x'));
    const spaced = {
      schema: JSON.stringify(JSON.parse(record('Same', 'x').schema), null, 2),
      schemaType: 'AVRO',
      id: -1,
    };
    expect(await register('a/b', spaced)).toEqual(first);
    expect(await register('other', spaced)).toMatchObject({ id: first.id, guid: first.guid, version: 1 });
    expect(await ok('POST /subjects/a%2Fb', spaced)).toEqual(first);
    expect(await ok(`GET /schemas/guids/${first.guid}`)).toEqual(await ok(`GET /schemas/ids/${first.id}`));
    expect(await ok(`GET /schemas/ids/${first.id}/subjects`)).toEqual(['a/b', 'other']);
    expect(await ok('GET /subjects/:.:other/versions/-1/schema')).toEqual(JSON.parse(spaced.schema));
    expect(await ok('GET /subjects?subjectPrefix=:*:&offset=1&limit=1')).toEqual(['other']);
    expect(await code('POST /subjects/other', record('Same', 'x?'))).toBe(40_403);
    expect((await register('other', record('Same', 'x?'))).id).toBe(first.id + 1);
  });

  it('finds a schema that is spelled differently only with normalize', async () => {
    const plain = { schemaType: 'JSON', schema: '{"type":"string","minLength":1}' };
    const reordered = { ...plain, schema: '{"minLength":1,"type":"string"}' };
    const { id } = await register('spelled', plain);
    expect(await code('POST /subjects/spelled', reordered)).toBe(40_403);
    expect(await ok('POST /subjects/spelled?normalize=true', reordered)).toMatchObject({ id });
    await ok('PUT /config/spelled', { normalize: true });
    expect(await register('spelled', reordered)).toMatchObject({ id, version: 1 });
  });

  it('finds a Protobuf schema by its descriptor', async () => {
    const text = {
      schemaType: 'PROTOBUF',
      schema: 'syntax = "proto3"; package p; message B { A a = 1; } message A { int32 x = 1; }',
    };
    const { id } = await register('proto', text);
    const { schema } = await ok(`GET /schemas/ids/${id}?format=serialized`);
    expect(schema).toMatch(/^[\w+/=]+$/);
    expect(await register('proto', { ...text, schema })).toMatchObject({ id, version: 1 });
    expect(await code('POST /subjects/proto/versions', record('B'))).toBe(40_901);
  });

  it('keeps metadata, as part of what a schema is', async () => {
    const tagged = (major) => ({ ...record('Meta'), metadata: { properties: { major }, tags: {} } });
    const [one, two] = [await register('meta', tagged('1')), await register('meta', tagged('2'))];
    expect([two.version, two.metadata]).toEqual([2, { properties: { major: '2' } }]);
    expect(await ok('GET /subjects/meta/metadata?key=major&value=1')).toEqual(one);
  });

  it('finds an Avro schema whose references are written out, and returns that form', async () => {
    const type = (name, namespace, ...types) => ({
      type: 'record',
      name,
      namespace,
      fields: types.map((each, at) => ({ name: `f${at}`, type: each })),
    });
    const body = (schema, ...subjects) => ({
      schema: JSON.stringify(schema),
      references: subjects.map((subject) => ({ name: subject, subject, version: 1 })),
    });
    const unit = { type: 'enum', name: 'Unit', namespace: 'si', symbols: ['G'] };
    await register('weight', body(type('Weight', 'shop', unit, ['null', 'Weight'])));
    await register('item', body(type('Item', 'shop', 'Weight'), 'weight'));
    const stored = await register('cart', body(type('Cart', 'shop', 'si.Unit', 'Item', 'Weight'), 'item'));
    const weight = type('Weight', undefined, 'si.Unit', ['null', 'Weight']);
    const inlined = body(type('Cart', 'shop', unit, type('Item', undefined, weight), 'Weight'));
    expect(await ok(`GET /schemas/ids/${stored.id}?format=resolved`)).toMatchObject({
      schemaType: 'AVRO',
      schema: inlined.schema,
    });
    expect([await ok('POST /subjects/cart', inlined), await register('cart', inlined)]).toEqual([stored, stored]);
    expect(await code('POST /subjects/cart', { schema: inlined.schema.replace('"G"', '"KG"') })).toBe(40_403);
    expect(await code('POST /subjects/cart', { ...inlined, metadata: { properties: { a: 'b' } } })).toBe(40_403);

    await register('cart', { ruleSet: { domainRules: [{ name: 'check' }] } });
    await ok('DELETE /subjects/cart/versions/1');
    expect(await register('cart', inlined)).toMatchObject({ version: 2 });
    expect(await ok('POST /subjects/cart?deleted=true', inlined)).toMatchObject({ version: 1 });
  });

  it('applies metadata or rules without a schema to the latest version', async () => {
    const [metadata, ruleSet] = [{ properties: { owner: 'billing' } }, { domainRules: [{ name: 'check' }] }];
    const { schema } = await register('contract', { schemaType: 'JSON', schema: '{"type":"string"}' });
    expect(await register('contract', { metadata })).toMatchObject({
      version: 2,
      schemaType: 'JSON',
      schema,
      metadata,
    });
    const third = await register('contract', { ruleSet, schema: null });
    expect(third).toMatchObject({ version: 3, schema, metadata, ruleSet });
    expect(await register('contract', { metadata })).toEqual(third);
    expect(await code('POST /subjects/contract/versions', {})).toBe(42_201);
  });

  it('does not undo a concurrent version by applying metadata to its predecessor', async () => {
    await ok('PUT /config/raced', { compatibility: 'NONE' });
    await register('raced', record('Before'));
    const bodies = [record('After'), { metadata: { properties: { owner: 'billing' } } }];
    const responses = await cluster.wait(
      Promise.all(bodies.map((body) => begin('POST /subjects/raced/versions', body))),
    );
    expect(responses.map(({ status }) => status)).toEqual([200, 200]);
    expect(await ok('GET /subjects/raced/versions/latest')).toMatchObject({ ...record('After'), version: 3 });
  });

  it('lists the contexts with a prefix', async () => {
    const fresh = await startRegistry();
    for (const context of ['eu', 'us']) await fresh.register(`:.${context}:s`, record('R'));
    expect(await fresh.ok('GET /contexts?contextPrefix=.e')).toEqual(['.eu']);
  });

  // The subject has the versions (a) and (a?, b?).
  it.each([
    ['NONE', [true, true, true, true]],
    ['BACKWARD', [true, true, false, true]],
    ['BACKWARD_TRANSITIVE', [true, false, false, true]],
    ['FORWARD', [true, true, true, true]],
    ['FORWARD_TRANSITIVE', [true, true, true, false]],
    ['FULL', [true, true, false, true]],
    ['FULL_TRANSITIVE', [true, false, false, false]],
  ])('applies the level %s', async (compatibility, expected) => {
    for (const fields of [['a'], ['a?', 'b?']]) await register(compatibility, record('R', ...fields));
    expect(await code(`GET /config/${compatibility}`)).toBe(40_408);
    expect(await ok(`PUT /config/${compatibility}`, { compatibility: compatibility.toLowerCase() })).toEqual({
      compatibility,
    });
    expect(await ok(`GET /config/${compatibility}`)).toEqual({ compatibilityLevel: compatibility });
    for (const [at, fields] of [['a', 'c?'], ['a', 'b'], ['a', 'c'], ['b?']].entries()) {
      const verdict = await ok(
        `POST /compatibility/subjects/${compatibility}/versions?verbose=true`,
        record('R', ...fields),
      );
      expect([verdict.is_compatible, verdict.messages.length === 0], `${fields}`).toEqual([expected[at], expected[at]]);
      if (!expected[at])
        expect(await code(`POST /subjects/${compatibility}/versions`, record('R', ...fields))).toBe(40_901);
    }
  });
});

describe('deleting', () => {
  it('takes two steps, and never frees an id', async () => {
    const [one, two] = [await register('gone', record('Gone')), await register('gone', record('Gone', 'x?'))];
    await ok('PUT /config/gone', { compatibility: 'FULL' });
    expect([
      await code('DELETE /subjects/gone?permanent=true'),
      await code('DELETE /subjects/gone/versions/1?permanent=true'),
    ]).toEqual([40_405, 40_407]);
    expect(await ok('DELETE /subjects/gone/versions/latest')).toBe(2);
    expect([await code('DELETE /subjects/gone/versions/2'), await code('GET /subjects/gone/versions/2')]).toEqual([
      40_406, 40_402,
    ]);
    expect(await ok('GET /subjects/gone/versions/2?deleted=true')).toEqual({ ...two, deleted: true });
    expect(await register('gone', record('Gone', 'x?'))).toMatchObject({ id: two.id, version: 3 });
    expect(await ok('GET /subjects/gone/versions?deletedOnly=true')).toEqual([2]);
    expect(await ok('DELETE /subjects/gone')).toEqual([1, 3]);
    expect([
      await code('DELETE /subjects/gone'),
      await code('GET /subjects/gone/versions'),
      await code('GET /config/gone'),
    ]).toEqual([40_404, 40_401, 40_408]);
    expect(await ok('GET /subjects?deletedOnly=true')).toEqual(['gone']);
    expect((await ok(`GET /schemas/ids/${one.id}`)).schema).toBe(one.schema);
    expect(await ok('DELETE /subjects/gone?permanent=true')).toEqual([1, 2, 3]);
    expect(await code(`GET /schemas/ids/${two.id}`)).toBe(40_403);
    expect(await register('gone', record('Gone'))).toMatchObject({ id: two.id + 1, version: 1 });
  });

  it('keeps what a readable schema refers to', async () => {
    await register('base', record('Base'));
    const middle = await register('middle', referring('Middle', 'Base', 'base', -1));
    await register('top', referring('Top', 'Middle', 'middle'));
    expect(middle.references).toEqual([{ name: 'Base', subject: 'base', version: 1 }]);
    expect(await ok('GET /subjects/base/versions/1/referencedby')).toEqual([middle.id]);
    expect(await code('POST /subjects/top/versions', referring('Top', 'Middle', 'middle', 2))).toBe(42_201);
    expect(await code('DELETE /subjects/middle')).toBe(42_206);
    for (const subject of ['top', 'middle']) await ok(`DELETE /subjects/${subject}`);
    expect(await code('DELETE /subjects/middle?permanent=true')).toBe(42_206);
    expect(await code('POST /subjects/top/versions', referring('Top', 'Middle', 'middle'))).toBe(42_201);
    for (const subject of ['top', 'middle']) await ok(`DELETE /subjects/${subject}?permanent=true`);
  });
});

describe('modes', () => {
  it('READONLY refuses changes, but returns what is registered', async () => {
    const first = await register('frozen', record('Frozen'));
    expect(await code('GET /mode/frozen')).toBe(40_409);
    await ok('PUT /mode/frozen', { mode: 'READONLY' });
    expect(await register('frozen', record('Frozen'))).toEqual(first);
    const body = { ...record('Frozen', 'x?'), compatibility: 'NONE' };
    for (const line of ['POST /subjects/frozen/versions', 'DELETE /subjects/frozen'])
      expect(await code(line, body)).toBe(42_205);
    expect(await code('PUT /config/frozen', { compatibility: 'NONE' })).toBe(42_205);
    await ok('PUT /mode/frozen', { mode: 'READWRITE' });
    await ok('PUT /mode', { mode: 'READONLY_OVERRIDE' });
    expect(await code('POST /subjects/frozen/versions', body)).toBe(42_205);
    await ok('DELETE /mode');
    await register('frozen', body);
  });

  it('IMPORT keeps ids, versions and GUIDs, and overwrites nothing', async () => {
    const given = { ...record('Old', 'x'), id: 700, version: 5, guid: '01234567-89ab-cdef-0123-456789abcdef' };
    expect([await code('POST /subjects/old/versions', given), await code('PUT /mode', { mode: 'IMPORT' })]).toEqual([
      42_205, 42_205,
    ]);
    await ok('PUT /mode/old', { mode: 'IMPORT' });
    for (let round = 0; round < 2; round += 1)
      expect(await register('old', given)).toEqual({ ...given, schemaType: 'AVRO', subject: 'old' });
    const other = record('Old', 'y');
    for (const clash of [
      other,
      { ...other, id: 700 },
      { ...other, id: 701, version: 5 },
      { ...other, id: 701, guid: given.guid },
    ])
      expect(await code('POST /subjects/old/versions', clash), JSON.stringify(clash)).toBe(42_205);
    await register('old', { ...other, id: 600, version: 2 });
    await ok('DELETE /mode/old');
    expect(await ok('GET /subjects/old/versions')).toEqual([2, 5]);
    expect(await register('old', record('Old'))).toMatchObject({ id: 701, version: 6 });
  });
});

describe('bad input', () => {
  it.each([
    ['POST /subjects/s/versions', { schema: '{"type":"nothing"}' }, 42_201],
    ['POST /subjects/s/versions', { ...record('R'), schemaType: 'XML' }, 42_201],
    ['POST /subjects/s/versions', { ...record('R'), version: 3 }, 42_201],
    ['POST /subjects/s/versions', { ...record('R'), ruleSet: { domainRules: [{ type: 'ENCRYPT' }] } }, 42_210],
    ['POST /subjects/s/versions', Buffer.from('{'), 400],
    ['POST /subjects/s/versions', Buffer.alloc(5 << 20), 413],
    ['POST /subjects/:.team:/versions', record('R'), 42_208],
    ['POST /subjects/%0A/versions', record('R'), 42_208],
    ['POST /subjects//versions', record('R'), 42_208],
    ['GET /subjects/s/versions/0', undefined, 42_202],
    ['GET /subjects/%FF/versions', undefined, 400],
    ['GET /schemas/ids/x', undefined, 40_403],
    ['PUT /config', { compatibility: 'SOME' }, 42_203],
    ['PUT /config', { compatibility: 'FULL', alias: 'other' }, 422],
    ['PUT /mode', {}, 42_204],
    ['PUT /subjects', {}, 405],
    ['GET /exporters', undefined, 404],
    ['GET /v1/metadata/id', undefined, 404],
    ['DELETE /contexts/.team', undefined, 405],
    ['GET /subjects/other/versions/1?format=ignore_extensions', undefined, 422],
    ['POST /subjects/empty/versions', { metadata: { properties: { a: 'b' } } }, 42_201],
  ])('%s (%#)', async (line, body, expected) => expect(await code(line, body)).toBe(expected));

  it('is no internal error in any field', async () => {
    await register('s', record('R'));
    const fields = [
      'schema',
      'schemaType',
      'references',
      'metadata',
      'id',
      'version',
      'guid',
      'compatibility',
      'normalize',
      'mode',
    ];
    const deep = `${'['.repeat(10_000)}${']'.repeat(10_000)}`;
    for (const { method, path } of REGISTRY_ROUTES.filter((route) =>
      /^P.*subject(\/versions)?$/.test(`${route.method} ${route.path}`),
    ))
      for (const field of fields)
        for (const value of ['1.5', '"x"', '[null]', '{"toString":1}', deep]) {
          const body = Buffer.from(`{"schema":${JSON.stringify(record('R').schema)},"${field}":${value}}`);
          const { status } = await send(`${method} ${path.replace(':subject', 's')}`, body);
          expect(status, `${path} ${field}`).toBeLessThan(500);
        }
  });
});

it('takes the same latest version of a reference in a lookup as in a registration', async () => {
  await register('latest-base', record('LatestBase'));
  await register('latest-base', record('LatestBase', 'x?'));
  await ok('DELETE /subjects/latest-base/versions/2');
  const body = referring('LatestTop', 'LatestBase', 'latest-base', -1);
  const registered = await register('latest-top', body);
  expect(await ok('POST /subjects/latest-top', body)).toEqual(registered);
});

it('responds to a descriptor with a descriptor, because clients cache the response for their deserializers', async () => {
  const text = { schemaType: 'PROTOBUF', schema: 'syntax = "proto3"; message Echo { int32 a = 1; }' };
  const { id, schema: formatted } = await register('echo-text', text);
  expect(formatted).toContain('message Echo');
  const { schema } = await ok(`GET /schemas/ids/${id}?format=serialized`);
  for (const line of ['POST /subjects/echo/versions', 'POST /subjects/echo/versions', 'POST /subjects/echo'])
    expect((await ok(line, { ...text, schema })).schema).toBe(schema);
});

describe('the state', () => {
  it('is the same after a snapshot, and after a merge into an empty registry', () => {
    const { schemas } = cluster.image();
    expect(decodeImage(encodeImage(cluster.image())).image.schemas).toEqual(schemas);
    const merged = mergeSchemas(emptySchemas(), schemas).records.reduce(
      (state, { change }) => applySchemaChange(state, change),
      emptySchemas(),
    );
    expect({ ...merged, revision: schemas.revision }).toEqual(schemas);
    expect(mergeSchemas(merged, schemas)).toEqual({ records: [], conflicts: [] });
    const taken = applySchemaChange(emptySchemas(), {
      kind: 'add-schema',
      schema: { ...schemas.byId.get('2'), id: 1 },
    });
    expect(mergeSchemas(taken, schemas)).toEqual({
      records: [],
      conflicts: ['schema id 1 belongs to a different schema'],
    });
  });
});
