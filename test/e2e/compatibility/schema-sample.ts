/** Schemas with a reference, a deletion of each kind and a level. Committed fixtures hold this sample, so its values must not change. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const FILES = {
  'money.avsc': '{"type":"record","name":"Money","fields":[{"name":"cents","type":"int"}]}',
  'order.avsc': '{"type":"record","name":"Order","fields":[{"name":"price","type":"Money"}]}',
  'note.proto': 'syntax = "proto3"; message Note { string text = 1; }',
  'name.json': '{"type":"string"}',
  'gone.avsc': '"long"',
};

/** Resolves to the schema's id. */
async function register(cli, subject, name, options = '') {
  const directory = mkdtempSync(join(tmpdir(), 'flotilla-schemas-'));
  writeFileSync(join(directory, name), FILES[name]);
  const registered = cli(`schema register ${subject} ${join(directory, name)} -o json ${options}`.trim());
  return JSON.parse(await registered.finally(() => rmSync(directory, { recursive: true }))).id;
}

/** Registering again finds each schema only if its stored hash still matches. */
async function registerAll(cli) {
  const ids = [
    await register(cli, 'money', 'money.avsc'),
    await register(cli, 'order', 'order.avsc', '--reference Money=money@1'),
  ];
  assert.deepEqual(
    [...ids, await register(cli, 'note', 'note.proto'), await register(cli, 'name', 'name.json')],
    [1, 2, 3, 4],
  );
}

export const schemas = {
  async write(cluster, cli) {
    await registerAll(cli);
    await register(cli, 'gone', 'gone.avsc');
    for (const line of ['delete name', 'delete gone', 'delete gone --permanent', 'config order --compatibility full'])
      await cli(`schema ${line}`);
  },
  async verify(cluster, cli, nextId = 6) {
    await registerAll(cli);
    assert.match(await cli('schema list name --deleted'), /1 \(deleted\) +4 +JSON\nname +2 +4/);
    assert.match(await cli('schema config order'), /FULL/);
    assert.equal(await register(cli, 'gone', 'gone.avsc'), nextId);
  },
};
