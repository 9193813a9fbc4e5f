/** The public types of `flotilla/nestjs`: the options of its modules and decorators. */
import type { FactoryProvider, ModuleMetadata, Scope, Type } from '@nestjs/common';
import type { ConnectOptions, Duration, ListenOptions, QueueOptions, WorkOptions } from '../connect.ts';

export interface RootOptions extends ConnectOptions {
  /** As for `connect`. */
  readonly bootstrap: string | readonly string[];
}

export interface QueueName {
  readonly name: string;
  /** The key that was passed to `forRoot`, if the application uses several clusters. */
  readonly configKey?: string | undefined;
}

export interface RegisterQueueOptions extends QueueName, QueueOptions {}

export interface RootOptionsFactory {
  createSharedConfiguration(): RootOptions | Promise<RootOptions>;
}

export interface QueueOptionsFactory {
  createRegisterQueueOptions(): QueueOptions | Promise<QueueOptions>;
}

/** Takes exactly one of `useFactory`, `useClass` and `useExisting`. */
export interface AsyncOptions<Options, Factory> {
  readonly imports?: ModuleMetadata['imports'];
  /** The arguments of `useFactory`. */
  readonly inject?: FactoryProvider['inject'];
  readonly useFactory?: FactoryProvider<Options>['useFactory'];
  readonly useClass?: Type<Factory>;
  readonly useExisting?: Type<Factory>;
}

export type RootAsyncOptions = AsyncOptions<RootOptions, RootOptionsFactory>;

export interface RegisterQueueAsyncOptions extends QueueName, AsyncOptions<QueueOptions, QueueOptionsFactory> {}

export interface ProcessorTarget {
  /** Of a registered queue. */
  readonly name: string;
  /** With `Scope.REQUEST`, each job gets a new instance, into which `REQUEST` injects the job. */
  readonly scope?: Scope | undefined;
}

export interface ProcessorOptions extends WorkOptions {
  /** How long a shutdown waits for running jobs before it aborts their signals. Default: 30 seconds. */
  readonly stopTimeout?: Duration | undefined;
}

export interface QueueEventsOptions extends ListenOptions {
  /** How long a shutdown waits for the method that is running. Default: 30 seconds. */
  readonly stopTimeout?: Duration | undefined;
}
