/** Reads the manifest and the metadata of a backup. A salvage falls back on their second copy. */
import { applyRecords, decodeImage } from '../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { BackupError, DAMAGE, orFailure } from '../backup-error.ts';
import type { Manifest } from '../manifest.ts';
import type { BackupHead, Repository } from '../repository.ts';

export interface Opening {
  readonly repository: Repository;
  readonly salvage?: boolean | undefined;
  readonly onWarning?: ((text: string) => void) | undefined;
}

async function orSpare<Part extends keyof BackupHead>(
  { repository, salvage, onWarning }: Opening,
  id: string,
  part: Part,
  read: Promise<BackupHead[Part]>,
): Promise<BackupHead[Part]> {
  const first = await orFailure(read, salvage === true ? DAMAGE : []);
  if (!(first instanceof BackupError)) return first;
  const spare = await orFailure(repository.spare(id), DAMAGE);
  if (spare instanceof BackupError)
    throw new BackupError(
      'damaged',
      `${first.message}, and the backup has no second copy of its ${part}`,
      'choose another backup with --at',
    );
  onWarning?.(`${first.message}; the second copy of the ${part} is used, and nothing is lost`);
  return spare[part];
}

export function readManifest(opening: Opening, id: string): Promise<Manifest> {
  return orSpare(opening, id, 'manifest', opening.repository.manifest(id));
}

export async function readImage(opening: Opening, manifest: Manifest): Promise<MetadataImage> {
  const decoded = decodeImage(
    await orSpare(opening, manifest.id, 'metadata', opening.repository.read(manifest.metadata)),
  );
  if (decoded.kind === 'invalid')
    throw new BackupError(
      'refused',
      `cannot read the metadata of backup ${manifest.id}: ${decoded.reason}`,
      'use a newer Flotilla',
    );
  return withoutTopics(decoded.image, manifest.deletedTopics);
}

export function withoutTopics(image: MetadataImage, names: readonly string[]): MetadataImage {
  const removals = [...new Set(names)].flatMap((name) => image.topicsByName.get(name)?.id ?? []);
  const records = removals.map((topicId) => ({ kind: 'topic-removed', topicId }) as const);
  return applyRecords(image, records, image.end, image.term);
}
