/** The dynamic modules: one client for each `forRoot`, and one provider for each registered queue. */
import { Global, Logger, Module } from '@nestjs/common';
import type { DynamicModule, Provider } from '@nestjs/common';
import { DiscoveryModule, DiscoveryService, ModuleRef } from '@nestjs/core';
import { checkFunction, checkOptions, invalid } from '../api/arguments.ts';
import { connect } from '../connect.ts';
import type { Client, Message, Queue, QueueOptions } from '../connect.ts';
import { Explorer } from './explorer.ts';
import type {
  AsyncOptions,
  RegisterQueueAsyncOptions,
  RegisterQueueOptions,
  RootAsyncOptions,
  RootOptions,
} from './options.ts';
import { getClientToken, getQueueToken } from './tokens.ts';

const SOURCES = ['useFactory', 'useClass', 'useExisting'] as const;
const ASYNC_OPTIONS = ['imports', 'inject', ...SOURCES];
const OPTIONS = 'FlotillaOptions';

/** Nest creates it once, however many modules import it. Being global, it starts before the application's modules. */
class FlotillaCoreModule {}
Global()(FlotillaCoreModule);
Module({
  imports: [DiscoveryModule],
  providers: [
    {
      provide: Explorer,
      inject: [DiscoveryService, ModuleRef],
      useFactory: (discovery: DiscoveryService, modules: ModuleRef) => new Explorer(discovery, modules),
    },
  ],
})(FlotillaCoreModule);

export class FlotillaModule {
  /** Connects when the application starts, and closes the client when it shuts down. */
  static forRoot(options: RootOptions): DynamicModule;
  static forRoot(configKey: string, options: RootOptions): DynamicModule;
  static forRoot(...args: [RootOptions] | [string, RootOptions]): DynamicModule {
    const [configKey, options] = args.length === 1 ? [undefined, ...args] : args;
    return rootModule('forRoot', configKey, { useFactory: () => options });
  }

  static forRootAsync(options: RootAsyncOptions): DynamicModule;
  static forRootAsync(configKey: string, options: RootAsyncOptions): DynamicModule;
  static forRootAsync(...args: [RootAsyncOptions] | [string, RootAsyncOptions]): DynamicModule {
    const [configKey, options] = args.length === 1 ? [undefined, ...args] : args;
    return rootModule('forRootAsync', configKey, options);
  }

  /** Creates each queue if it is missing, and applies its options, as `client.queue` does. */
  static registerQueue(...queues: readonly RegisterQueueOptions[]): DynamicModule {
    return FlotillaModule.registerQueueAsync(
      ...queues.map((queue) => {
        if (typeof queue !== 'object' || queue === null) throw invalid('a queue', 'an object with a name', queue);
        const { name, configKey, ...options } = queue;
        return { name, configKey, useFactory: () => options };
      }),
    );
  }

  static registerQueueAsync(...queues: readonly RegisterQueueAsyncOptions[]): DynamicModule {
    return {
      module: FlotillaModule,
      imports: queues.flatMap(({ imports }) => imports ?? []),
      providers: queues.flatMap(queueProviders),
      exports: queues.map(({ name }) => getQueueToken(name)),
    };
  }
}
Module({})(FlotillaModule);

function rootModule(call: string, configKey: string | undefined, source: RootAsyncOptions): DynamicModule {
  checkOptions(call, source, ASYNC_OPTIONS);
  const token = getClientToken(configKey);
  return {
    module: FlotillaModule,
    global: true,
    imports: [FlotillaCoreModule, ...(source.imports ?? [])],
    providers: [
      ...optionsProviders(OPTIONS, source, (factory) => factory.createSharedConfiguration()),
      { provide: token, inject: [OPTIONS], useFactory: openClient },
      {
        provide: `${token}_shutdown`,
        inject: [token],
        useFactory: (client: Client) => ({ onApplicationShutdown: () => client.close() }),
      },
    ],
    exports: [token],
  };
}

function openClient(root: RootOptions): Promise<Client> {
  if (typeof root !== 'object' || root === null) throw invalid('the options of forRoot', 'an object', root);
  const { bootstrap, onError = logError, ...options } = root;
  return connect(bootstrap, { ...options, onError });
}

function logError(error: unknown, message?: Message): void {
  const subject = message === undefined ? 'retrying after' : `job ${message.id} failed:`;
  new Logger('Flotilla').error(`${subject} ${String(error)}`, error instanceof Error ? error.stack : undefined);
}

function queueProviders({ name, configKey, ...source }: RegisterQueueAsyncOptions): Provider[] {
  checkOptions('registerQueueAsync', source, ASYNC_OPTIONS);
  const token = getQueueToken(name);
  const useFactory = (client: Client | undefined, options: QueueOptions): Promise<Queue> => {
    const root = configKey === undefined ? 'forRoot({ bootstrap })' : `forRoot('${configKey}', { bootstrap })`;
    if (client === undefined) throw new Error(`queue ${name} has no client; import FlotillaModule.${root}`);
    return client.queue(name, options);
  };
  return [
    ...optionsProviders(`${OPTIONS}_${name}`, source, (factory) => factory.createRegisterQueueOptions()),
    {
      provide: token,
      inject: [{ token: getClientToken(configKey), optional: true }, `${OPTIONS}_${name}`],
      useFactory,
    },
  ];
}

function optionsProviders<Options, Factory>(
  provide: string,
  source: AsyncOptions<Options, Factory>,
  create: (factory: Factory) => Options | Promise<Options>,
): Provider[] {
  if (SOURCES.filter((name) => source[name] !== undefined).length !== 1)
    throw new TypeError(`give exactly one of ${SOURCES.join(', ')}`);
  const { useFactory, useClass, useExisting = useClass, inject } = source;
  if (useExisting !== undefined) {
    if (inject !== undefined) throw new TypeError('inject applies only to useFactory');
    return [...(useClass === undefined ? [] : [useClass]), { provide, inject: [useExisting], useFactory: create }];
  }
  checkFunction('useFactory', useFactory);
  return [{ provide, inject: inject ?? [], useFactory: useFactory as () => Options }];
}
