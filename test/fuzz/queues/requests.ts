/** Makes one request of the private queue APIs, the share APIs or the HTTP queue routes. */
import type { Random } from '../../../raft/index.ts';
import { API_TABLE, ZERO_UUID } from '../../../src/kafka-wire/index.ts';
import type { ApiSchema } from '../../../src/kafka-wire/index.ts';
import { ENDPOINTS } from '../../../src/protocols/http/api/index.ts';
import { once, pick } from '../dice.ts';
import { ACTIONS, SOURCES, Values } from './values.ts';
import type { Subject } from './values.ts';

export type Request =
  | { readonly kind: 'kafka'; readonly api: ApiSchema; readonly body: Record<string, unknown> }
  | {
      readonly kind: 'http';
      readonly method: string;
      readonly route: string;
      readonly target: string;
      readonly body: unknown;
    };

/** The part of JSON Schema that the routes use. */
interface Schema {
  readonly type?: string;
  readonly const?: unknown;
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
}

const FIRST_PRIVATE_KEY = 21_000;
const QUEUE_APIS: readonly ApiSchema[] = Object.values(API_TABLE)
  .map(({ schema }): ApiSchema => schema)
  .filter(
    ({ key, name }) =>
      (key >= FIRST_PRIVATE_KEY && /^(Queue|Message|Half)/.test(name)) || /^Share|ShareGroupOffsets$/.test(name),
  );
const { queueReceive, queueSettle, queueControl, shareFetch, shareAcknowledge } = API_TABLE;
const FREQUENT = [queueReceive, queueSettle, queueSettle, queueControl, shareFetch, shareAcknowledge].map(
  ({ schema }) => schema,
);
const ROUTES = ENDPOINTS.filter(({ path }) => path.startsWith('/queues'));

/** The names under which a run counts its responses. */
export const REQUEST_NAMES: readonly string[] = [
  ...QUEUE_APIS.map(({ name }) => name),
  ...ROUTES.map(({ method, path }) => `${method} ${path}`),
];

function jsonValue(random: Random, values: Values, subject: Subject, name: string, schema: Schema): unknown {
  const inner = (key: string, part: Schema): unknown => jsonValue(random, values, subject, key, part);
  if (name === 'configs') return Object.fromEntries([values.config()].map((each) => [each.name, each.value]));
  if (name === 'headers') return [values.header()];
  if (schema.anyOf !== undefined) return inner(name, pick(random, schema.anyOf));
  if (schema.const !== undefined) return schema.const;
  if (schema.type === 'array')
    return Array.from({ length: 1 + random.below(2) }, () => inner(name, schema.items ?? {}));
  if (schema.properties !== undefined) {
    const isGiven = (key: string): boolean =>
      key === 'group'
        ? subject.group !== '' || once(random, 10)
        : schema.required?.includes(key) === true || once(random, 4);
    return Object.fromEntries(
      Object.entries(schema.properties).flatMap(([key, part]) => (isGiven(key) ? [[key, inner(key, part)]] : [])),
    );
  }
  if (schema.type === 'integer' || schema.type === 'number') return values.number(name, 64);
  if (name === 'receipts') return ['partition', 'offset', 'token'].map((part) => values.number(part, 64)).join('-');
  if (name === 'name') return `new${random.below(3)}`;
  if (['wait', 'lock', 'delay', 'ttl', 'duration'].includes(name)) return String(values.number(`${name}Ms`, 64));
  return schema.type === 'null' ? null : values.text(name);
}

function httpRequest(random: Random, values: Values, subject: Subject, route = pick(random, ROUTES)): Request {
  const { method, path, query, body } = route;
  const make = (schema: unknown): unknown => schema && jsonValue(random, values, subject, '', schema as Schema);
  const parameters = Object.entries(make(query) ?? {}).map(([key, value]): [string, string] => [key, String(value)]);
  const topic = encodeURIComponent(Buffer.from(values.text('topic')).toString());
  const target = `/api/v1${path.replace(':topic', topic)}?${new URLSearchParams(parameters).toString()}`;
  return { kind: 'http', method, route: path, target, body: make(body) };
}

/** Changes what the other requests work on. */
function topicChange(random: Random, values: Values, { topic: name, group }: Subject): Request {
  if (once(random, 12)) {
    const body = { topics: [{ name, topicId: ZERO_UUID }], timeoutMs: 1000 };
    return { kind: 'kafka', api: API_TABLE.deleteTopics.schema, body };
  }
  if (once(random, 6)) {
    const body = {
      topics: [{ name, count: 2 + random.below(3), assignments: null }],
      timeoutMs: 1000,
      validateOnly: false,
    };
    return { kind: 'kafka', api: API_TABLE.createPartitions.schema, body };
  }
  const resource = group === '' ? { resourceType: 2, resourceName: name } : { resourceType: 32, resourceName: group };
  const configs = [{ ...values.config(), configOperation: random.below(2) }];
  const body = { resources: [{ ...resource, configs }], validateOnly: false };
  return { kind: 'kafka', api: API_TABLE.incrementalAlterConfigs.schema, body };
}

/** Every control action on every topic, with and without a group. Random requests take long to reach each of these. */
export function controlSweep(): readonly Request[] {
  const topics = [...new Set(SOURCES.map(([topic]) => topic))];
  return ACTIONS.flatMap((action) =>
    topics.flatMap((topic) =>
      ['', 'g'].map((group): Request => ({
        kind: 'kafka',
        api: queueControl.schema,
        body: { topic, group, action, maxMessages: 1 },
      })),
    ),
  );
}

/** One random request for each API and route, so that a short run leaves none out. */
export function requestSweep(random: Random, subject: Subject): readonly Request[] {
  const values = new Values(random, subject);
  return [
    ...QUEUE_APIS.map((api): Request => ({ kind: 'kafka', api, body: values.request(api) })),
    ...ROUTES.map((route) => httpRequest(random, values, subject, route)),
  ];
}

export function makeRequest(random: Random, subject: Subject): Request {
  const values = new Values(random, subject);
  if (once(random, 25)) return topicChange(random, values, subject);
  if (once(random, 3)) return httpRequest(random, values, subject);
  const api = pick(random, once(random, 2) ? FREQUENT : QUEUE_APIS);
  return { kind: 'kafka', api, body: values.request(api) };
}
