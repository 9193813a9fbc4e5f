/**
 * Traces sends and jobs through the application's own `@opentelemetry/api`, which is loaded only once an SDK has registered itself.
 * Span names and attributes follow OpenTelemetry's semantic conventions for messaging.
 */
import type * as Api from '@opentelemetry/api';
import { textHeader } from '../message/index.ts';
import { VERSION } from '../version.ts';
import type { FindTracer, Tracer } from './api/jobs/tracing.ts';

export interface OpenTelemetrySource {
  /** Undefined until an SDK has registered one. */
  tracerProvider(): unknown;
  /** Returns the API's module, or throws. */
  load(): unknown;
}

export function findOpenTelemetry(source: OpenTelemetrySource, onWarning: (message: string) => void): FindTracer {
  let tracer: Tracer | null | undefined;
  return () => {
    const provider = source.tracerProvider();
    if (provider === undefined) return null;
    if (tracer !== undefined) return tracer;
    try {
      const api = source.load() as typeof Api;
      // A copy that is newer than the SDK's silently records nothing.
      if (api.trace.getTracerProvider() !== provider) throw new Error('the SDK uses an older copy of it');
      return (tracer = tracerOf(api));
    } catch (error) {
      onWarning(
        `jobs are not traced; install one version of @opentelemetry/api, or set telemetry: false (${String(error)})`,
      );
      return (tracer = null);
    }
  };
}

function attributesOf(operation: 'send' | 'process', topic: string): Api.Attributes {
  return {
    'messaging.system': 'flotilla',
    'messaging.operation.name': operation,
    'messaging.operation.type': operation,
    'messaging.destination.name': topic,
  };
}

function tracerOf({ context, propagation, trace, ROOT_CONTEXT, SpanKind, SpanStatusCode }: typeof Api): Tracer {
  const spans = (): Api.Tracer => trace.getTracer('flotilla', VERSION);
  const untilEnd = async <Result>(span: Api.Span, work: () => Result): Promise<Awaited<Result>> => {
    try {
      return await work();
    } catch (error) {
      const known = error instanceof Error ? error : null;
      span.recordException(known ?? (typeof error === 'string' ? error : typeof error));
      span.setAttribute('error.type', known?.name ?? '_OTHER');
      span.setStatus({ code: SpanStatusCode.ERROR, ...(known !== null && { message: known.message }) });
      throw error;
    } finally {
      span.end();
    }
  };
  return {
    send(record, send) {
      const { topic, headers: own = [] } = record;
      const options = { kind: SpanKind.PRODUCER, attributes: attributesOf('send', topic) };
      const span = spans().startSpan(`send ${topic}`, options);
      const carrier: Record<string, string> = {};
      propagation.inject(trace.setSpan(context.active(), span), carrier);
      // A caller who passes a context keeps all of it, since its headers belong together.
      const hasContext = own.some(({ key }) => Object.hasOwn(carrier, key));
      const added = hasContext ? [] : Object.entries(carrier).map(([key, value]) => textHeader(key, value));
      return untilEnd(span, async () => {
        const sent = await send({ ...record, headers: [...own, ...added] });
        if (sent.id !== null) span.setAttribute('messaging.message.id', sent.id);
        return sent;
      });
    },
    process({ topic, group }, message, handle) {
      const attributes = {
        ...attributesOf('process', topic),
        'messaging.message.id': message.id,
        'messaging.flotilla.message.attempts': message.attempts,
        ...(group !== undefined && { 'messaging.consumer.group.name': group }),
      };
      // Not the active context, which belongs to whatever started the worker.
      const parent = propagation.extract(ROOT_CONTEXT, message.headers);
      const span = spans().startSpan(`process ${topic}`, { kind: SpanKind.CONSUMER, attributes }, parent);
      return untilEnd(span, () => context.with(trace.setSpan(parent, span), handle));
    },
  };
}
