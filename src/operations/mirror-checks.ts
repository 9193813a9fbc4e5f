/** Finds mirrors that do not copy, and topics that a restore has left read-only. */
import { ClientError, importingTopics, MirrorAdmin } from '../client/index.ts';
import type { KafkaClient, MirrorStatus, MirrorTopicStatus } from '../client/index.ts';
import { finding } from './cluster-checks.ts';
import type { CheckContext } from './consumer-checks.ts';
import { counted, unchecked } from './finding.ts';
import type { Finding } from './finding.ts';

/** The lag is null unless it is known for every partition. */
export function topicLag({ error, partitions }: MirrorTopicStatus): {
  readonly lag: number | null;
  readonly error: string | null;
} {
  const isKnown = partitions.length > 0 && partitions.every(({ lag }) => lag !== null);
  return {
    lag: isKnown ? partitions.reduce((sum, { lag }) => sum + (lag ?? 0), 0) : null,
    error: error ?? partitions.find((partition) => partition.error !== null)?.error ?? null,
  };
}

function checkMirror({ name, state, error, waitingFor, lag, topics, failedTopics }: MirrorStatus): Finding {
  const see = `\`flotilla mirror status ${name}\``;
  const resume = `\`flotilla mirror resume ${name}\``;
  const [failed] = failedTopics;
  if (failed !== undefined) {
    const message = `mirror ${name} has stopped copying ${counted(failedTopics.length, 'topic')}; ${failed.topic}: ${failed.error}`;
    return finding('mirrors', 'error', message, `see ${see}, remove the cause, and run ${resume}`);
  }
  if (state === 'paused')
    return finding(
      'mirrors',
      'warning',
      `mirror ${name} is paused`,
      `run ${resume} before the source's retention overtakes it`,
    );
  const retried = error ?? topics.map((topic) => topicLag(topic).error).find((each) => each !== null);
  if (retried !== undefined)
    return finding('mirrors', 'warning', `mirror ${name} is retrying: ${retried}`, `check the source, and see ${see}`);
  if (state === 'promoting')
    return finding(
      'mirrors',
      'warning',
      `the promotion of mirror ${name} is waiting for ${waitingFor ?? 'the controller'}`,
      `stop the source's clients, or cancel it with ${resume}`,
    );
  return finding(
    'mirrors',
    'ok',
    `mirror ${name} is copying ${counted(topics.length, 'topic')}${lag === null ? '' : `, ${counted(lag, 'offset')} behind`}`,
  );
}

/** Empty for a user who may not see them. */
function visibleMirrors(kafka: KafkaClient): ReturnType<MirrorAdmin['list']> {
  return new MirrorAdmin(kafka).list().then(undefined, (error: unknown) => {
    if (error instanceof ClientError && error.code === 'CLUSTER_AUTHORIZATION_FAILED') return [];
    throw error;
  });
}

async function checkRestores(context: CheckContext): Promise<readonly Finding[]> {
  const topics = await context.attempt(importingTopics(context.access.kafka));
  if (topics instanceof Error) return [unchecked('restores', 'read-only topics', topics.message)];
  const restoring = topics.filter(({ owner }) => owner.kind === 'restore');
  return [...new Set(restoring.map(({ owner }) => owner.name))].map((id) => {
    const names = restoring.filter(({ owner }) => owner.name === id).map(({ topic }) => topic);
    const message = `restore ${id} has not finished: ${counted(names.length, 'topic')} cannot be used, such as ${names[0]}`;
    return finding(
      'restores',
      'warning',
      message,
      `if it was interrupted, repeat it, or run \`flotilla backup abort-restore ${id}\``,
    );
  });
}

async function checkEachMirror(context: CheckContext): Promise<readonly Finding[]> {
  const { kafka } = context.access;
  const mirrors = await context.attempt(visibleMirrors(kafka));
  if (mirrors instanceof Error) return [unchecked('mirrors', 'mirrors', mirrors.message)];
  const checks = mirrors
    .filter(({ state }) => state !== 'promoted')
    .map(async ({ name }) => {
      // Its own connection: a silent source must not hold up the other checks.
      const client = kafka.fork();
      const status = await context.attempt(new MirrorAdmin(client).status(name));
      client.close();
      return status instanceof Error ? unchecked('mirrors', `mirror ${name}`, status.message) : checkMirror(status);
    });
  return Promise.all(checks);
}

/** No findings in a cluster without mirrors and restores. */
export async function checkImports(context: CheckContext): Promise<readonly Finding[]> {
  return (await Promise.all([checkEachMirror(context), checkRestores(context)])).flat();
}
