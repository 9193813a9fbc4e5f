/**
 * One STOMP connection: logs the client in, starts its frames, writes the responses in order, and stops reading when it must wait.
 *
 * A receipt is written once its frame and all earlier ones are committed. The first refusal is written as ERROR and ends the connection.
 */
import { millis } from '../../../raft/index.ts';
import type { Connection, Timer } from '../../platform/ports/index.ts';
import { VERSION } from '../../version.ts';
import { Admission, ClientLogin } from '../index.ts';
import type { Credentials, ProtocolConnection, ProtocolStats } from '../index.ts';
import { FrameReader } from './frame-reader.ts';
import { encodeFrame, quoted, refusal, VERSIONS } from './frame.ts';
import type { Frame, Header, Refusal, ServerFrame } from './frame.ts';
import { HeartBeats, negotiateIntervals } from './heart-beats.ts';
import type { ServerState } from './server-state.ts';
import { StompSession } from './session.ts';
import { DONE, outcomeOf } from './step.ts';
import type { Outcome, Step } from './step.ts';
import { Transport } from './transport.ts';

/** Frames that are started and not complete. */
const PIPELINE_MAX = 8192;
/** Reading continues below this while frames wait, so that heart-beats and a hang-up are noticed. */
const READ_AHEAD_BYTES = 64 << 10;
/** Above this much unsent output, deliveries stop. At twice as much, frames that ask for a receipt stop too. */
const OUTPUT_BYTES_MAX = 4 << 20;
const CONNECT_TIMEOUT_MS = 30_000;
const CONNECT_BODY_BYTES_MAX = 1024;
const HEART_BEAT = Buffer.from('\n');

interface Slot {
  readonly receipt: string | undefined;
  outcome: Outcome | null;
}

function credentialsOf({ headers }: Frame): Credentials | null {
  const [user = '', password = ''] = [headers.get('login'), headers.get('passcode')];
  return user === '' && password === '' ? null : { user, password };
}

export class StompConnection implements ProtocolConnection {
  readonly #server: ServerState;
  readonly #socket: Connection;
  readonly #stats: ProtocolStats;
  readonly #transport: Transport;
  readonly #reader = new FrameReader(CONNECT_BODY_BYTES_MAX);
  readonly #login: ClientLogin;
  readonly #slots: Slot[] = [];
  #session: StompSession | null = null;
  #admission: Admission | null = null;
  #heartBeats: HeartBeats | null = null;
  readonly #deadline: Timer;
  /** Read, but not started. */
  #next: Frame | Refusal | null = null;
  /** A frame is running that later ones must wait for. */
  #isBusy = false;
  #isPaused = false;
  #output: Buffer[] = [];
  #outputBytes = 0;
  #isFlushDue = false;
  #isSocketGone = false;
  /** `ending`: no more bytes will come, but what was received is executed. `finishing`: no more frames start. */
  #state: 'open' | 'ending' | 'finishing' | 'closed' = 'open';

