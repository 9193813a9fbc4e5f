/**
 * One STOMP connection: logs the client in, starts its frames, and writes the responses in order.
 *
 * A receipt is written once its frame and all earlier ones are committed. The first refusal is written as ERROR and ends the connection.
 */
import type { Timer } from '../../platform/ports/index.ts';
import { userName } from '../../security/index.ts';
import { keptName } from '../../platform/bytes/index.ts';
import {
  Admission,
  checkCredentials,
  isForced,
  noSessionMemory,
  OrderedReplies,
  startHeartbeat,
  UnconfirmedSends,
} from '../../server/index.ts';
import type {
  ClientConnection,
  CloseCause,
  ConsumerInfo,
  ExclusiveQueue,
  SendFailure,
  Session,
  SessionDetails,
} from '../../server/index.ts';
import { connectedFrame, readConnect } from './connect-request.ts';
import type { ConnectRequest } from './connect-request.ts';
import { FrameReader } from './frame-reader.ts';
import { encodeFrame, memoryOfFrame, refusal, VERSIONS } from './frame.ts';
import type { Frame, Header, Refusal, ServerFrame } from './frame.ts';
import { memoryOfReceipt, UnconfirmedSend, WaitingReceipts } from './receipts.ts';
import type { ServerState } from './server-state.ts';
import { StompSession } from './session.ts';
import { DONE, outcomeOf } from './step.ts';
import type { Outcome } from './step.ts';
import { Transport } from './transport.ts';

/** Frames that are started and not complete. */
const PIPELINE_MAX = 8192;
/** Frames that ask for a receipt stop at twice the unsent bytes at which deliveries do. */
const UNSENT_BYTES_MAX = 8 << 20;
const CONNECT_BODY_BYTES_MAX = 1024;
const HEART_BEAT = Buffer.from('\n');
const SILENT_INTERVALS_MAX = 2;
/** Some clients allow no delay at all. */
const SEND_EARLY = 0.8;

interface Slot {
  readonly receipt: string | undefined;
  /** Held until the reply is written. */
  readonly bytes: number;
  readonly send?: UnconfirmedSend | undefined;
  reply: Outcome | null;
}

const isUnconfirmedSend = ({ command, headers }: Frame): boolean =>
  command === 'SEND' && !headers.has('receipt') && !headers.has('transaction');

const receiptFrame = (id: string): ServerFrame => ({ command: 'RECEIPT', headers: [['receipt-id', id]] });

export class StompConnection implements Session<Frame | Refusal> {
  readonly #server: ServerState;
  readonly #connection: ClientConnection;
  readonly #transport: Transport;
  readonly #reader: FrameReader;
  readonly #replies = new OrderedReplies<Slot>();
  readonly #receipts = new WaitingReceipts();
  readonly #held: { readonly sender: UnconfirmedSends; onFinished(failure: SendFailure | null): void };
  #session: StompSession | null = null;
  #admission: Admission | null = null;
  #heartBeats: Timer | null = null;
  #greeting = { mechanism: '', heartbeatSeconds: 0 };
  /** The command of the running frame that later ones must wait for. */
  #runningAlone: Frame['command'] | null = null;
  /** `ending`: no more bytes will come, but what was received is executed. `finishing`: no more frames start. `failed`: ERROR is sent. */
  #state: 'open' | 'ending' | 'finishing' | 'failed' = 'open';

