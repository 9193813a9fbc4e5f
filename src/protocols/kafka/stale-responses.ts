/** Rewrites the responses of a node whose metadata may be stale, so that none says "does not exist". */
import type { Serving } from '../../cluster/serving/index.ts';
import { errorCode } from '../../kafka-wire/index.ts';
import type { ErrorName } from '../../kafka-wire/index.ts';
import type { ApiHandler, HandlerResult, RequestContext } from './server/index.ts';

type Fields = Readonly<Record<string, unknown>>;

const ABSENT: ReadonlySet<unknown> = new Set(
  (['UNKNOWN_TOPIC_OR_PARTITION', 'UNKNOWN_TOPIC_ID', 'RESOURCE_NOT_FOUND', 'TRANSACTIONAL_ID_NOT_FOUND'] as const).map(
    errorCode,
  ),
);
const CODE_FIELDS = ['errorCode', 'partitionErrorCode', 'acknowledgeErrorCode'];

/** Clients retry only the errors that they expect of an API. The other APIs get LEADER_NOT_AVAILABLE. */
const RETRIABLE: Readonly<Record<string, ErrorName>> = {
  Produce: 'NOT_LEADER_OR_FOLLOWER',
  Fetch: 'NOT_LEADER_OR_FOLLOWER',
  ListOffsets: 'NOT_LEADER_OR_FOLLOWER',
  OffsetForLeaderEpoch: 'NOT_LEADER_OR_FOLLOWER',
  DeleteRecords: 'NOT_LEADER_OR_FOLLOWER',
  DescribeProducers: 'NOT_LEADER_OR_FOLLOWER',
  WriteTxnMarkers: 'NOT_LEADER_OR_FOLLOWER',
  ShareFetch: 'NOT_LEADER_OR_FOLLOWER',
  ShareAcknowledge: 'NOT_LEADER_OR_FOLLOWER',
  OffsetCommit: 'COORDINATOR_LOAD_IN_PROGRESS',
  OffsetFetch: 'UNSTABLE_OFFSET_COMMIT',
  TxnOffsetCommit: 'COORDINATOR_LOAD_IN_PROGRESS',
  AddPartitionsToTxn: 'COORDINATOR_LOAD_IN_PROGRESS',
  DescribeTransactions: 'COORDINATOR_LOAD_IN_PROGRESS',
  ListTransactions: 'COORDINATOR_LOAD_IN_PROGRESS',
  ListGroups: 'COORDINATOR_LOAD_IN_PROGRESS',
};

/** The controller looks up their names. */
const FORWARDED: ReadonlySet<string> = new Set([
  'CreatePartitions',
  'AlterConfigs',
  'IncrementalAlterConfigs',
  'ElectLeaders',
  'AlterPartitionReassignments',
  'AlterUserScramCredentials',
]);

/** What they omit seems not to exist. Each has an error code for the whole response. */
const LISTINGS: ReadonlySet<string> = new Set([
  'ListGroups',
  'ListTransactions',
  'ListConfigResources',
  'ListPartitionReassignments',
  'DescribeAcls',
  'DescribeClientQuotas',
  'DescribeUserScramCredentials',
  'QueueDescribe',
  'MirrorDescribe',
  'ImportList',
]);

/** These listings have no error code that clients read. */
function listsAllTopics(api: string, request: unknown, { version }: RequestContext): boolean {
  const { topics } = request as { readonly topics?: readonly unknown[] | null };
  if (api === 'Metadata') return topics === null || (version === 0 && topics?.length === 0);
  return api === 'DescribeTopicPartitions' && topics?.length === 0;
}

/** Looks at every level of a response. Returns the same object if it reports nothing as missing. */
function withoutAbsences(value: unknown, code: number, errorMessage: string): unknown {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return value;
  let result = value as Fields;
  for (const [key, field] of Object.entries(result)) {
    if (CODE_FIELDS.includes(key) && ABSENT.has(field)) result = { ...result, [key]: code, errorMessage };
    if (!Array.isArray(field) || key === 'records') continue;
    const rows = field.map((row) => withoutAbsences(row, code, errorMessage));
    if (rows.some((row, at) => row !== field[at])) result = { ...result, [key]: rows };
  }
  return result;
}

export function guardStaleResponses(handler: ApiHandler, serving: Serving): ApiHandler {
  const { name } = handler.api.schema;
  if (FORWARDED.has(name)) return handler;
  const code = errorCode(RETRIABLE[name] ?? 'LEADER_NOT_AVAILABLE');
  const handle: ApiHandler['handle'] = (request, context) => {
    const refusal = serving.absenceRefusal;
    if (refusal === null) return handler.handle(request, context);
    const mayList = serving.listingRefusal === null;
    if (!mayList && listsAllTopics(name, request, context)) return { kind: 'close', reason: refusal.message };
    const rewrite = (result: HandlerResult<unknown>): HandlerResult<unknown> => {
      if (result.kind !== 'response') return result;
      let body = withoutAbsences(result.body, code, refusal.message) as Fields;
      if (!mayList && LISTINGS.has(name)) body = { ...body, errorCode: code, errorMessage: refusal.message };
      if (body !== result.body) context.work?.refuse();
      return { ...result, body };
    };
    const handling = handler.handle(request, context);
    return handling instanceof Promise ? handling.then(rewrite) : rewrite(handling);
  };
  return { ...handler, handle };
}
