/** Marks the responses of a node whose metadata may be stale, and keeps them from saying "does not exist". */
import type { Serving } from '../../cluster/serving/index.ts';
import type { HttpAnswer } from '../../platform/ports/index.ts';

export interface GuardedCall {
  /** What the response omits seems not to exist. */
  readonly listsMetadata: boolean;
  respond(): HttpAnswer | Promise<HttpAnswer>;
  /** The API's response with status 503. */
  unavailable(message: string): HttpAnswer;
}

export async function guardStaleResponse(serving: Serving, call: GuardedCall): Promise<HttpAnswer> {
  const [before, state] = [serving.absenceRefusal, serving.state];
  const refusal = call.listsMetadata ? serving.listingRefusal : null;
  const served = refusal === null ? await call.respond() : call.unavailable(refusal.message);
  // The request may have waited for its body or its quota before it read the metadata.
  const stale = before ?? serving.absenceRefusal;
  if (stale === null) return served;
  const answer = served.status === 404 ? call.unavailable(stale.message) : served;
  return { ...answer, headers: { ...answer.headers, 'flotilla-stale': before === null ? serving.state : state } };
}
