/** Starts the application's workers and event listeners, and stops them all before their providers are destroyed. */
import type { InjectionToken, Type } from '@nestjs/common';
import { ContextIdFactory } from '@nestjs/core';
import type { DiscoveryService, ModuleRef } from '@nestjs/core';
import { milliseconds } from '../api/arguments.ts';
import type { Duration, Queue, QueueEvent, QueueMessage, Runner, StopOptions, WorkerEvents } from '../connect.ts';
import { eventMethods, LISTENER, PROCESSOR, QUEUE_EVENT, WORKER_EVENT } from './decorators.ts';
import type { ListenerMetadata, ProcessorMetadata } from './decorators.ts';
import { RUNNER } from './hosts.ts';
import type { WorkerHost } from './hosts.ts';
import { getQueueToken } from './tokens.ts';

type ProviderWrapper = ReturnType<DiscoveryService['getProviders']>[number];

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

async function stopAll(runners: ReadonlyMap<Runner, StopOptions>): Promise<void> {
  await Promise.all([...runners].map(([runner, options]) => runner.stop(options)));
}

export class Explorer {
  readonly #discovery: DiscoveryService;
  readonly #modules: ModuleRef;
  readonly #workers = new Map<Runner, StopOptions>();
  readonly #listeners = new Map<Runner, StopOptions>();
  #stopped: Promise<unknown> | null = null;

  constructor(discovery: DiscoveryService, modules: ModuleRef) {
    this.#discovery = discovery;
    this.#modules = modules;
  }

  /** Every `onModuleInit` has finished by now, so no job meets a provider that is not ready. */
  async onApplicationBootstrap(): Promise<void> {
    const providers = this.#discovery.getProviders().flatMap(describeProvider);
    // Listeners go first, so that they see the first jobs of these workers.
    for (const found of providers) {
      const listener = Reflect.getMetadata(LISTENER, found.type) as ListenerMetadata | undefined;
      if (listener !== undefined) await this.#startListener(found, listener);
      else if (eventMethods(QUEUE_EVENT, found.type).length > 0)
        throw new TypeError(`${found.type.name} uses @OnQueueEvent, so it needs @QueueEventsListener`);
    }
    for (const found of providers) {
      const processor = Reflect.getMetadata(PROCESSOR, found.type) as ProcessorMetadata | undefined;
      if (processor !== undefined) this.#startWorker(found, processor);
      else if (eventMethods(WORKER_EVENT, found.type).length > 0)
        throw new TypeError(`${found.type.name} uses @OnWorkerEvent, so it needs @Processor`);
    }
  }

  async onModuleDestroy(): Promise<void> {
    await (this.#stopped ??= stopAll(this.#workers).then(() => stopAll(this.#listeners)));
  }

  async #startListener({ type, instance }: Found, { queue, options }: ListenerMetadata): Promise<void> {
    if (instance === null)
      throw new TypeError(`${type.name} uses @QueueEventsListener, so it cannot be request-scoped or transient`);
    if (Reflect.hasMetadata(PROCESSOR, type))
      throw new TypeError(`${type.name} uses both @Processor and @QueueEventsListener; give each its own class`);
    const { stopTimeout, ...listenOptions } = options;
    const [stop, methods] = [stopOptions(stopTimeout), eventMethods(QUEUE_EVENT, type)];
    const handle = async (event: QueueEvent): Promise<void> => {
      for (const each of methods) if (each.event === event.type) await call(instance, each.method, [event]);
    };
    const listener = await this.#queue(type, queue).listen(handle, listenOptions);
    this.#listeners.set(listener, stop);
    this.#attach(instance, listener);
  }

  #startWorker({ type, token, instance }: Found, { queue, options }: ProcessorMetadata): void {
    const events = eventMethods(WORKER_EVENT, type);
    if (typeof Reflect.get(instance ?? (type.prototype as object), 'process') !== 'function')
      throw new TypeError(`${type.name} uses @Processor, so it needs a process method; extend WorkerHost`);
    if (instance === null && events.length > 0)
      throw new TypeError(`${type.name} has an instance for each job, so it cannot use @OnWorkerEvent`);
    const { stopTimeout, ...workOptions } = options;
    const stop = stopOptions(stopTimeout);
    const handle = async (job: QueueMessage): Promise<unknown> => {
      const host = (instance ?? Object.assign(await this.#instanceFor(job, token), { [RUNNER]: worker })) as WorkerHost;
      return host.process(job);
    };
    const worker = this.#queue(type, queue).work(handle, workOptions);
    this.#workers.set(worker, stop);
    if (instance === null) return;
    for (const { event, method } of events)
      worker.on(event as keyof WorkerEvents<unknown>, (...args) => call(instance, method, args));
    this.#attach(instance, worker);
  }

  #instanceFor(job: QueueMessage, token: InjectionToken): Promise<object> {
    const context = ContextIdFactory.create();
    this.#modules.registerRequestByContextId(job, context);
    return this.#modules.resolve(token, context, { strict: false });
  }

  #queue(user: Type, name: string): Queue {
    const token = getQueueToken(name);
    if (!this.#discovery.getProviders().some((provider) => provider.token === token))
      throw new Error(`${user.name} needs the queue ${name}; import FlotillaModule.registerQueue({ name: '${name}' })`);
    return this.#modules.get(token, { strict: false });
  }

  /** Nest destroys global modules last, and so this provider. A processor's own hook runs before those of the modules that it imports. */
  #attach(instance: object, runner: Runner): void {
    const own = Reflect.get(instance, 'onModuleDestroy') as ((...args: unknown[]) => unknown) | undefined;
    const onModuleDestroy = async (...args: unknown[]): Promise<unknown> => {
      await this.onModuleDestroy();
      return own?.apply(instance, args);
    };
    Object.assign(instance, { [RUNNER]: runner, onModuleDestroy });
  }
}
