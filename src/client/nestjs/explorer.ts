/** Starts a worker for each processor of the application, and stops them all before their providers are destroyed. */
import type { InjectionToken, Type } from '@nestjs/common';
import { ContextIdFactory } from '@nestjs/core';
import type { DiscoveryService, ModuleRef } from '@nestjs/core';
import { milliseconds } from '../api/arguments.ts';
import type { Queue, QueueMessage, Runner, StopOptions, WorkerEvents } from '../connect.ts';
import { eventMethods, PROCESSOR, WORKER_EVENT } from './decorators.ts';
import type { ProcessorMetadata } from './decorators.ts';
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

export class Explorer {
  readonly #discovery: DiscoveryService;
  readonly #modules: ModuleRef;
  readonly #runners = new Map<Runner, StopOptions>();
  #stopped: Promise<unknown> | null = null;

  constructor(discovery: DiscoveryService, modules: ModuleRef) {
    this.#discovery = discovery;
    this.#modules = modules;
  }

  /** Every `onModuleInit` has finished by now, so no job meets a provider that is not ready. */
  onApplicationBootstrap(): void {
    for (const found of this.#discovery.getProviders().flatMap(describeProvider)) {
      const processor = Reflect.getMetadata(PROCESSOR, found.type) as ProcessorMetadata | undefined;
      if (processor !== undefined) this.#startWorker(found, processor);
      else if (eventMethods(WORKER_EVENT, found.type).length > 0)
        throw new TypeError(`${found.type.name} uses @OnWorkerEvent, so it needs @Processor`);
    }
  }

  async onModuleDestroy(): Promise<void> {
    await (this.#stopped ??= Promise.all([...this.#runners].map(([runner, options]) => runner.stop(options))));
  }

  #startWorker({ type, token, instance }: Found, { queue, options }: ProcessorMetadata): void {
    const events = eventMethods(WORKER_EVENT, type);
    if (typeof Reflect.get(instance ?? (type.prototype as object), 'process') !== 'function')
      throw new TypeError(`${type.name} uses @Processor, so it needs a process method; extend WorkerHost`);
    if (instance === null && events.length > 0)
      throw new TypeError(`${type.name} has an instance for each job, so it cannot use @OnWorkerEvent`);
    const { stopTimeout, ...workOptions } = options;
    const stop = stopTimeout === undefined ? {} : { timeout: milliseconds('stopTimeout', stopTimeout) };
    const handle = async (job: QueueMessage): Promise<unknown> => {
      const host = (instance ?? Object.assign(await this.#instanceFor(job, token), { [RUNNER]: worker })) as WorkerHost;
      return host.process(job);
    };
    const worker = this.#queue(type, queue).work(handle, workOptions);
    this.#runners.set(worker, stop);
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
