/** The decorators. They only store metadata, which the explorer reads when the application starts. */
import { Inject, Injectable, SetMetadata } from '@nestjs/common';
import { checkOptions, oneOf, text } from '../api/arguments.ts';
import { WORKER_EVENTS } from '../api/jobs/worker-listeners.ts';
import type { WorkerEvents } from '../connect.ts';
import type { ProcessorOptions, ProcessorTarget } from './options.ts';
import { getClientToken, getQueueToken } from './tokens.ts';

export const PROCESSOR = 'flotilla:processor';
export const WORKER_EVENT = 'flotilla:worker-event';

export interface ProcessorMetadata {
  readonly queue: string;
  readonly options: ProcessorOptions;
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
