/** The backup reader. Each input replaces one object of a repository, and gets a valid checksum so that it reaches the parser. */
import { SimBackupStore } from '../../chaos/backup/sim-backup-store.ts';
import type { Random } from '../../raft/index.ts';
import { envelopeFor, sealWithChecksum } from '../../src/backup/envelope.ts';
import { BackupError, batchesIn, Repository, verifyBackups } from '../../src/backup/index.ts';
import type { Manifest } from '../../src/backup/index.ts';
import { blobKey } from '../../src/backup/repository.ts';
import { readCoordinators } from '../../src/backup/restore/coordinator-logs.ts';
import { backupSource } from '../../src/backup/restore/log-source.ts';
import { readImage, readManifest } from '../../src/backup/restore/open-backup.ts';
import { emptyImage, encodeImage } from '../../src/cluster/metadata/index.ts';
import { NodeCrypto } from '../../src/platform/runtime/index.ts';
import { buildBatch, readBatchHeader } from '../../storage/batch/index.ts';
import { mendBatch } from './batch-maker.ts';
import { anyText, once, pick } from './dice.ts';
import { spoilAnywhere } from './mutate.ts';
import { Wrong } from './target.ts';
import type { Case, Target } from './target.ts';

const ID = '1700000000000-0123abcd';
const crypto = new NodeCrypto();
const envelope = envelopeFor(crypto, null);
const json = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));
const blobOf = (contents: Buffer): Manifest['metadata'] => ({
  digest: envelope.digest(contents),
  bytes: contents.length,
});

function batchAt(baseOffset: number): Buffer {
  const records = [{ key: Buffer.from('key'), value: Buffer.from('value'), timestamp: 1 }];
  return Buffer.from(
    buildBatch({
      baseOffset,
      term: 1,
      records,
      transactional: true,
      producer: { id: 7, epoch: 0, baseSequence: baseOffset },
    }),
  );
}

const SAMPLE = {
  descriptor: json({ format: 1, clusterId: 'c', keyId: null }),
  metadata: Buffer.from(encodeImage(emptyImage())),
  batch: batchAt(1),
};
type Parts = Readonly<Record<keyof typeof SAMPLE, Buffer>> & { readonly manifest?: Buffer; readonly spare?: Buffer };

/** They end at the offsets 1, 3 and 4. */
const chunksOf = ({ batch }: Parts): readonly Buffer[] => [batchAt(0), Buffer.concat([batch, batchAt(2)]), batchAt(3)];

function manifestOf(parts: Parts): Manifest {
  const bounds = [0, 1, 3, 4];
  const chunks = chunksOf(parts).map((contents, at) => {
    const [start = 0, end = 0] = bounds.slice(at);
    return {
      ...blobOf(contents),
      start,
      end,
      last: { offset: end - 1, term: 1, crc: readBatchHeader(batchAt(end - 1)).crc },
    };
  });
  const partitions = ['__consumer_offsets', '__transaction_state'].map((topic) => ({
    topicId: topic,
    topic,
    index: 0,
    term: 1,
    start: 0,
    end: 4,
    chunks,
  }));
  const absent = {
    deletedTopics: ['a'],
    excludedTopics: ['b'],
    omitted: [{ topic: 'c', index: 0, reason: 'has no leader' }],
  };
  return {
    version: 2,
    id: ID,
    clusterId: 'c',
    timeMs: 1,
    metadata: blobOf(parts.metadata),
    partitions,
    ...absent,
    settings: { flush: 'os' },
  };
}

async function read(parts: Parts): Promise<string> {
  const store = new SimBackupStore({ wallNow: () => 0 });
  const key = `${parts.spare === undefined ? 'backups' : 'spare'}/${ID}`;
  await store.put('repository.json', parts.descriptor);
  await store.put(key, sealWithChecksum(envelope, key, parts.spare ?? parts.manifest ?? json(manifestOf(parts))));
  for (const contents of [parts.metadata, ...chunksOf(parts)])
    await store.put(blobKey(envelope.digest(contents)), contents);
  const repository = await Repository.salvage({ store, crypto, encryption: null }, () => undefined);
  await verifyBackups(repository);
  const manifest = await readManifest({ repository, salvage: true }, ID);
  await readImage({ repository, salvage: true }, manifest);
  const source = backupSource(repository);
  for (const log of manifest.partitions) {
    await source.scan(log, () => undefined);
    let position = 0;
    for await (const { batches } of source.read(log)) {
      for (const { header, end } of batchesIn(batches, log.topic)) {
        if (header.baseOffset < position || end <= header.baseOffset || end > log.end)
          throw new Wrong('a salvaged log is out of order');
        position = end;
      }
    }
  }
  await readCoordinators(source, manifest, [], () => true);
  return manifest.partitions.some((log) => source.gaps(log).length > 0) ? 'salvaged' : 'intact';
}

/** Mostly keeps the syntax, and replaces some values. */
function spoilJson(random: Random, sample: unknown): Buffer {
  if (once(random, 5)) return spoilAnywhere(random, json(sample));
  const other = (): unknown => pick(random, [null, -1, 0, 1, 2, 3, 0.5, 2 ** 31, 2 ** 53 - 1, [], {}, anyText(random)]);
  return Buffer.from(JSON.stringify(sample, (_key, value: unknown) => (once(random, 80) ? other() : value)));
}

function partCase(name: keyof Parts, make: Case['make']): Case {
  const refused = (error: unknown): string => {
    if (error instanceof BackupError) return `refused: ${error.kind}`;
    throw error;
  };
  return { name, make, run: (bytes) => read({ ...SAMPLE, [name]: bytes }).catch(refused) };
}

export const backups: Target = {
  name: 'backups',
  about: 'objects of a backup repository, through verify and salvage',
  share: 1,
  weight: 1,
  hangSeconds: 10,
  cases: [
    partCase('descriptor', (random) => spoilAnywhere(random, Buffer.from(SAMPLE.descriptor))),
    partCase('manifest', (random) => spoilJson(random, manifestOf(SAMPLE))),
    partCase('spare', (random) =>
      Buffer.concat([spoilJson(random, manifestOf(SAMPLE)), Buffer.from('\n'), SAMPLE.metadata]),
    ),
    partCase('metadata', (random) => spoilAnywhere(random, Buffer.from(SAMPLE.metadata))),
    partCase('batch', (random) => mendBatch(spoilAnywhere(random, Buffer.from(SAMPLE.batch)))),
  ],
};
