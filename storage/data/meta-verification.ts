/**
 * Decides at a start whether the key-value store is intact and current: the seal reveals changed and missing entries, and the
 * sequence file reveals a rollback.
 *
 * A release without checksums leaves both stale. Its start is recognised by two facts that damage does not produce together:
 * the checkpoint lacks `sealed`, and it belongs to a later start than the sequence file.
 */
import { isJsonObject, isWhole, readJson } from '../json.ts';
import type { JsonObject } from '../json.ts';
import { KeyValueError } from '../key-value.ts';
import type { KeyValue, KeyValueReader } from '../key-value.ts';
import type { StoreOptions } from '../open-store.ts';
import type { StoreRefusal } from '../store.ts';
import { FORMAT_VERSION, FORMAT_VERSION_MAX } from './data-keys.ts';
import { MetaEntries } from './meta-entries.ts';
import { readSequences, sequencePath } from './sequence-file.ts';
import type { DurableSequences } from './sequence-file.ts';

export interface VerifiedMeta {
  readonly entries: MetaEntries;
  /** Null: the file is missing or damaged, or the last start did not maintain it. */
  readonly sequences: DurableSequences | null;
}

/** Rejects with {@link KeyValueError} `damaged`, or the disk's error. */
export async function verifyMeta(
  { disk, directory, warn }: StoreOptions,
  keyValue: KeyValue,
  path: string,
): Promise<VerifiedMeta | StoreRefusal> {
  const damaged = (reason: string): KeyValueError => new KeyValueError('damaged', path, reason);
  const { formatVersion, salt } = await readObject(keyValue, 'identity');
  // First, because a newer format may seal differently.
  if (isWhole(formatVersion) && formatVersion > FORMAT_VERSION_MAX)
    return { kind: 'format', path: directory, found: formatVersion, supported: FORMAT_VERSION_MAX };
  const entries = new MetaEntries();
  const seal = await entries.load(keyValue);
  const file = sequencePath(directory);
  const sequences = await readSequences(disk, file);
  const checkpoint = await readObject(entries, 'checkpoint');
  const isNew = seal === 'missing' && sequences === null && entries.all.size === 0;
  if (isNew || (formatVersion === FORMAT_VERSION && isFromUnsealedStart(checkpoint, sequences)))
    return { entries, sequences: null };
  if (seal !== 'valid') throw damaged('entries are missing or do not match their checksums');
  if (sequences === null) warn?.('the sequence file is missing or damaged and will be rewritten', { path: file });
  else if (sequences.salt !== salt) throw damaged(`it belongs to another data directory than ${file}`);
  else if (entries.sequence < sequences.meta)
    throw damaged(`it ends at batch ${entries.sequence}, but batch ${sequences.meta} was durable`);
  return { entries, sequences };
}

function isFromUnsealedStart({ sequence, life, ...rest }: JsonObject, sequences: DurableSequences | null): boolean {
  return Object.keys(rest).length === 0 && isWhole(sequence) && isWhole(life) && life > (sequences?.life ?? 0);
}

async function readObject(reader: KeyValueReader, key: string): Promise<JsonObject> {
  const bytes = await reader.get(key);
  const value = bytes === null ? null : readJson(bytes);
  return isJsonObject(value) ? value : {};
}
