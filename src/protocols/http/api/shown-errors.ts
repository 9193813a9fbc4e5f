/** Adds to a parent's error the id of the child that failed, for a caller who may describe that child's queue. */
import { messageId } from '../../../client/index.ts';
import { haveSameOrigin } from '../../../cluster/metadata/index.ts';
import { failedChildOf } from '../../../message/index.ts';
import type { AttemptError } from '../../../message/index.ts';
import type { ApiCall } from './endpoint.ts';

function childOf({ node, allows }: ApiCall, error: AttemptError): string | null {
  const place = failedChildOf(error);
  if (place === null) return null;
  const { topicsById } = node.image();
  // A restore changes the id.
  const topic =
    topicsById.get(place.topicId) ?? [...topicsById.values()].find(({ id }) => haveSameOrigin(place.topicId, id));
  return topic !== undefined && allows('describe', 'topic', topic.name)
    ? messageId({ ...place, topic: topic.name })
    : null;
}

export function shownErrors(call: ApiCall, errors: readonly AttemptError[]): (AttemptError & { child?: string })[] {
  return errors.map((error) => {
    const child = childOf(call, error);
    return child === null ? error : { ...error, child };
  });
}
