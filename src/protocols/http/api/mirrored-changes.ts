/**
 * Refuses the changes to groups and topics that a mirror would undo within seconds. The controller refuses those to
 * topics on all ports.
 */
import { copyDeletion, mirrorOfCopy, mirrorSelects } from '../../../cluster/metadata/index.ts';
import type { Topic } from '../../../cluster/metadata/index.ts';
import { COPIES_GROUP } from '../../../mirror/index.ts';
import { FeatureLevel } from '../../../platform/feature-level/index.ts';
import { ApiError } from './api-error.ts';
import type { ApiCall } from './endpoint.ts';

/** Only the controller knows which groups the source has. If it cannot tell, nothing is refused, and the result is `unknown`. */
export async function refuseMirroredGroup(
  { node }: ApiCall,
  group: string,
  topics: readonly string[],
): Promise<'not-copied' | 'unknown'> {
  const { topicsByName, featureLevel, mirrors } = node.image();
  const owners = topics.flatMap((topic) => topicsByName.get(topic)?.importing ?? []);
  const controller = featureLevel < FeatureLevel.V10 ? null : node.metadataLeader;
  for (const mirror of new Set(owners.flatMap(({ kind, name }) => (kind === 'mirror' ? name : [])))) {
    // The controller goes by its last pass, which may be older than the pattern: a paused mirror makes none.
    const pattern = mirrors.get(mirror)?.settings.groupPattern;
    if (pattern !== undefined && (await node.options.ports.patterns.compile(pattern))?.(group) === false) continue;
    const result = controller === null ? null : await node.rpc.call(controller, COPIES_GROUP, { mirror, group });
    if (result?.kind !== 'ok' || result.value === null) return 'unknown';
    if (!result.value) continue;
    const advice = "change them at the source, or leave the group out of the mirror's pattern";
    throw new ApiError(409, `mirror ${mirror} copies the offsets of group ${group}: ${advice}`, { mirror });
  }
  return 'not-copied';
}

/** Says beforehand what the controller decides. Resolves to a warning if a mirror may bring the topic back later. */
export async function refuseMirroredDeletion({ node }: ApiCall, topic: Topic): Promise<string | null> {
  const mirror = mirrorOfCopy(node.image(), topic);
  if (mirror === undefined || !(await mirrorSelects(node.options.ports.patterns, mirror, topic.name))) return null;
  const deletion = copyDeletion(mirror, topic.name);
  if (deletion?.kind === 'refused') throw new ApiError(409, deletion.text, { mirror: mirror.name });
  return deletion?.text ?? null;
}
