/** Starts the application's workers and event listeners, and stops them all before any provider is destroyed. */
import { Logger } from '@nestjs/common';
import type { InjectionToken, Type } from '@nestjs/common';
import { ContextIdFactory } from '@nestjs/core';
import type { DiscoveryService, ModuleRef } from '@nestjs/core';
import { invalid, milliseconds } from '../api/arguments.ts';
import type {
  Duration,
  Message,
  Queue,
  QueueEvent,
  QueueMessage,
  Runner,
  StopOptions,
  WorkerEvents,
} from '../connect.ts';
import { eventMethods, LISTENER, PROCESSOR, QUEUE_EVENT, WORKER_EVENT } from './decorators.ts';
import type { ListenerMetadata, ProcessorMetadata } from './decorators.ts';
import { RUNNER } from './hosts.ts';
import type { WorkerHost } from './hosts.ts';
import { isDeletion, ManagedRunner, ManagedWorker } from './managed-runners.ts';
import type { Recovery } from './managed-runners.ts';
import { getQueueToken } from './tokens.ts';

type ProviderWrapper = ReturnType<DiscoveryService['getProviders']>[number];

/** Provided beside each registered queue. */
export interface Registration extends Recovery {
  /** What `forRoot` says. */
  readonly autorun: boolean;
}

export function registrationToken(queue: string): string {
  return `${getQueueToken(queue)} registration`;
}

interface Found {
  readonly type: Type;
  readonly token: InjectionToken;
  /** Null if the provider is request-scoped or transient. */
  readonly instance: object | null;
}

function describeProvider(wrapper: ProviderWrapper): Found[] {
  const { token, metatype, inject, isAlias, isTransient } = wrapper;
  const instance = wrapper.instance as object | null | undefined;
  // With `useFactory` the metatype is the factory, and with `useValue` there is none.
  const type: unknown = metatype && !inject ? metatype : instance?.constructor;
  if (isAlias || typeof type !== 'function') return [];
  const isShared = wrapper.isDependencyTreeStatic() && !isTransient;
  return [{ type: type as Type, token, instance: isShared ? (instance ?? null) : null }];
}

function call(instance: object, method: string | symbol, args: readonly unknown[]): unknown {
  return Reflect.apply(Reflect.get(instance, method) as () => unknown, instance, args);
}

function stopOptions(stopTimeout: Duration | undefined): StopOptions {
  return stopTimeout === undefined ? {} : { timeout: milliseconds('stopTimeout', stopTimeout) };
}

/** An `onError` that fails must not end the application either. */
function recoveryOf({ declare, onError }: Registration, own: Recovery['onError'] = onError): Recovery {
  const report = (error: unknown): void =>
    void new Promise((resolve) => resolve(own(error))).catch((failure: unknown) => {
      logError(error);
      logError(failure);
    });
  return { declare, onError: report };
}

export function logError(error: unknown, message?: Message): void {
  const subject = message === undefined ? 'retrying after' : `job ${message.id} failed:`;
  new Logger('Flotilla').error(`${subject} ${String(error)}`, error instanceof Error ? error.stack : undefined);
}

export class Explorer {
  readonly #discovery: DiscoveryService;
  readonly #modules: ModuleRef;
  readonly #workers = new Map<ManagedWorker, StopOptions>();
  readonly #listeners = new Map<ManagedRunner, StopOptions>();
  readonly #listenerStarts: (() => Promise<void>)[] = [];
  #stopped: Promise<void> | null = null;

  constructor(discovery: DiscoveryService, modules: ModuleRef) {
    this.#discovery = discovery;
    this.#modules = modules;
  }

  /** Gives each class its runner, because some bootstrap hooks come before this provider's. Nothing runs yet. */
  onModuleInit(): void {
    for (const found of this.#discovery.getProviders().flatMap(describeProvider)) {
      const listener = Reflect.getMetadata(LISTENER, found.type) as ListenerMetadata | undefined;
      if (listener !== undefined) this.#prepareListener(found, listener);
      else if (eventMethods(QUEUE_EVENT, found.type).length > 0)
        throw new TypeError(`${found.type.name} uses @OnQueueEvent, so it needs @QueueEventsListener`);
      const processor = Reflect.getMetadata(PROCESSOR, found.type) as ProcessorMetadata | undefined;
      if (processor !== undefined) this.#prepareWorker(found, processor);
      else if (eventMethods(WORKER_EVENT, found.type).length > 0)
        throw new TypeError(`${found.type.name} uses @OnWorkerEvent, so it needs @Processor`);
    }
  }

