/**
 * A node that has just begun knows of topics what it knew when it ended, or nothing at all, and would tell clients that theirs does not
 * exist: they give up what they had to send there. So requests wait until the node has seen its own registration, behind which lies
 * everything that there was.
 *
 * Without a controller that does not come. {@link WAIT_MS} after the start, they get the retriable errors of `stale-responses.ts`.
 */
import type { Millis } from '../../../raft/index.ts';
import type { ApiHandler } from './server/index.ts';
import { API_TABLE } from '../../kafka-wire/index.ts';
import type { MetadataRequest } from '../../kafka-wire/index.ts';

/** Since the node began, in milliseconds. */
const WAIT_MS = 10_000;

export interface Currency {
  readonly now: () => Millis;
  /** The metadata that is applied here holds the registration of this life. */
  readonly isCurrent: () => boolean;
  /** Resolves when it does, or after so many milliseconds. */
  readonly untilCurrent: (timeoutMs: number) => Promise<unknown>;
}

/** They say nothing of topics, and tools find the cluster by them when there is no controller. */
const ALWAYS: ReadonlySet<number> = new Set([
  API_TABLE.saslHandshake.schema.key,
  API_TABLE.saslAuthenticate.schema.key,
  API_TABLE.describeCluster.schema.key,
  API_TABLE.describeConfigs.schema.key,
  API_TABLE.describeQuorum.schema.key,
]);

function asksForTopics({ api }: ApiHandler, request: unknown): boolean {
  if (ALWAYS.has(api.schema.key)) return false;
  return api.schema.key !== API_TABLE.metadata.schema.key || (request as MetadataRequest).topics?.length !== 0;
}

/** Wraps the handlers of one life of the node, which begins now. */
export function currentHandlers(handlers: readonly ApiHandler[], currency: Currency): readonly ApiHandler[] {
  const until = currency.now() + WAIT_MS;
  let isCurrent = false;
  return handlers.map((handler) => ({
    ...handler,
    handle: (request, context) => {
      isCurrent ||= currency.isCurrent();
      const left = isCurrent ? 0 : until - currency.now();
      if (left <= 0 || !asksForTopics(handler, request)) return handler.handle(request, context);
      return currency.untilCurrent(left).then(() => handler.handle(request, context));
    },
  }));
}
