/**
 * Puts the connections of the admin port under the server layer: the registry, the login, and the node's memory budgets.
 *
 * So that operators reach a saturated node, small requests never wait for memory, and `max.connections` does not apply.
 */
import { Buffer } from 'node:buffer';
import { Scheduler } from '../../../storage/index.ts';
import type { WorkBudget } from '../../../storage/index.ts';
import type { HttpAnswer, HttpRequest, HttpSocket, HttpWrite } from '../../platform/ports/index.ts';
import type { Principal } from '../../security/index.ts';
import { keptName } from '../../platform/bytes/index.ts';
import { ClientLogin, ClientWork } from '../../server/index.ts';
import type { ClientServer, CloseCause, ConnectionInfo, ConsumerInfo } from '../../server/index.ts';

/** A body is held as bytes, as text and parsed. */
const DECODED_FACTOR = 3;
const CLIENT_NAME_MAX = 200;

const SHORT_OF_MEMORY: HttpAnswer = {
  status: 429,
  contentType: 'application/json; charset=utf-8',
  headers: { 'retry-after': '1' },
  body: '{"error":"the response buffer of the node is full; read pending responses, then retry"}\n',
};

const NOT_SERVING: HttpAnswer = {
  status: 503,
  contentType: 'application/json; charset=utf-8',
  body: '{"error":"this node serves no clients; see its log"}\n',
};

export interface TrackedRequest extends HttpRequest {
  /** Absent if the request did not come through a socket. */
  readonly connection?: HttpConnection;
}

export type TrackedAnswerer = (request: TrackedRequest) => HttpAnswer | Promise<HttpAnswer>;

export function trackConnections(clients: ClientServer, answer: TrackedAnswerer): TrackedAnswerer {
  const open = new Map<HttpSocket, HttpConnection>();
  const register = (socket: HttpSocket, remote: string): HttpConnection => {
    const connection = new HttpConnection(clients, socket, remote);
    open.set(socket, connection);
    socket.onClose(() => open.delete(socket));
    return connection;
  };
  return (request) => {
    const { socket, remote, target } = request;
    if (clients.refusal !== null) return NOT_SERVING;
    if (socket === undefined) return answer(request);
    const connection = open.get(socket) ?? register(socket, remote);
    if (!clients.responses.over) return connection.serve(request, answer);
    const related = target.startsWith('/api/') ? [...open.values()] : [connection];
    if (related.some(({ login, unsentBytes }) => unsentBytes > 0 && login.caller.host === connection.login.caller.host))
      return SHORT_OF_MEMORY;
    return connection.serve(request, answer);
  };
}

export class HttpConnection implements ConnectionInfo {
  readonly id: number;
  readonly protocol = 'http';
  readonly remote: string;
  readonly connectedAt: number;
  readonly login: ClientLogin;
  /** The running requests that wait for messages. */
  readonly waiting = new Set<ConsumerInfo>();
  readonly work = new ClientWork();
  readonly budget: WorkBudget;
  /** Of the last request that needed one. */
  principal: Principal | null = null;
  clientName = '';
  published = 0;
  delivered = 0;
  unsentBytes = 0;
  readonly #clients: ClientServer;
  readonly #socket: HttpSocket;
  #isClosed = false;
  /** Of the last request. */
  #bodyBytes = 0;

  constructor(clients: ClientServer, socket: HttpSocket, remote: string) {
    this.#clients = clients;
    this.#socket = socket;
    this.id = clients.nextId();
    this.budget = Scheduler.of(clients.clock).client();
    this.remote = remote;
    this.connectedAt = clients.clock.wallNow();
    this.login = new ClientLogin(clients.security, { remote }, null);
    clients.connections.add(this);
    socket.onClose(() => {
      this.#noteUnsent(-this.unsentBytes);
      this.#isClosed = true;
      this.login.close();
      clients.connections.delete(this);
    });
  }

  get bytesIn(): number {
    return this.#socket.bytesIn;
  }

  get bytesOut(): number {
    return this.#socket.bytesOut;
  }

  consumers(): readonly ConsumerInfo[] {
    return [...this.waiting];
  }

  close({ kind, message: reason }: CloseCause): void {
    const { protocol, remote } = this;
    const line = kind === 'operator' ? 'connection closed by an operator' : 'connection closed: request refused';
    this.#clients.ports.log.log(kind === 'operator' ? 'info' : 'warn', line, { protocol, remote, reason });
    this.#socket.destroy();
  }

  /** Ask before each costly step of a request. True: continue from `budget.nextSlice()`. */
  yields(): boolean {
    if (!this.budget.exhausted()) return false;
    this.budget.waitsWith(this.#bodyBytes);
    return true;
  }

  async serve(request: HttpRequest, answer: TrackedAnswerer): Promise<HttpAnswer> {
    this.clientName = keptName(request.headers['user-agent'] ?? '', CLIENT_NAME_MAX);
    let release = (): void => undefined;
    const readBody = (bytesMax: number): Promise<Uint8Array | null> => {
      const body = this.#readBody(request, bytesMax);
      release = body.release;
      return body.bytes;
    };
    const settling = request.method === 'GET' ? null : (this.#clients.clock.settling?.() ?? null);
    if (settling !== null) await settling;
    this.#bodyBytes = Number(request.headers['content-length'] ?? 0);
    if (this.yields()) await this.budget.nextSlice();
    if (this.#bodyBytes > 0 && request.isGone?.() === true)
      this.#clients.reportDrop(this, 'its HTTP request had not started');
    const answered = await answer({ ...request, connection: this, readBody });
    release();
    const { body } = answered;
    if (typeof body === 'function') return { ...answered, body: (write) => body((text) => this.#write(write, text)) };
    const bytes = Buffer.byteLength(body);
    this.#noteUnsent(bytes);
    return { ...answered, onSent: () => this.#noteUnsent(-bytes) };
  }

  /** The body is charged as it arrives, and until `release`. */
  #readBody(request: HttpRequest, bytesMax: number): { readonly bytes: Promise<Uint8Array | null>; release(): void } {
    const expected = Number(request.headers['content-length'] ?? bytesMax);
    let [held, resume] = [0, (): void => undefined];
    const account = this.#clients.requests.open({
      resume: () => resume(),
      client: () => `${this.protocol} ${this.login.caller.host} ${this.principal}`,
      evict: (bytes) => this.close({ kind: 'error', message: `stalled with ${bytes} request bytes buffered` }),
    });
    const onProgress = (bytes: number): Promise<void> | null =>
      account.receiving(expected, bytes) ? null : new Promise((resolve) => (resume = resolve));
    const bytes = Promise.resolve(request.readBody?.(bytesMax, onProgress) ?? new Uint8Array()).then(async (body) => {
      held = (body?.length ?? 0) * DECODED_FACTOR;
      account.received();
      account.running += 1;
      account.hold(held);
      this.#bodyBytes = body?.length ?? 0;
      if (this.yields()) await this.budget.nextSlice();
      return body;
    });
    const release = (): void => {
      account.release(held);
      account.close();
    };
    return { bytes, release };
  }

  async #write(write: HttpWrite, text: string): Promise<boolean> {
    this.#noteUnsent(text.length);
    const isOpen = await write(text);
    this.#noteUnsent(-text.length);
    return isOpen;
  }

  #noteUnsent(change: number): void {
    if (this.#isClosed || change === 0) return;
    this.unsentBytes += change;
    this.#clients.responses.note(change);
  }
}