  constructor(server: ServerState, connection: ClientConnection) {
    this.#server = server;
    this.#connection = connection;
    this.#held = {
      sender: new UnconfirmedSends(server, connection),
      onFinished: (failure) => this.#onHeldFinished(failure),
    };
    this.#transport = new Transport(server, connection, () => this.onHangUp());
    this.#reader = new FrameReader(connection.input, CONNECT_BODY_BYTES_MAX);
  }

  onData(chunk: Buffer): void {
    if (this.#state === 'open') this.#transport.onData(chunk);
  }

  read(): Frame | Refusal | null {
    const frame = this.#transport.isUpgrading ? null : this.#reader.next();
    if (frame === null && this.#state === 'ending') this.finish();
    return frame;
  }

  start(frame: Frame | Refusal): boolean {
    if ('kind' in frame) {
      this.#complete(this.#replies.add({ receipt: undefined, bytes: 0, reply: null }), frame);
      return true;
    }
    const isUnconfirmed = isUnconfirmedSend(frame);
    if (!this.#admits(frame, isUnconfirmed)) return false;
    this.#execute(frame, isUnconfirmed);
    return true;
  }

  /** The first SEND to a queue may wait for the controller. The node holds the SENDs behind it, as it would on a known queue. */
  beforeShutdown(): void {
    if (this.#runningAlone !== 'SEND') return;
    while (this.#state === 'open' || this.#state === 'ending') {
      const frame = this.#reader.next();
      if (frame === null || 'kind' in frame || !isUnconfirmedSend(frame)) return;
      this.#execute(frame, true);
    }
  }

  #execute(frame: Frame, isUnconfirmed: boolean): void {
    const receipt = frame.headers.get('receipt');
    const send = isUnconfirmed ? new UnconfirmedSend(this.#held) : undefined;
    const step = this.#session?.execute(frame, send) ?? this.#connect(frame);
    const outcome = outcomeOf(step);
    const runsAlone = step instanceof Promise;
    // The publish buffer counts the messages that it has taken.
    const bytes = frame.command === 'SEND' && !runsAlone ? 64 + (receipt?.length ?? 0) : memoryOfFrame(frame);
    const slot = this.#replies.add({ receipt, bytes, send, reply: null });
    this.#connection.hold(bytes);
    this.#runningAlone = runsAlone ? frame.command : null;
    if (frame.command === 'DISCONNECT') this.finish();
    if (!(outcome instanceof Promise)) this.#complete(slot, outcome);
    else
      void outcome.then((result) => {
        if (runsAlone) this.#runningAlone = null;
        this.#complete(slot, result);
      });
  }

  sizeOf(frame: Frame | Refusal): number {
    return 'kind' in frame ? 0 : memoryOfFrame(frame);
  }

  isBusy(): boolean {
    if (this.#runningAlone !== null || this.#state === 'finishing') return true;
    const expected = this.expectedBytes();
    const estimate = expected > 0 ? undefined : this.#reader.bodyBytesMax;
    return this.#admission?.prepay(expected || this.#reader.scanned + this.#reader.heldBytes, estimate) === false;
  }

  partialBytes(): number {
    return this.#reader.heldBytes + this.#transport.bufferedBytes;
  }

  expectedBytes(): number {
    return Math.max(this.#reader.expectedBytes, this.#transport.expectedBytes);
  }

  flush(): void {
    const receipts = this.#receipts.isBlocked ? this.#releaseReceipts() : [];
    for (const { receipt, bytes, send, reply } of this.#replies.takeReady()) {
      this.#connection.release(bytes);
      const failure = reply.kind === 'error' ? reply : null;
      if (failure === null && send !== undefined && send.held > 0) this.#receipts.add(send);
      const refused = failure ?? (receipt === undefined ? null : this.#confirm(receipt, receipts));
      if (refused === null) continue;
      this.#write(receipts);
      return this.#fail(refused, receipt);
    }
    this.#write(receipts);
    if (this.#state !== 'finishing' || this.#replies.length > 0) return;
    if (this.#receipts.count === 0 || this.#connection.isGone) this.#connection.close();
    // Only the receipts wait for the held sends. What the client has consumed is released now.
    else void this.#session?.close();
  }

  onCongestion(): void {
    const isFlowing = this.#state === 'open' && this.#admission?.mayDeliver() === true;
    this.#session?.subscriptions.updateCredit(isFlowing);
  }

  blocksOthers(): boolean {
    return this.consumers().length > 0 || (this.#session?.context.clientId ?? null) !== null;
  }

  onHangUp(): void {
    this.#held.sender.onHangUp();
    if (this.#state === 'open') this.#state = 'ending';
    this.#heartBeats?.cancel();
    this.onCongestion();
  }

  finish(): void {
    if (this.#state === 'failed') return;
    this.#state = 'finishing';
    this.onCongestion();
    this.#connection.flushSoon();
  }

  onClose(cause: CloseCause): void {
    const { kind, message } = cause;
    if (kind !== 'done' && kind !== 'shutdown') this.#writeError(message);
    this.#admission?.close();
    this.#heartBeats?.cancel();
    void this.#session?.close(isForced(cause));
    if (this.#session !== null) this.#countChurn('closed');
    this.#transport.end();
  }

  exclusiveQueues(): readonly ExclusiveQueue[] {
    return this.#session?.owner.exclusiveQueues() ?? [];
  }

  consumers(): ConsumerInfo[] {
    return this.#session?.subscriptions.list() ?? [];
  }

  details(): SessionDetails | null {
    if (this.#session === null) return null;
    const { version, vhost } = this.#session.context;
    return {
      ...this.#greeting,
      protocol: `STOMP ${version}`,
      vhost,
      user: userName(this.#connection.login.caller.principal),
      frameBytesMax: this.#reader.bodyBytesMax,
      channelMax: 1,
      clientProperties: {},
      isBlocked: this.#connection.isPaused || this.#held.sender.heldBytes > 0,
      channels: [this.#session.details()],
    };
  }

  #countChurn(event: 'opened' | 'closed'): void {
    const { connections, channels } = this.#server.node.clients.connections.churn;
    connections[event] += 1;
    channels[event] += 1;
  }

  #releaseReceipts(): ServerFrame[] {
    const ready = this.#receipts.takeReady();
    for (const id of ready) this.#connection.unretain(memoryOfReceipt(id));
    return ready.map(receiptFrame);
  }

  /** Adds the receipt to `frames`, unless it must wait for a held send. */
  #confirm(id: string, frames: ServerFrame[]): Refusal | null {
    if (!this.#receipts.isBlocked) frames.push(receiptFrame(id));
    else if (this.#connection.retain(memoryOfReceipt(id))) this.#receipts.add(id);
    else return refusal(noSessionMemory('the receipts that wait for held sends'));
    return null;
  }

  #onHeldFinished(failure: SendFailure | null): void {
    if (failure === null) return this.#connection.flushSoon();
    this.#held.sender.countFailure(failure);
    if (!this.#connection.isClosed) this.#fail(refusal(`a message was not stored: ${failure.message}`));
  }

  #admits({ command, headers, bytes }: Frame, isUnconfirmed: boolean): boolean {
    const connection = this.#connection;
    if (this.#replies.length >= (command === 'DISCONNECT' ? 1 : PIPELINE_MAX)) return false;
    const mustDrain = connection.unsentBytes >= UNSENT_BYTES_MAX || this.#server.node.clients.responses.over;
    if (mustDrain && headers.has('receipt') && connection.isBacklogged) return false;
    return this.#admission?.admit(command === 'SEND' ? bytes : null, isUnconfirmed ? this.#held.sender : null) ?? true;
  }

  #complete(slot: Slot, outcome: Outcome): void {
    slot.reply = outcome;
    if (outcome.kind === 'error' && slot.send !== undefined) this.#held.sender.countFailure(outcome);
    if (outcome.kind === 'error') this.finish();
    this.#connection.flushSoon();
  }

  #fail({ message }: Refusal, receipt?: string): void {
    this.#writeError(message, receipt);
    this.#connection.fail(message);
  }

  #writeError(message: string, receipt?: string): void {
    // As in ActiveMQ, there is no content-length. With one, stompit throws where its caller cannot catch it.
    const body = Buffer.from(message.replaceAll('\0', '%00'));
    const headers: Header[] = [
      ['message', message],
      ['content-type', 'text/plain'],
    ];
    if (receipt !== undefined) headers.push(['receipt-id', receipt]);
    if (this.#session === null) headers.push(['version', VERSIONS.join(',')]);
    this.#write([{ command: 'ERROR', headers, body }]);
    this.#state = 'failed';
  }

  /** Returns the number of bytes. */
  #write(frames: readonly ServerFrame[], onSent: (() => void) | null = null): number {
    if (frames.length === 0 || this.#state === 'failed') return 0;
    const encoded = frames.map((frame) => encodeFrame(frame, this.#reader.version));
    this.#transport.write(encoded, onSent);
    return encoded.reduce((bytes, { length }) => bytes + length, 0);
  }

  async #connect(frame: Frame): Promise<Outcome> {
    const { node, bodyBytesMax } = this.#server;
    const connection = this.#connection;
    const request = readConnect(frame);
    if ('kind' in request) return request;
    const { version, credentials, clientId } = request;
    const login = await connection.login.attempt('STOMP', () => checkCredentials(node, connection.socket, credentials));
    if (login.kind !== 'authenticated') return refusal(login.message);
    if (connection.isClosed) return DONE;
    const session = StompSession.open({ ...this.#server, connection, version, deliver: this.#deliver }, frame);
    if ('kind' in session) return session;
    const onReady = (): void => {
      this.onCongestion();
      connection.advance();
    };
    this.#session = session;
    this.#greeting = {
      mechanism: credentials === null ? '' : 'PLAIN',
      heartbeatSeconds: Math.ceil(request.expectMs / 1000),
    };
    this.#countChurn('opened');
    Object.assign(this.#reader, { version, bodyBytesMax });
    connection.clientName = keptName(clientId ?? '');
    connection.meter = this.#admission = new Admission(
      connection.login,
      clientId ?? 'stomp',
      onReady,
      session.context.session,
    );
    if (this.#state === 'open') this.#startHeartBeats(request);
    this.onCongestion();
    this.#write([connectedFrame(request, node.options.ports.random)]);
    return DONE;
  }

  #startHeartBeats({ sendMs, expectMs }: ConnectRequest): void {
    const connection = this.#connection;
    this.#heartBeats = startHeartbeat(connection, this.#server.clock, {
      sendMs: sendMs * SEND_EARLY,
      checkMs: expectMs,
      silentChecksMax: SILENT_INTERVALS_MAX,
      send: () => this.#transport.write([HEART_BEAT], null),
      isExcused: () => connection.isPaused,
      onSilence: () => connection.fail(`no frame or heart-beat for ${SILENT_INTERVALS_MAX * expectMs} ms`),
    });
  }

  readonly #deliver = (frames: readonly ServerFrame[], onSent: (() => void) | null): void => {
    if (this.#connection.isClosed) return;
    this.#connection.countDelivered(frames.length);
    this.#admission?.chargeDelivery(this.#write(frames, onSent));
    this.onCongestion();
  };
}
