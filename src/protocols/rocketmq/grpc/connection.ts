/** One gRPC connection: authenticates each call and passes it to its method. All of its calls act as one principal. */
import { millis } from '../../../../raft/index.ts';
import type {
  CloseReason,
  Connection,
  ConnectionHandler,
  Http2,
  Http2Stream,
  LogSink,
  Timer,
} from '../../../platform/ports/index.ts';
import type { CheckBacks } from '../../../queue/check-backs/index.ts';
import type { AccessKeys, Caller } from '../../../security/index.ts';
import type { NodeServices, ProtocolConnection, ProtocolStats } from '../../index.ts';
import { Code, isRefusal, refusal } from './api.ts';
import { Call } from './call.ts';
import type { Buffered } from './call.ts';
import { Client } from './client.ts';
import { Consuming } from './consuming.ts';
import type { GroupFilters } from './group-filters.ts';
import { fault, GRPC_STATUS } from './framing.ts';
import { CallLogin } from './login.ts';
import { endWithStatus, METHODS } from './methods.ts';
import type { Session } from './methods.ts';
import { Telemetry } from './telemetry.ts';

export interface ServerParts {
  readonly node: NodeServices;
  readonly filters: GroupFilters;
  readonly checkBacks: CheckBacks;
  readonly http2: Http2;
  readonly keys: AccessKeys | null;
  readonly log: Pick<LogSink, 'log'>;
  /** The listener does not encrypt. */
  readonly selfSignedTls: boolean;
}

const STREAMS_MAX = 1000;
/** Clients send a heartbeat every 10 s. RocketMQ also gives up on them after two minutes. */
const IDLE_MS = 120_000;
const SWEEP = millis(20_000);
const CLIENT_ID_LENGTH_MAX = 255;
const OTHER_PRINCIPAL = refusal(Code.UNAUTHORIZED, 'a connection uses one access key: open another for this one');

export class GrpcConnection implements ProtocolConnection {
  readonly #parts: ServerParts;
  readonly #connection: Connection;
  readonly #stats: ProtocolStats;
  readonly #http2: ConnectionHandler;
  readonly #login: CallLogin;
  readonly #buffered: Buffered = { bytes: 0 };
  readonly #calls = new Set<Call>();
  #session: Session | null = null;
  #lastCallAt: number;
  #sweep: Timer;

  constructor(parts: ServerParts, connection: Connection, stats: ProtocolStats) {
    const { node, http2, keys, selfSignedTls } = parts;
    const { clock } = node.options.ports;
    this.#parts = parts;
    this.#connection = connection;
    this.#stats = stats;
    this.#login = new CallLogin(node, connection, keys);
    this.#lastCallAt = clock.now();
    this.#sweep = clock.setTimer(SWEEP, () => this.#onSweep());
    this.#http2 = http2.serve(connection, {
      streamsMax: STREAMS_MAX,
      selfSignedTls,
      onStream: (stream) => void this.#onStream(stream),
      onError: (reason) => this.#onError(reason),
    });
  }

  onData(chunk: Buffer): void {
    this.#http2.onData(chunk);
  }

  onDrain(): void {
    this.#http2.onDrain();
  }

  onHalfClose(): void {
    this.#connection.end();
  }

  onClose(reason: CloseReason): void {
    this.#http2.onClose(reason);
    this.#release();
  }

  shutDown(): void {
    this.#connection.end();
    this.#release();
  }

  #release(): void {
    this.#sweep.cancel();
    this.#login.close();
    for (const call of this.#calls) call.abandon();
    this.#session?.consuming.close();
    this.#session?.client.close();
  }

  #onError(reason: string): void {
    this.#stats.errors += 1;
    this.#parts.log.log('warn', 'invalid gRPC request', { remote: this.#connection.remote, reason });
  }

  #onSweep(): void {
    const { clock } = this.#parts.node.options.ports;
    if (clock.now() - this.#lastCallAt >= IDLE_MS || this.#login.isRevoked) return this.shutDown();
    this.#session?.consuming.closeIdle();
    this.#sweep = clock.setTimer(SWEEP, () => this.#onSweep());
  }

  async #onStream(stream: Http2Stream): Promise<void> {
    const call = new Call(stream, this.#buffered, ({ message }) => this.#onError(message));
    this.#calls.add(call);
    call.onOver(() => this.#calls.delete(call));
    const method = METHODS.get(call.header(':path') ?? '');
    if (method === undefined || call.header('content-type')?.startsWith('application/grpc') !== true)
      return call.fail(fault(GRPC_STATUS.unimplemented, 'this port serves only apache.rocketmq.v2.MessagingService'));
    const caller = await this.#login.authenticate(call);
    if (call.isOver) return;
    if (isRefusal(caller)) return endWithStatus(call, caller);
    this.#session ??= this.#open(caller, call);
    if (this.#session.client.caller.principal !== caller.principal) return endWithStatus(call, OTHER_PRINCIPAL);
    this.#lastCallAt = this.#parts.node.options.ports.clock.now();
    method.serve(this.#session, call);
  }

  #open(caller: Caller, call: Call): Session {
    const clientId = (call.header('x-mq-client-id') ?? '').slice(0, CLIENT_ID_LENGTH_MAX);
    const client = new Client({
      node: this.#parts.node,
      caller,
      clientId,
      remote: this.#connection.remote,
      stats: this.#stats,
    });
    return {
      client,
      consuming: new Consuming(client, this.#parts.filters),
      telemetry: new Telemetry(client, this.#parts.checkBacks),
    };
  }
}
