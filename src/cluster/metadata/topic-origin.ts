/**
 * A cluster never uses a topic id twice, so a topic that a restore brings back gets a new one. It starts like the old id, which lets
 * forwarding find the topic that an intent or a backlog in a restored log means (docs/internals/backup.md).
 */
const SHARED_CHARACTERS = 12;

export function successorId(topicId: string, randomId: string): string {
  return topicId.slice(0, SHARED_CHARACTERS) + randomId.slice(SHARED_CHARACTERS);
}

/** Whether they are the same topic, or one was restored from the other. */
export function haveSameOrigin(topicId: string, other: string): boolean {
  return other.startsWith(topicId.slice(0, SHARED_CHARACTERS));
}
