/** The part of `flotilla mirror rescue` that saves the source's schemas, which the rescued records may name. */
import { open, rename } from 'node:fs/promises';
import { ClientError } from '../../client/index.ts';
import type { KafkaClient } from '../../client/index.ts';
import { schemaKey } from '../../cluster/metadata/schemas/index.ts';
import { dumpRegistry, overKafka, RegistryError } from '../../schema/client/index.ts';
import type { RegistryDump } from '../../schema/client/index.ts';
import type { CliContext } from '../context.ts';
import { counted, printable } from '../output.ts';

async function save(dump: RegistryDump, path: string): Promise<void> {
  const staging = `${path}.incomplete`;
  const file = await open(staging, 'wx', 0o600);
  try {
    await file.writeFile(`${JSON.stringify(dump, null, 2)}\n`);
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(staging, path);
}

/** Resolves to false if schemas may be missing from the file, or cannot be imported. */
export async function rescueSchemas(context: CliContext, source: KafkaClient, path: string): Promise<boolean> {
  const note = (text: string): void => context.note(printable(`flotilla: ${text}`));
  const read = (client: KafkaClient, config: boolean): Promise<RegistryDump | Error> =>
    dumpRegistry(overKafka(client), { config, onWarning: note }).catch((error: unknown) => {
      if (error instanceof ClientError || error instanceof RegistryError) return error;
      throw error;
    });
  const dump = await read(source, true);
  if (dump instanceof Error) {
    note(
      `no schemas were saved (${dump.message}); if the source has a registry, copy it with \`flotilla schema import --merge\``,
    );
    // Kafka's brokers serve no registry.
    return dump instanceof ClientError && dump.kind === 'protocol';
  }
  await save(dump, path);
  if (dump.versions.length === 0) return true;
  const own = await read(context.access.kafka, false);
  if (own instanceof Error) {
    note(`saved ${path}, but cannot compare it with this cluster's schemas: ${own.message}`);
    return false;
  }
  const guids = new Map(own.versions.map(({ subject, id, guid }) => [schemaKey(subject, id), guid]));
  const missing = dump.versions.filter(({ subject, id, guid }) => guids.get(schemaKey(subject, id)) !== guid);
  const taken = missing.filter(({ subject, id }) => guids.has(schemaKey(subject, id)));
  note(`saved ${path}, with ${counted(missing.length, 'schema version')} that only the source has`);
  for (const { subject, id } of taken)
    note(
      `schema id ${id} of subject ${subject} names another schema here; encode its records again before you append them`,
    );
  return taken.length === 0;
}
