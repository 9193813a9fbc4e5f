/** The decorators. They only store metadata, which the explorer reads when the application starts. */
import { Inject, Injectable, SetMetadata } from '@nestjs/common';
import { EVENT_TYPES } from '../../message/index.ts';
import { checkOptions, oneOf, text } from '../api/arguments.ts';
import { WORKER_EVENTS } from '../api/jobs/worker-listeners.ts';
import type { QueueEvent, WorkerEvents } from '../connect.ts';
import type { ProcessorOptions, ProcessorTarget, QueueEventsOptions } from './options.ts';
import { getClientToken, getQueueToken } from './tokens.ts';

export const PROCESSOR = 'flotilla:processor';
export const WORKER_EVENT = 'flotilla:worker-event';
export const LISTENER = 'flotilla:queue-events-listener';
export const QUEUE_EVENT = 'flotilla:queue-event';

export interface ProcessorMetadata {
  readonly queue: string;
  readonly options: ProcessorOptions;
}

export interface ListenerMetadata {
  readonly queue: string;
  readonly options: QueueEventsOptions;
}

export function InjectClient(configKey?: string): PropertyDecorator & ParameterDecorator {
  return Inject(getClientToken(configKey));
}

export function InjectQueue(name: string): PropertyDecorator & ParameterDecorator {
  return Inject(getQueueToken(name));
}

/** Runs the class's `process` method for the jobs of a registered queue. */
export function Processor(queue: string | ProcessorTarget, options: ProcessorOptions = {}): ClassDecorator {
  const target = typeof queue === 'object' ? queue : { name: queue };
  checkOptions('@Processor', target, ['name', 'scope']);
  const metadata: ProcessorMetadata = { queue: text('the queue of @Processor', target.name), options };
  return (processor) => {
    if (target.scope !== undefined) Injectable({ scope: target.scope })(processor);
    SetMetadata(PROCESSOR, metadata)(processor);
  };
}

/** Calls a method of a processor for each such event of its worker. */
export function OnWorkerEvent(event: keyof WorkerEvents<unknown>): MethodDecorator {
  return addEvent(WORKER_EVENT, oneOf('the event of @OnWorkerEvent', event, WORKER_EVENTS));
}

/** Follows the events of a registered queue, whichever process runs its jobs. */
export function QueueEventsListener(queue: string, options: QueueEventsOptions = {}): ClassDecorator {
  checkOptions('@QueueEventsListener', options, ['from', 'onError', 'stopTimeout']);
  const metadata: ListenerMetadata = { queue: text('the queue of @QueueEventsListener', queue), options };
  return SetMetadata(LISTENER, metadata);
}

/** Calls a method of a listener for each such event of its queue, and awaits it. */
export function OnQueueEvent(type: QueueEvent['type']): MethodDecorator {
  return addEvent(QUEUE_EVENT, oneOf('the event of @OnQueueEvent', type, EVENT_TYPES));
}

export interface EventMethod {
  readonly event: string;
  readonly method: string | symbol;
}

/** Includes the methods of base classes. */
export function eventMethods(key: string, type: object): readonly EventMethod[] {
  return (Reflect.getMetadata(key, type) as readonly EventMethod[] | undefined) ?? [];
}

/** The list is kept on the class, so it survives other decorators that replace the method. */
function addEvent(key: string, event: string): MethodDecorator {
  return ({ constructor }, method) => {
    const others = eventMethods(key, constructor).filter((each) => each.event !== event || each.method !== method);
    Reflect.defineMetadata(key, [...others, { event, method }], constructor);
  };
}
