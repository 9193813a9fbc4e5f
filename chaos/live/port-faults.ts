/** Request faults on the Kafka and HTTP ports. Their requests have names of their own, and some also count as `publish` or `ack`. */
import type { MetadataImage } from '../../src/cluster/metadata/index.ts';
import { API_TABLE, errorCode, errorName, SETTLE_ACTIONS } from '../../src/kafka-wire/index.ts';
import type { ErrorName } from '../../src/kafka-wire/index.ts';
import type { HttpAnswer, HttpAnswerer } from '../../src/platform/ports/index.ts';
import { failure } from '../../src/protocols/http/route.ts';
import type { RequestOf } from '../../src/protocols/kafka/access/rule.ts';
import type { ApiHandler, HandlerResult } from '../../src/protocols/kafka/server/index.ts';
import { errorResponse, firstError } from './error-response.ts';
import { CONTROLLER_CLIENT } from './node-messages.ts';
import { namesOfTopic } from './queue-faults.ts';
import { INJECTED } from './request-faults.ts';
import type { RequestFaults } from './request-faults.ts';
import type { InjectedQueueError } from './request-rules.ts';

const ERRORS: Readonly<Record<InjectedQueueError, { readonly kafka: ErrorName; readonly http: number }>> = {
  unavailable: { kafka: 'REQUEST_TIMED_OUT', http: 503 },
  full: { kafka: 'POLICY_VIOLATION', http: 429 },
  denied: { kafka: 'TOPIC_AUTHORIZATION_FAILED', http: 403 },
};

/** The HTTP API publishes with a Kafka client of this id. Those requests have already counted as HTTP's. */
const HTTP_CLIENT = 'flotilla-http';
const HTTP_OPERATION = /^POST \/api\/v1\/(?:queues|topics)\/([^/]+)\/(messages|records|settle)$/;

interface Operation {
  readonly names: readonly ('publish' | 'ack')[];
  readonly topics: () => readonly string[];
}

function operationOf({ api }: ApiHandler, request: unknown, image: () => MetadataImage): Operation | null {
  if (api === API_TABLE.produce) {
    const { topicData } = request as RequestOf<'produce'>;
    const topics = (): string[] => topicData.map(({ name, topicId }) => image().topicsById.get(topicId)?.name ?? name);
    return { names: ['publish'], topics };
  }
  if (api === API_TABLE.queueCommit) {
    const { sends, acks } = request as RequestOf<'queueCommit'>;
    const names = (['publish', 'ack'] as const).filter((name) => (name === 'ack' ? acks : sends).length > 0);
    return { names, topics: () => [...sends, ...acks].map(({ topic }) => topic) };
  }
  if (api !== API_TABLE.queueSettle) return null;
  const { topic, settlements } = request as RequestOf<'queueSettle'>;
  const acks = settlements.some(({ action }) => SETTLE_ACTIONS[action] === 'ack');
  return acks ? { names: ['ack'], topics: () => [topic] } : null;
}

function kafkaOutcome(result: HandlerResult<unknown>): string {
  if (result.kind === 'close') return 'dropped';
  const code = result.kind === 'response' ? firstError(result.body) : 0;
  return code === 0 ? 'ok' : (errorName(code) ?? `error ${code}`);
}

export function withKafkaFaults(faults: RequestFaults, handler: ApiHandler, image: () => MetadataImage): ApiHandler {
  const api = handler.api.schema.name;
  const handle: ApiHandler['handle'] = (request, context) => {
    const { clientId } = context;
    if (clientId === CONTROLLER_CLIENT) return handler.handle(request, context);
    const operation = clientId === HTTP_CLIENT ? null : operationOf(handler, request, image);
    return faults.intercept<HandlerResult<unknown>>({
      protocol: 'kafka',
      apis: operation === null ? [api] : [api, ...operation.names],
      queues: () => operation?.topics().flatMap((topic) => namesOfTopic(image(), topic)) ?? [],
      clientId,
      remote: null,
      execute: () => handler.handle(request, context),
      fail: ({ kind, code }) =>
        errorResponse(handler, request, context, image(), kind === 'error' ? code : errorCode(ERRORS[code].kafka)),
      dropped: () => ({ kind: 'close', reason: `${INJECTED}: the ${api} response was dropped` }),
      onGone: (callback) => void context.onGone(callback),
      outcomeOf: kafkaOutcome,
    });
  };
  return { ...handler, handle };
}

export function withHttpFaults(faults: RequestFaults, answer: HttpAnswerer, image: () => MetadataImage): HttpAnswerer {
  return (request) => {
    const api = `${request.method} ${request.target.split('?', 1)[0]}`;
    const [, topic, route] = HTTP_OPERATION.exec(api) ?? [];
    return faults.intercept<HttpAnswer>({
      protocol: 'http',
      apis: route === undefined ? [api] : [api, route === 'settle' ? 'ack' : 'publish'],
      queues: () => (topic === undefined ? [] : namesOfTopic(image(), topic)),
      remote: request.remote,
      execute: () => answer(request),
      fail: ({ kind, code }) => failure(kind === 'error' ? code : ERRORS[code].http, INJECTED),
      outcomeOf: ({ status }) => (status < 400 ? 'ok' : `status ${status}`),
    });
  };
}
