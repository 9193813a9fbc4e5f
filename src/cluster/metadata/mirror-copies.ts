/** Finds the local topic that a mirror writes to, and says whether it may be deleted. A mirror's entry can outlive that topic. */
import type { TopicPatterns } from '../../platform/ports/index.ts';
import type { MetadataImage, Topic } from './image.ts';
import { mirrorErrorOf } from './mirrors.ts';
import type { Mirror } from './mirrors.ts';

/** Null if there is none: it could not be created, was deleted, or has been promoted. */
export function mirrorCopyOf(image: MetadataImage, mirror: Mirror, topic: string): Topic | null {
  const copy = image.topicsById.get(mirror.topics.get(topic)?.topicId ?? '');
  return copy?.importing?.kind === 'mirror' && copy.importing.name === mirror.name ? copy : null;
}

export function mirrorOfCopy({ mirrors }: MetadataImage, { importing }: Topic): Mirror | undefined {
  return importing?.kind === 'mirror' ? mirrors.get(importing.name) : undefined;
}

/** Whether the mirror's patterns select this name. */
export async function mirrorSelects(patterns: TopicPatterns, { settings }: Mirror, topic: string): Promise<boolean> {
  const matches = async (pattern: string | null): Promise<boolean> =>
    pattern !== null && (await patterns.compile(pattern))?.(topic) === true;
  return (await matches(settings.topicPattern)) && !(await matches(settings.excludePattern));
}

/**
 * What follows the deletion of a copy that the mirror selects. Null if nothing brings it back.
 * Deleting one that has failed, or whose mirror is paused, is how an operator has it copied anew.
 */
export function copyDeletion(
  mirror: Mirror,
  topic: string,
): { readonly kind: 'allowed' | 'refused'; readonly text: string } | null {
  if (mirror.phase === 'forcing') return null;
  const again = `mirror ${mirror.name} copies ${topic} again`;
  if (mirror.phase === 'paused') return { kind: 'allowed', text: `${again} when it is resumed, if the source has it` };
  const entry = mirror.topics.get(topic);
  if (entry !== undefined && mirrorErrorOf(entry) !== null)
    return { kind: 'allowed', text: `${again} if the source has it` };
  const advice = 'exclude it with `flotilla mirror update` first, or pause the mirror if you want a new copy';
  return { kind: 'refused', text: `${again} at once: ${advice}` };
}
