/**
 * One beanstalkd connection: starts commands, writes their responses in order, and stops reading when it must wait.
 *
 * Clients pipeline, and expect each command to see the effects of those before it. Puts and deletes of reserved jobs keep their order
 * in the queue service, so they overlap and share commits. Any other command runs alone.
 */
import type { Connection } from '../../platform/ports/index.ts';
import type { Principal } from '../../security/index.ts';
import { Admission, ClientLogin } from '../../server/index.ts';
import type { ProtocolConnection } from '../index.ts';
import { CommandReader } from './command-reader.ts';
import type { Command } from './command-reader.ts';
import { errorLine } from './responses.ts';
import type { Response } from './responses.ts';
import type { ServerState } from './server-state.ts';
import { Session } from './session.ts';

/** Commands without a written response. */
const PIPELINE_MAX = 4096;
/** Reading continues below this while commands wait, so that a client that hangs up is noticed. */
const READ_AHEAD_BYTES = 64 << 10;
const STARTUP_WAIT_MS = 30_000;

interface Slot {
  readonly name: Command['name'];
  response: Response | null;
}

const isReserve = ({ name }: Pick<Command, 'name'>): boolean => name === 'reserve' || name === 'reserve-with-timeout';

export class BeanstalkConnection implements ProtocolConnection {
  readonly #server: ServerState;
  readonly #socket: Connection;
  readonly #session: Session;
  readonly #reader: CommandReader;
  readonly #admission: Admission;
  readonly #slots: Slot[] = [];
  /** Read, but not started. */
  #next: Command | null = null;
  readonly #running = { puts: 0, deletes: 0, others: 0 };
  #isSocketFull = false;
  #isPaused = false;
  #isFlushDue = false;
  /** `ending`: no more bytes will come, but what was received is still executed. */
  #state: 'open' | 'ending' | 'closed' = 'open';

  constructor(server: ServerState, socket: Connection, principal: Principal) {
    const { node } = server;
    const login = new ClientLogin(node.security, socket, null);
    login.assume(principal);
    this.#server = server;
    this.#socket = socket;
    this.#session = new Session(server, node.queues.as(login.caller, 'beanstalk'));
    this.#reader = new CommandReader(server.jobBytesMax);
    this.#admission = new Admission(login, 'beanstalk', () => this.#advance(), node.queues.internal);
    if (!node.security.isReady())
      this.#admission.waitFor(node.untilApplied(() => node.security.isReady(), STARTUP_WAIT_MS));
  }

  onData(chunk: Buffer): void {
    this.#reader.push(chunk);
    this.#advance();
  }

  onDrain(): void {
    this.#isSocketFull = false;
    this.#advance();
  }

  onHalfClose(): void {
    if (this.#state !== 'open') return;
    this.#state = 'ending';
    this.#session.reservations.stopWaiting();
    this.#advance();
  }

  onClose(): void {
    // Waiting for a quota would keep a connection that no limit counts any more.
    if (this.#admission.isWaiting || this.#isSocketFull) return this.shutDown();
    this.#session.reservations.onClientGone();
    this.onHalfClose();
  }

  shutDown(): void {
    if (this.#state === 'closed') return;
    this.#flush();
    this.#state = 'closed';
    this.#admission.close();
    this.#session.close();
    this.#socket.end();
  }

  #advance(): void {
    if (this.#state === 'closed') return;
    this.#admission.timed(() => this.#startCommands());
    const isDone = this.#next === null ? this.#state === 'ending' : this.#next.name === 'quit';
    if (isDone && this.#slots.length === 0) return this.shutDown();
    const shouldPause = this.#next !== null && this.#reader.bufferedBytes >= READ_AHEAD_BYTES;
    if (shouldPause === this.#isPaused) return;
    this.#isPaused = shouldPause;
    if (shouldPause) this.#socket.pause();
    else this.#socket.resume();
  }

  #startCommands(): void {
    for (;;) {
      const command = (this.#next ??= this.#reader.next());
      if (command === null || command.name === 'quit' || !this.#mayStart(command) || !this.#admit(command)) return;
      this.#next = null;
      this.#start(command);
    }
  }

  #mayStart(command: Command): boolean {
    const { puts, deletes, others } = this.#running;
    if (others > 0 || this.#isSocketFull || this.#slots.length >= PIPELINE_MAX) return false;
    if (this.#session.isPipelined(command)) return true;
    return puts === 0 && (deletes === 0 || isReserve(command));
  }

  /** False: the command waits for a quota or for the publish buffer. */
  #admit(command: Command): boolean {
    if (command.name === 'put') return this.#admission.admit(command.bytes);
    return this.#admission.admit(/^(reserve|peek)/.test(command.name) ? 'consume' : null);
  }

  #start(command: Exclude<Command, { readonly name: 'quit' }>): void {
    const slot: Slot = { name: command.name, response: null };
    this.#slots.push(slot);
    const kind = !this.#session.isPipelined(command) ? 'others' : command.name === 'put' ? 'puts' : 'deletes';
    const outcome = command.name === 'refused' ? command.response : this.#session.execute(command);
    if (!(outcome instanceof Promise)) return this.#complete(slot, outcome);
    this.#running[kind] += 1;
    void outcome.then((response) => {
      this.#running[kind] -= 1;
      this.#complete(slot, response);
      // The next command may join this turn's batches.
      if (kind === 'others') this.#advance();
    });
  }

  #complete(slot: Slot, response: Response): void {
    slot.response = response;
    const hasJob = typeof response !== 'string' && response.kind === 'data' && /^(reserve|peek)/.test(slot.name);
    if (hasJob) this.#admission.chargeDelivery(response.body.length);
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    this.#server.clock.defer(() => {
      this.#isFlushDue = false;
      this.#flush();
      this.#advance();
    });
  }

  #flush(): void {
    if (this.#state === 'closed') return;
    const pending = this.#slots.findIndex(({ response }) => response === null);
    const buffers: Uint8Array[] = [];
    let text = '';
    for (const { name, response } of this.#slots.splice(0, pending < 0 ? this.#slots.length : pending)) {
      if (response === null || typeof response === 'string') text += `${response}\r\n`;
      else if (response.kind === 'data') {
        buffers.push(Buffer.from(`${text}${response.line}\r\n`, 'latin1'), response.body);
        text = '\r\n';
      } else {
        // The protocol has no room for a reason.
        this.#server.log.log('warn', 'beanstalk command failed', {
          command: name,
          remote: this.#socket.remote,
          reason: response.message,
        });
        text += `${errorLine(response)}\r\n`;
      }
    }
    if (text !== '' && !this.#socket.write([...buffers, Buffer.from(text, 'latin1')])) this.#isSocketFull = true;
  }
}