  /** Every `onModuleInit` has finished by now, so no job meets a provider that is not ready. */
  async onApplicationBootstrap(): Promise<void> {
    // Listeners go first, so that they see the first jobs of these workers.
    for (const start of this.#listenerStarts) await start();
    for (const worker of this.#workers.keys()) worker.release();
  }

  stop(): Promise<void> {
    return (this.#stopped ??= this.#stopAll());
  }

  async #stopAll(): Promise<void> {
    await Promise.all([...this.#workers].map(([worker, options]) => worker.shutDown(options)));
    await Promise.all([...this.#listeners].map(([listener, options]) => listener.stop(options)));
  }

  #prepareListener({ type, instance }: Found, { queue: name, options }: ListenerMetadata): void {
    if (instance === null)
      throw new TypeError(`${type.name} uses @QueueEventsListener, so it cannot be request-scoped or transient`);
    if (Reflect.hasMetadata(PROCESSOR, type))
      throw new TypeError(`${type.name} uses both @Processor and @QueueEventsListener; give each its own class`);
    const { stopTimeout, from, onError } = options;
    const [queue, registration] = this.#queue(type, name);
    const recovery = recoveryOf(registration, onError);
    const [listener, methods] = [new ManagedRunner(recovery), eventMethods(QUEUE_EVENT, type)];
    let position: string | undefined;
    const handle = async (event: QueueEvent): Promise<void> => {
      ({ position } = event);
      for (const each of methods) if (each.event === event.type) await call(instance, each.method, [event]);
    };
    const keepPosition = (runner: Runner & { readonly resumeFrom?: string | undefined }): Runner => {
      // The managed runner reports the error.
      void Promise.allSettled([runner.done]).then(([end]) => {
        if (end.status === 'rejected' && !isDeletion(end.reason)) position ??= runner.resumeFrom;
      });
      return runner;
    };
    const listen = (): Promise<Runner> =>
      queue.listen(handle, { from: position, onError }).then(keepPosition, (error: unknown) => {
        if (position === undefined || !isDeletion(error)) throw error;
        // The position is in a queue that has been deleted since.
        position = undefined;
        recovery.onError(error);
        return listen();
      });
    this.#listeners.set(listener, stopOptions(stopTimeout));
    Object.assign(instance, { [RUNNER]: listener });
    if (typeof queue.listen !== 'function') return;
    this.#listenerStarts.push(async () => {
      position = (typeof from === 'function' ? await from(instance as never) : from) ?? undefined;
      if (!listener.isStopped) listener.supervise(await listen(), listen);
    });
  }

  #prepareWorker({ type, token, instance }: Found, { queue: name, options }: ProcessorMetadata): void {
    const events = eventMethods(WORKER_EVENT, type);
    if (typeof Reflect.get(instance ?? (type.prototype as object), 'process') !== 'function')
      throw new TypeError(`${type.name} uses @Processor, so it needs a process method; extend WorkerHost`);
    if (instance === null && events.length > 0)
      throw new TypeError(`${type.name} has an instance for each job, so it cannot use @OnWorkerEvent`);
    const [queue, registration] = this.#queue(type, name);
    const { stopTimeout, autorun = registration.autorun, ...workOptions } = options;
    if (typeof autorun !== 'boolean') throw invalid('autorun', 'true or false', autorun);
    const worker = new ManagedWorker(recoveryOf(registration, options.onError), autorun);
    const handle = async (job: QueueMessage): Promise<unknown> => {
      const host = (instance ?? Object.assign(await this.#instanceFor(job, token), { [RUNNER]: worker })) as WorkerHost;
      return host.process(job);
    };
    this.#workers.set(worker, stopOptions(stopTimeout));
    // A test may have put a mock in the place of the queue.
    if (typeof queue.work === 'function') worker.prepare((handler) => queue.work(handler, workOptions), handle);
    if (instance === null) return;
    for (const { event, method } of events)
      worker.on(event as keyof WorkerEvents<unknown>, (...args: unknown[]) => call(instance, method, args));
    Object.assign(instance, { [RUNNER]: worker });
  }

  #instanceFor(job: QueueMessage, token: InjectionToken): Promise<object> {
    const context = ContextIdFactory.create();
    this.#modules.registerRequestByContextId(job, context);
    return this.#modules.resolve(token, context, { strict: false });
  }

  #queue(user: Type, name: string): [Queue, Registration] {
    const find = <Value>(token: string): Value | undefined =>
      this.#discovery.getProviders().some((provider) => provider.token === token)
        ? this.#modules.get<Value>(token, { strict: false })
        : undefined;
    const queue = find<Queue>(getQueueToken(name));
    if (queue === undefined)
      throw new Error(`${user.name} needs the queue ${name}; import FlotillaModule.registerQueue({ name: '${name}' })`);
    // The application may provide a queue by hand.
    const byHand = { autorun: true, onError: logError, declare: () => Promise.resolve() };
    return [queue, find<Registration>(registrationToken(name)) ?? byHand];
  }
}
