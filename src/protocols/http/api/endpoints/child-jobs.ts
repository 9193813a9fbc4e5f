/** Endpoints for a worker whose job sends children, waits for them and reads their outcomes. */
import { Type } from 'typebox';
import {
  decodeReport,
  encodeReport,
  FAILURE_POLICIES,
  invalidHeaders,
  optionHeaders,
  REPORT_LIMITS,
  WAIT_LIMITS,
} from '../../../../message/index.ts';
import { recordFromJson, reportJson } from '../../../../operations/index.ts';
import { onTopic } from '../../route.ts';
import { ApiError } from '../api-error.ts';
import { endpoint } from '../endpoint.ts';
import { accountOf, forOperation, operate, QUEUE_STATUS, queuesOf } from '../queue-calls.ts';
import { parseReceipt, refuseOtherQueue } from '../receipts.ts';
import { AttemptErrors, Count, Duration, input, Name, NewRecords, nullable, oneOf } from '../schemas/index.ts';
import { DELIVERY_OPTIONS, milliseconds } from './messages.ts';
import { parseEach } from './records.ts';

const { value, key, headers } = NewRecords.properties.records.items.properties;

const wait = endpoint({
  method: 'POST',
  path: '/queues/:topic/wait',
  summary: 'Send the children of a received job and suspend it, or do neither',
  requires: onTopic('read'),
  needs: "read on the topic; write and read on each child's queue",
  body: input({
    receipt: Type.String(),
    stage: Type.String({ description: 'The job is received with it once its children have finished.' }),
    children: Type.Array(input({ queue: Name, value, key, headers, ...DELIVERY_OPTIONS }), {
      maxItems: WAIT_LIMITS.children,
    }),
    state: Type.Optional(Type.Unknown({ description: 'Any JSON value.' })),
    onFailure: Type.Optional(oneOf(FAILURE_POLICIES, { description: 'Default: fail.' })),
    timeout: Type.Optional({ ...Duration, description: 'Default: 24h.' }),
  }),
  returns: Type.Object({
    children: Type.Array(Type.String(), { description: 'Their ids, in the order of the request.' }),
  }),
  async handle(call) {
    const { stage, state, onFailure = 'fail', timeout = '24h' } = call.body;
    const parsed = parseReceipt(call.body.receipt, 'receipt');
    const receipt = { ...parsed.receipt, source: { topic: call.param('topic') } };
    if (Buffer.byteLength(JSON.stringify(state ?? null)) > REPORT_LIMITS.state)
      throw new ApiError(413, `state must have at most ${REPORT_LIMITS.state} bytes`);
    if (!stage.isWellFormed()) throw new ApiError(400, 'stage must be well-formed text');
    const sends = parseEach(
      'children',
      call.body.children,
      ({ queue, value: text, key: name, headers: given, ...options }) => {
        const record = recordFromJson({ value: text, key: name, headers: given });
        const all = [...optionHeaders(options), ...(record.headers ?? [])];
        return { topic: queue, key: record.key ?? null, value: record.value, headers: all };
      },
    );
    for (const [at, send] of sends.entries()) {
      const fault = invalidHeaders(send.headers, call.node.options.ports.clock.wallNow());
      if (fault !== null) throw new ApiError(400, `children[${at}]: ${fault}`);
    }
    const bytes = sends.reduce((sum, send) => sum + (send.key?.length ?? 0) + (send.value?.length ?? 0), 0);
    const request = {
      stage,
      state: encodeReport('state', state),
      onFailure,
      timeoutMs: milliseconds('timeout', timeout),
    };
    const queues = await queuesOf(call, ['producer_byte_rate', bytes]);
    const refusal = refuseOtherQueue(call, parsed);
    if (refusal !== null) throw new ApiError(QUEUE_STATUS[refusal.code], refusal.message);
    const committing = queues.commit({ sends, wait: request, settlements: [{ receipt, settlement: { kind: 'ack' } }] });
    call.request.connection?.work.track(committing);
    const committed = await committing;
    // 409 tells a worker that the job is no longer its own.
    if (committed.kind === 'error')
      throw new ApiError(committed.code === 'unsupported' ? 400 : QUEUE_STATUS[committed.code], committed.message);
    return {
      children: committed.value.map(({ partition, offset }, at) => `${sends[at]?.topic}:${partition}:${offset}`),
    };
  },
});

const children = endpoint({
  method: 'GET',
  path: '/queues/:topic/children',
  summary: "Page through the outcomes of a resumed job's children",
  requires: forOperation('children'),
  needs: "read on the topic, and on each child's queue",
  query: input({
    waitId: Type.String({ description: 'As `receive` gave it.' }),
    from: Type.Integer({ minimum: 0, default: 0, description: 'The `next` of the previous page.' }),
  }),
  returns: Type.Object({
    children: Type.Array(
      Type.Object({
        index: Count,
        id: Type.String(),
        state: Type.String({ description: 'completed or failed.' }),
        cause: Type.String(),
        attempts: Count,
        errors: AttemptErrors,
        result: Type.Unknown({ description: 'Any JSON value. Bytes are {"base64": ...}. Null if there is none.' }),
        resultDropped: nullable(Type.String(), 'Why the result was not stored.'),
      }),
    ),
    total: Count,
    next: nullable(Count, 'Null at the end.'),
  }),
  async handle(call) {
    const [{ partition, offset, token }, { from }] = [parseReceipt(call.query.waitId, 'waitId').receipt, call.query];
    const page = await operate(call, 'children', { partition, offset, token, from, withResults: true });
    accountOf(call).charge(
      'consumer_byte_rate',
      page.children.reduce((sum, { result }) => sum + (result?.length ?? 0), 0),
    );
    const outcomes = page.children.map(({ result: encoded, ...child }) => {
      const result = decodeReport(encoded === null ? null : Buffer.from(encoded, 'base64'));
      const resultDropped = result.kind === 'dropped' ? result.reason : null;
      return { ...child, result: reportJson('value' in result ? result.value : undefined), resultDropped };
    });
    const next = from + outcomes.length;
    return { children: outcomes, total: page.total, next: next < page.total ? next : null };
  },
});

export const CHILD_JOB_ENDPOINTS = [wait, children];
