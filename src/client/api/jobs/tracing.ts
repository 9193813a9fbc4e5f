/** What queues and workers need from a tracing library. `../../open-telemetry.ts` implements it. */
import type { QueueSource } from '../../queue/queue-requests.ts';
import type { QueueMessage } from './queue-types.ts';
import type { Sent } from '../topics/topic-types.ts';
import type { OutgoingRecord } from '../../producer.ts';

export interface Tracer {
  /** Calls `send` in a producer span, with the span's context added to the record's headers. */
  send<Result extends Sent>(record: OutgoingRecord, send: (record: OutgoingRecord) => Promise<Result>): Promise<Result>;
  /** Calls `handle` in a consumer span, which continues the trace in the message's headers. */
  process(source: QueueSource, message: QueueMessage, handle: () => unknown): Promise<unknown>;
}

/** Called for each message, because an application may set up tracing after it has connected. */
export type FindTracer = () => Tracer | null;

export const NO_TRACER: FindTracer = () => null;
