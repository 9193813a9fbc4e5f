/** Spans and their context from a send to its handler, with the real `@opentelemetry/api` and a recording provider. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { createRequire } from 'node:module';
import { expect, it, onTestFinished } from 'vitest';
import { startCluster } from '../../chaos/testing.ts';
import { openClient } from '../../src/client/index.ts';
import { findOpenTelemetry } from '../../src/client/open-telemetry.ts';
import { nodeOpenTelemetry } from '../../src/platform/runtime/index.ts';

const { context, propagation, trace, ROOT_CONTEXT, SpanStatusCode } = createRequire(import.meta.url)(
  '@opentelemetry/api',
);

function register() {
  const spans = [];
  const storage = new AsyncLocalStorage();
  const startSpan = (name, { attributes }, parent = context.active()) => {
    const span = {
      ...{ name, attributes, parent: trace.getSpan(parent)?.name, status: null, hasEnded: false },
      setAttribute: (key, value) => (attributes[key] = value),
      setStatus: (status) => (span.status = status),
      recordException: () => {},
      end: () => (span.hasEnded = true),
    };
    spans.push(span);
    return span;
  };
  trace.setGlobalTracerProvider({ getTracer: () => ({ startSpan }) });
  context.setGlobalContextManager({
    active: () => storage.getStore() ?? ROOT_CONTEXT,
    with: (active, work) => storage.run(active, work),
    disable: () => {},
  });
  propagation.setGlobalPropagator({
    inject: (active, carrier) => (carrier.traceparent = trace.getSpan(active).name),
    extract: (active, { traceparent }) =>
      traceparent === undefined ? active : trace.setSpan(active, { name: traceparent }),
  });
  onTestFinished(() => [trace, context, propagation].forEach((api) => api.disable()));
  return spans;
}

it('continues the trace of a send in its handler, once an SDK is registered', async () => {
  const cluster = await startCluster({ nodes: 1, clock: 'virtual', seed: 1 });
  const client = openClient(
    cluster.client(),
    () => {},
    undefined,
    findOpenTelemetry(nodeOpenTelemetry, (warning) => expect.fail(warning)),
  );
  const queue = await cluster.until(client.queue('q'));
  await cluster.until(queue.send('untraced'));
  const spans = register();
  const inRequest = (work) => context.with(trace.setSpan(ROOT_CONTEXT, { name: 'request' }), work);
  const sent = await cluster.until(inRequest(() => queue.send('traced')));
  await cluster.until(queue.sendBulk([{ value: 'hangs', options: { headers: { traceparent: 'given' } } }]));
  const active = [];
  const handler = (job) => (
    active.push(trace.getActiveSpan()),
    job.text() === 'hangs' ? new Promise(() => {}) : undefined
  );
  inRequest(() => queue.work(handler, { timeout: '1s' }));
  await cluster.pass(2000);
  expect(spans.map(({ name, parent, status, hasEnded }) => [name, parent, status?.code, hasEnded])).toEqual([
    ['send q', 'request', undefined, true],
    ['send q', undefined, undefined, true],
    ['process q', undefined, undefined, true],
    ['process q', 'send q', undefined, true],
    ['process q', 'given', SpanStatusCode.ERROR, true],
  ]);
  expect(active).toEqual(spans.slice(2));
  expect([spans[0], spans[3]].map(({ attributes }) => attributes['messaging.message.id'])).toEqual([sent.id, sent.id]);
});

it.each([
  ['is missing', () => createRequire(import.meta.url)('@opentelemetry/missing'), 'Cannot find module'],
  ['cannot see the provider', nodeOpenTelemetry.load, 'older copy'],
])('warns once if the API %s', (_title, load, cause) => {
  const warnings = [];
  const find = findOpenTelemetry({ tracerProvider: () => ({}), load }, (warning) => warnings.push(warning));
  expect([find(), find(), warnings]).toEqual([null, null, [expect.stringContaining(cause)]]);
});
