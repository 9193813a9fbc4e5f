/** An OpenWire client for simulated clusters, with one JMS session. It sends keep-alives only in reply, and never redelivers by itself. */
import { ChunkBuffer } from '../../src/platform/bytes/index.ts';
import {
  ACK,
  encodeFrame,
  encodeProperties,
  fromJavaText,
  property,
  readFrame,
  toJavaText,
  TRANSACTION,
} from '../../src/protocols/openwire/codec/index.ts';
import type {
  Command,
  CommandOf,
  ConsumerId,
  Destination,
  Draft,
  Message,
  MessageDraft,
  TransactionId,
} from '../../src/protocols/openwire/codec/index.ts';
import { WireClient } from './wire-client.ts';

export const OPENWIRE_PORT = 61_616;

type DraftOf<Kind extends Command['kind']> = Draft<CommandOf<Kind>>;

export interface OpenWireDelivery {
  readonly consumerId: ConsumerId;
  readonly message: Message;
  readonly redeliveries: number;
  readonly body: string;
}

/** `NAME` is a queue; the other kinds are written like `topic://NAME`. */
export function jmsDestination(text: string): Destination {
  const [, kind = 'queue', name = text] = /^([a-z-]+):\/\/(.*)$/.exec(text) ?? [];
  return { kind: kind as Destination['kind'], name };
}

export class OpenWireClient extends WireClient {
  onDispatch: (delivery: OpenWireDelivery) => void = () => undefined;
  /** Gets what is neither a message nor a response. */
  onCommand: (command: Command) => void = () => undefined;
  readonly #connection: string;
  readonly #input = new ChunkBuffer();
  readonly #waiting = new Map<number, (failure: string | null) => void>();
  #lastId = 0;
  #isNegotiated = false;
  #onNextFrame = (): void => undefined;

  /** @param name unique in the cluster, unless this connection resumes an earlier one */
  constructor(name: string) {
    super();
    this.#connection = `ID:${name}`;
  }

  logIn(fields: Partial<DraftOf<'ConnectionInfo'>> = {}, inactivityMs = 0): Promise<string | null> {
    const properties = encodeProperties([property('MaxInactivityDuration', 'long', inactivityMs)]);
    if (!this.#isNegotiated) this.send({ kind: 'WireFormatInfo', version: 12, properties });
    this.#isNegotiated = true;
    const connectionId = { kind: 'ConnectionId', connection: this.#connection } as const;
    // The form of the ids that the Java client makes up.
    const clientId = `${this.#connection}-1-1700000000000-0:1`;
    return this.request({ kind: 'ConnectionInfo', connectionId, clientId, ...fields });
  }

  send(command: Draft): void {
    this.write(encodeFrame(command));
  }

  /** Resolves to null, or to the exception as `CLASS: MESSAGE`. */
  request(command: Exclude<Draft, DraftOf<'WireFormatInfo'>>): Promise<string | null> {
    const commandId = (this.#lastId += 1);
    this.send({ ...command, commandId, responseRequired: true });
    return this.pending((resolve) => this.#waiting.set(commandId, resolve));
  }

  nextFrame(): Promise<void> {
    return this.pending<void>((resolve) => (this.#onNextFrame = resolve));
  }

  /** Builds a text message with a new id. */
  message(destination: string, body: string, fields: Partial<MessageDraft> = {}): MessageDraft {
    const producerId = { kind: 'ProducerId', connection: this.#connection, session: 1, value: 1 } as const;
    const messageId = { kind: 'MessageId', producerId, sequence: (this.#lastId += 1) } as const;
    const content = Buffer.concat([Buffer.alloc(4), toJavaText(Buffer.from(body))]);
    content.writeInt32BE(content.length - 4);
    return {
      kind: 'text',
      destination: jmsDestination(destination),
      producerId,
      messageId,
      content,
      persistent: true,
      priority: 4,
      ...fields,
    };
  }

  /** Builds a ConsumerInfo with a new id. */
  consumer(destination: string, fields: Partial<DraftOf<'ConsumerInfo'>> = {}): DraftOf<'ConsumerInfo'> {
    const consumerId = {
      kind: 'ConsumerId',
      connection: this.#connection,
      session: 1,
      value: (this.#lastId += 1),
    } as const;
    return { kind: 'ConsumerInfo', consumerId, destination: jmsDestination(destination), prefetch: 1000, ...fields };
  }

  /** Builds the acknowledgement of one message. */
  ack({ consumerId, message }: OpenWireDelivery, fields: Partial<DraftOf<'MessageAck'>> = {}): DraftOf<'MessageAck'> {
    return { kind: 'MessageAck', consumerId, ackType: ACK.individual, last: message.messageId, count: 1, ...fields };
  }

  begin(): TransactionId {
    const transactionId = { kind: 'local', value: (this.#lastId += 1), connectionId: null } as const;
    this.send({ kind: 'TransactionInfo', transactionId, operation: TRANSACTION.begin });
    return transactionId;
  }

  complete(transactionId: TransactionId, how: 'commit' | 'rollback'): Promise<string | null> {
    return this.request({ kind: 'TransactionInfo', transactionId, operation: TRANSACTION[how] });
  }

  protected override read(chunk: Buffer): void {
    this.#input.push(chunk);
    for (let frame = readFrame(this.#input); frame !== null && !this.closed; frame = readFrame(this.#input)) {
      if (typeof frame === 'string') throw new Error(`from the node: ${frame}`);
      this.#receive(frame.command);
      this.#onNextFrame();
    }
  }

  #receive(command: Command): void {
    this.expectsClose ||= command.kind === 'ConnectionError';
    if (command.kind === 'KeepAliveInfo') this.send(command);
    else if (command.kind === 'Response' || command.kind === 'ExceptionResponse') {
      const exception = command.kind === 'Response' ? null : command.exception;
      this.#waiting.get(command.correlationId)?.(exception && `${exception.className}: ${exception.message}`);
      this.#waiting.delete(command.correlationId);
    } else if (command.kind === 'MessageDispatch' && command.message !== null) {
      const { message } = command;
      const content = message.content ?? Buffer.alloc(0);
      this.onDispatch({
        ...command,
        message,
        body: String(message.kind === 'text' ? fromJavaText(content.subarray(4)) : content),
      });
    } else this.onCommand(command);
  }
}