  constructor(server: ServerState, socket: Connection, stats: ProtocolStats) {
    this.#server = server;
    this.#socket = socket;
    this.#stats = stats;
    this.#login = new ClientLogin(server.node, socket, 'STOMP', (reason) => this.#fail(refusal(reason)));
    this.#transport = new Transport(server, socket, {
      onBytes: (bytes) => this.#reader.push(bytes),
      onInputEnd: (fault) => {
        if (fault !== null) this.#logFault(fault);
        this.onHalfClose();
      },
    });
    this.#deadline = server.clock.setTimer(millis(CONNECT_TIMEOUT_MS), () =>
      this.#fail(refusal(`no CONNECT frame within ${CONNECT_TIMEOUT_MS} ms`)),
    );
  }

  onData(chunk: Buffer): void {
    if (this.#state !== 'open') return;
    this.#heartBeats?.onData();
    this.#transport.onData(chunk);
    this.#advance();
  }

  onDrain(): void {
    this.#advance();
  }

  onHalfClose(): void {
    if (this.#state === 'open') this.#state = 'ending';
    this.#heartBeats?.stop();
    this.#advance();
  }

  onClose(): void {
    this.#isSocketGone = true;
    // Waiting for a quota would keep a connection that no limit counts any more.
    if (this.#admission?.isWaiting === true) this.#close();
    else this.onHalfClose();
  }

  shutDown(): void {
    this.#writeResponses();
    this.#close();
  }

  #close(): void {
    if (this.#state === 'closed') return;
    this.#writeOutput();
    this.#state = 'closed';
    this.#deadline.cancel();
    this.#login.close();
    this.#admission?.close();
    this.#heartBeats?.stop();
    void this.#session?.close();
    this.#transport.end();
  }

  #logFault(reason: string): void {
    this.#stats.errors += 1;
    this.#server.log.log('warn', 'STOMP connection closed', { remote: this.#socket.remote, reason });
  }

  #fail({ message }: Refusal, receipt?: string): void {
    if (this.#state === 'closed') return;
    this.#logFault(message);
    // As in ActiveMQ, there is no content-length. With one, stompit throws where its caller cannot catch it.
    const body = Buffer.from(message.replaceAll('\0', '%00'));
    const headers: Header[] = [
      ['message', message],
      ['content-type', 'text/plain'],
    ];
    if (receipt !== undefined) headers.push(['receipt-id', receipt]);
    if (this.#session === null) headers.push(['version', VERSIONS.join(',')]);
    this.#write({ command: 'ERROR', headers, body });
    this.#close();
  }

  #advance(): void {
    if (this.#state === 'closed') return;
    if (this.#admission === null) this.#startFrames();
    else this.#admission.timed(() => this.#startFrames());
    const isOver = this.#state === 'finishing' || (this.#state === 'ending' && this.#next === null);
    if (isOver && this.#slots.length === 0) return this.#close();
    this.#regulateDeliveries();
    const isWaiting = this.#next !== null || this.#isBusy;
    const shouldPause = isWaiting && this.#reader.bufferedBytes >= READ_AHEAD_BYTES;
    if (shouldPause === this.#isPaused) return;
    this.#isPaused = shouldPause;
    if (shouldPause) this.#socket.pause();
    else this.#socket.resume();
  }

  get #unsentBytes(): number {
    return this.#isSocketGone ? 0 : this.#socket.queuedBytes + this.#outputBytes;
  }

  #regulateDeliveries(): void {
    const hasRoom = this.#state === 'open' && this.#unsentBytes < OUTPUT_BYTES_MAX;
    this.#session?.subscriptions.setFlowing(hasRoom && this.#admission?.mayDeliver() === true);
  }

  #startFrames(): void {
    while (!this.#isBusy && (this.#state === 'open' || this.#state === 'ending')) {
      const frame = (this.#next ??= this.#reader.next());
      if (frame === null || !this.#admits(frame)) return;
      this.#next = null;
      if ('kind' in frame) this.#start(undefined, frame);
      else this.#start(frame.headers.get('receipt'), this.#session?.execute(frame) ?? this.#connect(frame));
      if (!('kind' in frame) && frame.command === 'DISCONNECT') this.#state = 'finishing';
    }
  }

  #admits(frame: Frame | Refusal): boolean {
    if ('kind' in frame) return true;
    if (this.#slots.length >= (frame.command === 'DISCONNECT' ? 1 : PIPELINE_MAX)) return false;
    if (frame.headers.has('receipt') && this.#unsentBytes >= 2 * OUTPUT_BYTES_MAX) return false;
    const room =
      frame.command === 'SEND' && this.#admission?.isWaiting === false ? this.#session?.backpressure() : null;
    if (room != null) this.#admission?.waitFor(room);
    return this.#admission?.admit(frame.command === 'SEND' ? frame.bytes : null) ?? true;
  }

  #start(receipt: string | undefined, step: Step): void {
    const slot: Slot = { receipt, outcome: null };
    this.#slots.push(slot);
    const outcome = outcomeOf(step);
    if (!(outcome instanceof Promise)) return this.#complete(slot, outcome);
    const runsAlone = outcome === step;
    this.#isBusy = runsAlone;
    void outcome.then((result) => {
      if (runsAlone) this.#isBusy = false;
      this.#complete(slot, result);
    });
  }

  #complete(slot: Slot, outcome: Outcome): void {
    slot.outcome = outcome;
    if (outcome.kind === 'error' && this.#state !== 'closed') this.#state = 'finishing';
    this.#flushSoon();
  }

  async #connect(frame: Frame): Promise<Outcome> {
    const { command, headers } = frame;
    if (command !== 'CONNECT' && command !== 'STOMP') return refusal(`expected CONNECT, but got ${command}`);
    const offered = headers.get('accept-version') ?? '1.0';
    const version = VERSIONS.findLast((each) => offered.split(',').some((item) => item.trim() === each));
    if (version === undefined) return refusal(`accept-version: ${quoted(offered)} has none of ${VERSIONS.join(', ')}`);
    const intervals = negotiateIntervals(headers.get('heart-beat'));
    if ('kind' in intervals) return intervals;
    const login = await this.#login.authenticate(credentialsOf(frame));
    if (login.kind !== 'authenticated') return refusal(login.message);
    if (this.#state === 'closed') return DONE;
    const client = { version, deliver: this.#deliver, fail: (reason: Refusal) => this.#fail(reason) };
    const session = StompSession.open(this.#server, login.caller, frame, client, this.#stats);
    if ('kind' in session) return session;
    const { node, clock, bodyBytesMax } = this.#server;
    this.#session = session;
    this.#deadline.cancel();
    Object.assign(this.#reader, { version, bodyBytesMax });
    this.#admission = new Admission(node, login.caller, headers.get('client-id') ?? 'stomp', () => this.#advance());
    if (this.#state === 'open')
      this.#heartBeats = new HeartBeats(clock, intervals, {
        sendBeat: () => {
          if (this.#unsentBytes === 0) this.#transport.write([HEART_BEAT], null);
        },
        isPaused: () => this.#isPaused,
        onSilence: (reason) => this.#fail(refusal(reason)),
      });
    const connected: Header[] = [
      ['version', version],
      ['heart-beat', `${intervals.sendMs},${intervals.expectMs}`],
      ['server', `Flotilla/${VERSION}`],
      ['session', Buffer.from(node.options.ports.random.bytes(12)).toString('base64url')],
    ];
    const requestId = headers.get('request-id');
    if (requestId !== undefined) connected.push(['response-id', requestId]);
    this.#write({ command: 'CONNECTED', headers: connected });
    return DONE;
  }

  readonly #deliver = (frames: readonly ServerFrame[], onSent: (() => void) | null): void => {
    if (this.#state === 'closed' || frames.length === 0) return;
    const before = this.#outputBytes;
    for (const frame of frames) this.#write(frame);
    this.#stats.delivered += frames.length;
    this.#admission?.chargeDelivery(this.#outputBytes - before);
    this.#writeOutput(onSent);
    this.#regulateDeliveries();
  };

  #write(frame: ServerFrame): void {
    const bytes = encodeFrame(frame, this.#reader.version);
    this.#output.push(bytes);
    this.#outputBytes += bytes.length;
  }

  #flushSoon(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    this.#server.clock.defer(() => {
      this.#isFlushDue = false;
      this.#writeResponses();
      this.#writeOutput();
      this.#advance();
    });
  }

  #writeResponses(): void {
    const running = this.#slots.findIndex(({ outcome }) => outcome === null);
    for (const { receipt, outcome } of this.#slots.splice(0, running < 0 ? this.#slots.length : running)) {
      if (outcome?.kind === 'error') return this.#fail(outcome, receipt);
      if (receipt !== undefined) this.#write({ command: 'RECEIPT', headers: [['receipt-id', receipt]] });
    }
  }

  #writeOutput(onSent: (() => void) | null = null): void {
    const output = this.#output;
    [this.#output, this.#outputBytes] = [[], 0];
    if (output.length > 0 && this.#state !== 'closed' && !this.#isSocketGone) this.#transport.write(output, onSent);
  }
}
