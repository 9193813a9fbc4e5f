/** Refuses the changes to groups and topics that a mirror would undo within seconds. The controller refuses those to configs. */
import { mirrorErrorOf } from '../../../cluster/metadata/index.ts';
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
  const { topicsByName, featureLevel } = node.image();
  const owners = topics.flatMap((topic) => topicsByName.get(topic)?.importing ?? []);
  const controller = featureLevel < FeatureLevel.V10 ? null : node.metadataLeader;
  for (const mirror of new Set(owners.flatMap(({ kind, name }) => (kind === 'mirror' ? name : [])))) {
    const result = controller === null ? null : await node.rpc.call(controller, COPIES_GROUP, { mirror, group });
    if (result?.kind !== 'ok') return 'unknown';
    if (!result.value) continue;
    const advice = "change them at the source, or leave the group out of the mirror's pattern";
    throw new ApiError(409, `mirror ${mirror} copies the offsets of group ${group}: ${advice}`, { mirror });
  }
  return 'not-copied';
}

/**
 * Deleting a copy that has failed, or whose mirror is paused, is how an operator has it copied anew.
 * Resolves to a warning for those, and to null if no mirror brings the topic back.
 */
export async function refuseMirroredDeletion({ node }: ApiCall, { name, importing }: Topic): Promise<string | null> {
  const mirror = importing?.kind === 'mirror' ? node.image().mirrors.get(importing.name) : undefined;
  if (mirror === undefined || mirror.phase === 'forcing') return null;
  const matches = async (pattern: string | null): Promise<boolean> =>
    pattern !== null && (await node.options.ports.patterns.compile(pattern))?.(name) === true;
  if (!(await matches(mirror.settings.topicPattern)) || (await matches(mirror.settings.excludePattern))) return null;
  const again = `mirror ${mirror.name} copies ${name} again`;
  if (mirror.phase === 'paused') return `${again} when it is resumed`;
  const entry = mirror.topics.get(name);
  if (entry !== undefined && mirrorErrorOf(entry) !== null) return `${again} if the source has it`;
  const advice = 'exclude it with `flotilla mirror update` first, or pause the mirror if you want a new copy';
  throw new ApiError(409, `${again} at once: ${advice}`, { mirror: mirror.name });
}
