/** Tells a cluster from a new one that was given the same `cluster.id`. */
import { decodeImage, successorId } from '../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../cluster/metadata/index.ts';
import { BackupError, DAMAGE, orFailure } from './backup-error.ts';
import type { Manifest } from './manifest.ts';
import type { Repository } from './repository.ts';

const directoriesOf = ({ brokers }: MetadataImage): readonly string[] =>
  [...brokers.values()].map(({ directory }) => directory);

/** True proves that the cluster with these data directories continues `image`. After false, it may have replaced all its nodes. */
export function sharesDirectory(image: MetadataImage, directories: readonly string[]): boolean {
  return directoriesOf(image).some((each) => directories.includes(each));
}

/**
 * Whether a cut may keep the chunks of `earlier`: two restores of one backup can have different records at the same offsets and terms.
 * Refuses a replacement that has not been restored yet, because its backup would become the newest.
 */
export async function mayBuildOn(repository: Repository, earlier: Manifest, metadata: Uint8Array): Promise<boolean> {
  const readSpare = async (): Promise<Uint8Array> => (await repository.spare(earlier.id)).metadata;
  const first = await orFailure(repository.read(earlier.metadata), DAMAGE);
  const stored = first instanceof BackupError ? await orFailure(readSpare(), DAMAGE) : first;
  if (stored instanceof BackupError) return true;
  const [before, now] = [decodeImage(stored), decodeImage(metadata)];
  if (before.kind === 'invalid' || now.kind === 'invalid' || sharesDirectory(before.image, directoriesOf(now.image)))
    return true;
  const isPresent = ({ name, id }: Topic): boolean => {
    const topic = now.image.topicsByName.get(name);
    return topic !== undefined && topic.id === successorId(id, topic.id) && topic.importing?.kind !== 'restore';
  };
  if (before.image.topicsById.size === 0 || [...before.image.topicsById.values()].some(isPresent)) return false;
  throw new BackupError(
    'refused',
    `this cluster has the id of the one in ${repository.store.location}, but none of its nodes and topics`,
    'restore the backup first, or use a new location',
  );
}
