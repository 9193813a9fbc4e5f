/** Reads the address of a node from its configuration file, so that the backup unit needs none of its own. */
import { nodeConfig, readSettings } from '../../config/index.ts';
import { formatAddress } from '../../platform/ports/index.ts';
import { readPropertiesFile, readYamlFile } from '../../platform/runtime/index.ts';

/** That of its first Kafka listener. Returns its failure, because it runs in the tools bundle. */
export async function nodeAddress(path: string): Promise<string | { readonly problem: string }> {
  const file = await (/\.properties$/i.test(path) ? readPropertiesFile(path) : readYamlFile(path));
  if ('problem' in file) return file;
  const read = readSettings({ file: [file], environment: {}, flags: [] });
  const made = read.kind === 'invalid' ? read : nodeConfig(read);
  if (made.kind === 'invalid') return { problem: `${path}: ${made.problems.join('; ')}` };
  const [listener] = made.config.listeners;
  return listener === undefined ? { problem: `${path} has no Kafka listener` } : formatAddress(listener.advertised);
}
