/** Deletes the topics of a restore that has not finished. */
import { ImportAdmin, importingTopics } from '../../client/index.ts';
import type { KafkaClient } from '../../client/index.ts';
import { BackupError } from '../backup-error.ts';

export interface AbortedRestore {
  readonly restore: string;
  readonly topics: readonly string[];
}

/** Without a name it takes the only unfinished restore. */
export async function abortRestore(client: KafkaClient, name?: string): Promise<AbortedRestore> {
  const restoring = (await importingTopics(client)).filter(({ owner }) => owner.kind === 'restore');
  const names = [...new Set(restoring.map(({ owner }) => owner.name))].sort();
  const restore = name ?? names[0];
  if (restore === undefined || names.length === 0) throw new BackupError('missing', 'no restore is unfinished');
  if (name === undefined && names.length > 1)
    throw new BackupError(
      'refused',
      `${names.length} restores are unfinished`,
      `name one of them: ${names.join(', ')}`,
    );
  if (!names.includes(restore))
    throw new BackupError('missing', `there is no unfinished restore ${restore}`, `unfinished: ${names.join(', ')}`);
  const topics = restoring.filter(({ owner }) => owner.name === restore);
  await new ImportAdmin(client, restore).delete(topics.map(({ topicId }) => topicId));
  return { restore, topics: topics.map(({ topic }) => topic).sort() };
}
