/**
 * How a command ends: sysexits' numbers where they fit, and 10 for a cluster that is not well.
 */
import type { ClientError } from '../client/index.ts';
import type { ErrorName } from '../kafka-wire/index.ts';

export const EXIT = {
  ok: 0,
  /** The command worked; the cluster is not healthy. */
  unhealthy: 10,
  /** Bad usage of the command line. */
  usage: 64,
  /** An unknown name, or data that is refused. */
  data: 65,
  /** No address answered. */
  unreachable: 69,
  /** A bug of ours. */
  software: 70,
  /** No answer in time, or one that may pass: try again. */
  temporary: 75,
  /** Authentication or authorization failed. */
  denied: 77,
  /** Configuration or environment: a port in use, a locked directory. */
  config: 78,
  /** Ended by Ctrl-C. */
  interrupted: 130,
} as const;

/** What a user is told when a command fails: what is wrong, and what to do. Never a stack trace. */
export class CliError extends Error {
  override readonly name = 'CliError';
  readonly exitCode: number;
  /** The next step; empty: none is known. */
  readonly next: string;

  constructor(exitCode: number, message: string, next = '', options?: ErrorOptions) {
    super(message, options);
    this.exitCode = exitCode;
    this.next = next;
  }
}

/** Refusals of the file system that say something of its state, not of ours. */
const FILE_REFUSALS: readonly unknown[] = ['EACCES', 'EPERM', 'EROFS', 'ENOSPC', 'EDQUOT', 'ENOTDIR', 'EEXIST'];

/** A path that cannot be used; null: the error is something else. */
export function fileRefusal(error: Error): CliError | null {
  if (!('path' in error && 'code' in error && FILE_REFUSALS.includes(error.code))) return null;
  const next = 'check permissions and free space, or use another path';
  return new CliError(EXIT.config, error.message, next, { cause: error });
}

const NEXT: Partial<Record<ErrorName, string>> = {
  TOPIC_ALREADY_EXISTS: 'choose another name, or change the existing topic with `flotilla topic alter`',
  INVALID_REPLICATION_FACTOR:
    'the replication factor cannot exceed the number of machines: see `flotilla cluster status`',
  NOT_ENOUGH_REPLICAS: 'fewer replicas are in sync than min.insync.replicas: see `flotilla cluster status`',
  LEADER_NOT_AVAILABLE: 'retry, or see `flotilla cluster status`',
  PREFERRED_LEADER_NOT_AVAILABLE:
    'the preferred replica must be running and in the ISR: see `flotilla partition describe`',
  ELIGIBLE_LEADERS_NOT_AVAILABLE:
    'start the nodes that host its replicas, use --unclean to accept data loss, or run `flotilla partition recover` if a log is damaged',
  INVALID_UPDATE_VERSION:
    'the level can only increase, and every node must be running: see `flotilla cluster status`, and remove one that is gone for good with `flotilla node decommission`',
  GROUP_SUBSCRIBED_TO_TOPIC: 'stop the consumers of that topic first',
  INCONSISTENT_GROUP_PROTOCOL: 'the other members do not support the range assignor: stop them, or use another group',
  TRANSACTIONAL_ID_NOT_FOUND: 'see `flotilla txn list`',
  NON_EMPTY_GROUP: 'stop all consumers in the group first',
};

const DENIAL_NEXT = 'check the credentials and their permissions';
const CLUSTER_DENIAL_NEXT = `${DENIAL_NEXT}; if only one node has this user in super.users, pass that node alone with --bootstrap`;

/** The user's version of a client's failure. */
export function cliErrorOf(error: ClientError): CliError {
  const tried = error.addresses.length === 0 ? '' : ` (tried ${error.addresses.join(', ')})`;
  switch (error.kind) {
    case 'unreachable':
      return new CliError(
        EXIT.unreachable,
        `cannot reach the cluster${tried}: ${error.message}`,
        /connection (reset|closed by)/.test(error.message)
          ? 'check that the --tls and --sasl options, or the --profile, match the listener, and that the node is ready: see its log'
          : 'start a cluster with `flotilla up`, or pass broker addresses with --bootstrap host:port',
        { cause: error },
      );
    case 'tls':
      return new CliError(EXIT.denied, error.message, 'check --tls-ca, --tls-cert and the host name', { cause: error });
    case 'protocol':
      return new CliError(EXIT.unreachable, error.message, 'check that the address is the Kafka port of a node', {
        cause: error,
      });
    case 'timeout':
      return new CliError(
        EXIT.temporary,
        `request timed out${tried}: ${error.message}`,
        'see `flotilla cluster status`, or increase --timeout',
        { cause: error },
      );
    case 'closed':
      return new CliError(EXIT.interrupted, error.message, '', { cause: error });
    case 'refused':
      if (/_(AUTHENTICATION|AUTHORIZATION)_FAILED$/.test(error.code ?? ''))
        return new CliError(
          EXIT.denied,
          error.message,
          error.code === 'CLUSTER_AUTHORIZATION_FAILED' ? CLUSTER_DENIAL_NEXT : DENIAL_NEXT,
          {
            cause: error,
          },
        );
      return new CliError(
        error.retriable && error.code !== 'UNKNOWN_TOPIC_OR_PARTITION' ? EXIT.temporary : EXIT.data,
        error.message,
        (error.code === null ? undefined : NEXT[error.code]) ?? '',
        { cause: error },
      );
  }
}

/** Why a node refused, where its error code or HTTP status is too coarse. The cause of an HTTP refusal is the response's body. */
export function reasonOf(error: unknown): unknown {
  const source = error instanceof CliError ? error.cause : error;
  return typeof source === 'object' && source !== null && 'reason' in source ? source.reason : undefined;
}
