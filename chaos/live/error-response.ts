/**
 * The response that fails a Kafka request with a chosen error, without executing it.
 *
 * The access rules already know where each API carries its errors. So this runs the API's rule with every permission denied, and
 * replaces the error codes. Produce, Fetch and Metadata check permissions in their handlers and are built here.
 */
import type { MetadataImage } from '../../src/cluster/metadata/index.ts';
import { API_TABLE, ZERO_UUID } from '../../src/kafka-wire/index.ts';
import type { ApiName, ApiSchema } from '../../src/kafka-wire/index.ts';
import type { Guard, RequestOf, ResponseOf } from '../../src/protocols/kafka/access/rule.ts';
import { RULES } from '../../src/protocols/kafka/access/rules.ts';
import { respond } from '../../src/protocols/kafka/server/index.ts';
import type { ApiHandler, HandlerResult, RequestContext } from '../../src/protocols/kafka/server/index.ts';
import { RequestAccess } from '../../src/security/index.ts';

const DENY_ALL: ConstructorParameters<typeof RequestAccess>[0] = {
  enabled: false,
  stamp: null,
  explain: () => ({ allowed: false, by: 'not-ready' }),
  enforce: () => false,
  allowsAny: () => false,
  allowsAll: () => false,
  reachesVhost: () => false,
};
const MESSAGE = 'injected fault';

export async function errorResponse(
  handler: ApiHandler,
  request: unknown,
  context: RequestContext,
  image: MetadataImage,
  code: number,
): Promise<HandlerResult<unknown>> {
  if (handler.api === API_TABLE.produce) return failProduce(request as RequestOf<'produce'>, code);
  if (handler.api === API_TABLE.fetch) return respond(failFetch(request as RequestOf<'fetch'>, code));
  if (handler.api === API_TABLE.metadata) return failMetadata(handler, request as object, context, code);
  // Before version 3 only a directory can carry the error.
  if (handler.api === API_TABLE.describeLogDirs)
    return respond({ errorCode: code, results: [{ errorCode: code, logDir: '', topics: [] }] });
  const name = (Object.keys(API_TABLE) as ApiName[]).find((each) => API_TABLE[each] === handler.api);
  const rule = name === undefined ? 'public' : (RULES[name] as Guard<unknown, unknown> | string);
  const blank = blankOf(handler.api.schema.response);
  const access = new RequestAccess(DENY_ALL, context.caller, handler.api.schema.name);
  const call = { access, version: context.version, image, next: () => Promise.resolve(blank) };
  const denied = typeof rule === 'string' ? blank : await rule(request, call);
  return respond(firstError(denied) === 0 ? { ...(denied as object), errorCode: code } : withError(denied, code));
}

/** The first error code at any depth of a response; 0: none. */
export function firstError(value: unknown): number {
  if (!isStruct(value)) return 0;
  for (const [name, member] of Object.entries(value)) {
    const code = isErrorField(name, member) ? member : firstError(member);
    if (code !== 0) return code;
  }
  return 0;
}

function isStruct(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !ArrayBuffer.isView(value);
}

function isErrorField(name: string, value: unknown): value is number {
  return typeof value === 'number' && /errorCode$/i.test(name);
}

function withError(value: unknown, code: number): unknown {
  if (Array.isArray(value)) return value.map((item) => withError(item, code));
  if (!isStruct(value)) return value;
  const replaced = (name: string, member: unknown): unknown => {
    if (isErrorField(name, member)) return member === 0 ? 0 : code;
    return name === 'errorMessage' && typeof member === 'string' ? MESSAGE : withError(member, code);
  };
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, replaced(name, member)]));
}

/** Empty values for the fields that have no default. */
function blankOf(fields: ApiSchema['response']): object {
  const entries = Object.entries(fields).flatMap(([name, field]): [string, unknown][] => {
    const line = typeof field === 'string' ? field : field[0];
    if (line.includes('[]')) return [[name, []]];
    if (line.includes(' ')) return [];
    if (line.endsWith('?')) return [[name, null]];
    if (typeof field !== 'string') return [[name, blankOf(field[1])]];
    const empty: Readonly<Record<string, unknown>> = {
      string: '',
      bytes: new Uint8Array(0),
      bool: false,
      uuid: ZERO_UUID,
    };
    return [[name, empty[line] ?? 0]];
  });
  return Object.fromEntries(entries);
}

function failProduce({ acks, topicData }: RequestOf<'produce'>, errorCode: number): HandlerResult<unknown> {
  if (acks === 0) return { kind: 'close', reason: `${MESSAGE}: a Produce request with acks=0 failed` };
  const responses = topicData.map(({ name, topicId, partitionData }) => ({
    name,
    topicId,
    partitionResponses: partitionData.map(({ index }) => ({ index, errorCode, baseOffset: -1, errorMessage: MESSAGE })),
  }));
  return respond({ responses } satisfies ResponseOf<'produce'>);
}

/** An incremental fetch may name no partition. Then the error is that of the whole request. */
function failFetch({ topics, sessionId }: RequestOf<'fetch'>, errorCode: number): ResponseOf<'fetch'> {
  const failed = { errorCode, highWatermark: -1, abortedTransactions: [], records: new Uint8Array(0) };
  const responses = topics.map(({ topic, topicId, partitions }) => ({
    topic,
    topicId,
    partitions: partitions.map(({ partition }) => ({ partitionIndex: partition, ...failed })),
  }));
  return { errorCode: topics.length === 0 ? errorCode : 0, sessionId, responses };
}

/** The brokers stay in the response, as in Kafka, and each topic has the error. */
async function failMetadata(
  handler: ApiHandler,
  request: object,
  context: RequestContext,
  errorCode: number,
): Promise<HandlerResult<unknown>> {
  const result = await handler.handle({ ...request, allowAutoTopicCreation: false }, context);
  if (result.kind !== 'response') return result;
  const body = result.body as ResponseOf<'metadata'>;
  return respond({ ...body, topics: body.topics.map((topic) => ({ ...topic, errorCode, partitions: [] })) });
}
