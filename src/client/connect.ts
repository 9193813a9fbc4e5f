/** `import { connect } from 'flotilla/client'`: the public client on real sockets and the real clock. */
import { emitWarning, nextTick } from 'node:process';
import {
  loadTls,
  NodeClock,
  NodeCrypto,
  NodeNetwork,
  nodeOpenTelemetry,
  nodeRandom,
  onUncaughtError,
  startNodeThread,
} from '../platform/runtime/index.ts';
import type { SocketSecurity } from '../platform/runtime/index.ts';
import { parseAddress } from './address.ts';
import type { Address } from './address.ts';
import { checkFunction, checkOptions, flag, invalid, milliseconds, oneOf, text } from './api/arguments.ts';
import type { Client, ConnectOptions, SaslOptions } from './api/client-types.ts';
import { openClient } from './api/client.ts';
import type { Message } from './api/topics/topic-types.ts';
import { ClientError } from './client-error.ts';
import { firstContact, withLikelyCause } from './first-contact.ts';
import { KafkaClient } from './kafka-client.ts';
import { findOpenTelemetry } from './open-telemetry.ts';
import { PASSWORD_MECHANISMS, passwordLogin, tokenInTime, tokenLogin } from './sasl.ts';
import type { SaslLogin } from './sasl.ts';

export type * from './api/admin-types.ts';
export type * from './api/atomic-types.ts';
export type * from './api/client-types.ts';
export { CommitError } from './queue/commit-error.ts';
export type * from './api/jobs/dedupe-types.ts';
export { deduplicate } from './api/deduplicate.ts';
export type { DeduplicateOptions, DeduplicationStore } from './api/deduplicate.ts';
export { JobAbortedError } from './api/job-aborted-error.ts';
export type { JobAbortKind } from './api/job-aborted-error.ts';
export type * from './api/jobs/history-types.ts';
export type * from './api/jobs/event-types.ts';
export type * from './api/jobs/flow-types.ts';
export type * from './api/jobs/queue-types.ts';
export type * from './api/jobs/schedule-types.ts';
export { JobError } from './api/jobs/job-results.ts';
export type * from './api/jobs/child-types.ts';
export type * from './api/jobs/result-types.ts';
export { BulkSendError } from './api/jobs/bulk-send-error.ts';
export type * from './api/topics/topic-types.ts';
export type * from './api/jobs/transaction-types.ts';
export type * from './api/jobs/worker-types.ts';
export { ClientError };

const REQUEST_TIMEOUT_MS = 5000;
const OPTIONS = ['clientId', 'clusterId', 'anyCluster', 'tls', 'sasl', 'timeout', 'wait', 'onError', 'telemetry'];

/** Resolves once a node has answered. `bootstrap` is `host:port`, several of them separated by commas, or an array. */
export async function connect(bootstrap: string | readonly string[], options: ConnectOptions = {}): Promise<Client> {
  checkOptions('connect', options, OPTIONS);
  const { clientId = 'flotilla-client', tls = false, sasl, timeout = '30s', onError = printError } = options;
  checkFunction('onError', onError);
  const movesToAnyCluster = flag('anyCluster', options.anyCluster ?? false);
  if (movesToAnyCluster && options.clusterId !== undefined)
    throw new TypeError('anyCluster contradicts clusterId; leave out one of them');
  const waitMs = milliseconds('wait', options.wait ?? 0);
  const findTracer = flag('telemetry', options.telemetry ?? true)
    ? findOpenTelemetry(nodeOpenTelemetry, warn)
    : undefined;
  const network = new NodeNetwork(() => undefined).secured(await socketSecurity(tls));
  const clock = new NodeClock();
  const kafka = new KafkaClient(
    {
      clock,
      network,
      random: nodeRandom(),
      sendsStacks: true,
      afterMicrotasks,
      onUncaughtError,
      startThread: startNodeThread,
    },
    {
      bootstrap: addresses(bootstrap),
      clientId: text('clientId', clientId),
      checksCluster: true,
      movesToAnyCluster,
      clusterId: options.clusterId === undefined ? undefined : text('clusterId', options.clusterId),
      sasl: sasl === undefined ? undefined : login(sasl, clock),
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
      callTimeoutMs: milliseconds('timeout', timeout),
      strictTimeouts: true,
      waitsForFirstNode: waitMs === 0,
    },
  );
  // The clock's timers do not keep the process alive, and neither do sockets while every node is down.
  const keepAlive = setInterval(() => undefined, 1 << 30);
  kafka.onClose(() => clearInterval(keepAlive));
  try {
    await firstContact(kafka, waitMs);
  } catch (error) {
    kafka.close();
    throw withLikelyCause(error, { tls: tls !== false, sasl: sasl !== undefined });
  }
  return openClient(kafka, onError, warn, findTracer);
}

/** A tick that a microtask schedules runs once all microtasks have. */
function afterMicrotasks(callback: () => void): void {
  void Promise.resolve(callback).then(nextTick);
}

function warn(message: string): void {
  emitWarning(message, 'FlotillaWarning');
}

function printError(error: unknown, message?: Message): void {
  console.error(message === undefined ? 'flotilla: retrying after' : `flotilla: message ${message.id} failed:`, error);
}

function addresses(bootstrap: unknown): readonly Address[] {
  const texts: unknown = typeof bootstrap === 'string' ? bootstrap.split(',') : bootstrap;
  if (!Array.isArray(texts) || texts.length === 0)
    throw invalid('bootstrap', 'host:port, or a list of them', bootstrap);
  return texts.map((each) => {
    const address = parseAddress(text('bootstrap', each));
    if (address === null) throw invalid('bootstrap', 'host:port, as in "127.0.0.1:9092"', each);
    return address;
  });
}

async function socketSecurity(tls: NonNullable<ConnectOptions['tls']>): Promise<SocketSecurity> {
  if (tls === false) return {};
  const files = tls === true ? {} : tls;
  checkOptions('tls', files, ['ca', 'cert', 'key', 'passphrase']);
  const credentials = Object.entries(files).flatMap(([name, value]: [string, string | Buffer | undefined]) => {
    if (value === undefined) return [];
    if (name !== 'passphrase' && !String(value).includes('-----BEGIN'))
      throw new TypeError(`tls.${name} must be the contents of a PEM file; read the file first`);
    return [[name, String(value)] as const];
  });
  return (await loadTls()).clientSecurity(Object.fromEntries(credentials));
}

function login(sasl: SaslOptions, clock: NodeClock): SaslLogin {
  checkOptions('sasl', sasl, ['username', 'password', 'mechanism', 'token']);
  if (!('token' in sasl)) {
    const mechanism = oneOf('sasl.mechanism', sasl.mechanism ?? 'SCRAM-SHA-512', PASSWORD_MECHANISMS);
    const password = text('sasl.password', typeof sasl.password === 'string' ? sasl.password : undefined);
    return passwordLogin(new NodeCrypto(), mechanism, text('sasl.username', sasl.username), password);
  }
  const { token } = sasl;
  return tokenLogin(async () => {
    try {
      return text('sasl.token', typeof token === 'function' ? await tokenInTime(token, clock) : token);
    } catch (cause) {
      // Retriable: an identity provider that is briefly down must not stop workers.
      throw new ClientError('unreachable', `could not get a SASL token: ${String(cause)}`, { cause });
    }
  });
}
