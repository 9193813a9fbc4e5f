/** The link pair `/management`: two links of one name, which carry HTTP-like requests and their responses. */
import { keptCopy } from '../../../../storage/batch/index.ts';
import { writeComposite } from './codec/composites.ts';
import { Encoder } from './codec/encoder.ts';
import { VALUE_BYTES } from './codec/frames.ts';
import { bodyValue, readSections } from './codec/sections.ts';
import { Section } from './codec/spec.ts';
import { caught, Code, Fault, mapOf, typedOf } from './codec/values.ts';
import type { Value } from './codec/values.ts';
import { noMemory, unsupported } from './faults.ts';
import { IncomingLink } from './incoming-link.ts';
import type { Incoming } from './incoming-link.ts';
import type { LinkSetup, Reply } from './link.ts';
import { manage } from './management.ts';
import type { Request, Response } from './management.ts';
import { OutgoingLink } from './outgoing-link.ts';
import type { Payload } from './transfers.ts';

/** Requests whose responses have not been sent. */
const CREDIT = 8;
const REQUEST_BYTES_MAX = 128 << 10;
const PAIRED = new Map([['paired', true]]);
/** RabbitMQ's Python client puts this in front of the properties of a request without a body. */
const NULL_BODY = Buffer.from([Code.described, Code.smallUlong, Section.value, Code.null]);
const EMPTY = Buffer.alloc(0);

interface Answer {
  readonly bytes: Buffer;
  /** It was sent, or never will be. */
  readonly onDone: () => void;
}

function readRequest(given: Buffer): Request & { readonly id: Value; readonly memory: number } {
  const bytes = given.subarray(0, NULL_BODY.length).equals(NULL_BODY) ? given.subarray(NULL_BODY.length) : given;
  const sections = readSections(bytes);
  const { subject, to, messageId = null } = sections.properties ?? {};
  if (subject == null || to == null) throw new Fault('invalid-field', "a management request needs 'subject' and 'to'");
  const content = bytes.subarray(sections.contentStart, sections.contentEnd);
  const decoder = sections.form === 'none' || sections.form === 'data' ? null : bodyValue(bytes, sections);
  const data: Value = content.length === 0 ? null : { type: 'binary', value: content };
  const body = decoder === null ? data : decoder.value();
  // Only a simple id is echoed.
  const id = Array.isArray(typedOf(messageId)?.value) || typedOf(messageId)?.type === 'described' ? null : messageId;
  return { id, method: subject, path: to, body, memory: 2 * VALUE_BYTES * (decoder?.values ?? 0) };
}

function encodeResponse(correlationId: Value, { status, body }: Response): Buffer {
  const encoder = new Encoder();
  writeComposite(encoder, { kind: 'properties', subject: String(status), correlationId });
  encoder.descriptor(Section.applicationProperties);
  encoder.value(mapOf([['http:response', '1.1']]));
  encoder.descriptor(Section.value);
  encoder.value(body);
  return keptCopy(encoder.take());
}

export class ResponseLink extends OutgoingLink<Answer> {
  respond(bytes: Buffer, onDone: () => void): void {
    const { memory } = this.context;
    memory.force(bytes.length);
    this.waiting.push({ bytes, onDone: () => (memory.remove(bytes.length), onDone()) });
    this.pump();
  }

  protected open(): Reply {
    return { source: this.attach.source, properties: PAIRED };
  }

  protected encode({ bytes }: Answer): Payload {
    return { head: EMPTY, body: bytes, tail: EMPTY };
  }

  protected onSent({ onDone }: Answer): void {
    onDone();
  }

  protected demand(): void {}

  protected drainSource(): Promise<boolean> {
    return Promise.resolve(true);
  }

  protected release(): Promise<null> {
    for (const { onDone } of this.stopSending()) onDone();
    return Promise.resolve(null);
  }
}

export class RequestLink extends IncomingLink {
  readonly #findPair: () => ResponseLink | undefined;
  #unanswered = 0;
  /** Requests run in order. */
  #last: Promise<void> = Promise.resolve();

  constructor(setup: LinkSetup, findPair: () => ResponseLink | undefined) {
    super(setup);
    this.#findPair = findPair;
  }

  protected open(): Reply | Fault {
    if (this.attach.properties?.get('paired') !== true)
      return new Fault('invalid-field', "a management link needs the link property 'paired'");
    return { target: this.attach.target, properties: PAIRED, maxMessageSize: REQUEST_BYTES_MAX };
  }

  protected renewCredit(): void {
    if (this.state === 'attached' && this.credit + this.#unanswered <= CREDIT / 2)
      this.grant(CREDIT - this.#unanswered);
  }

  protected onMessage({ deliveryId, isSettled, txnId, bytes }: Incoming): void {
    const { outcomes, memory } = this.context;
    if (txnId !== null) return this.context.failSession(unsupported('a management request in a transaction'));
    if (bytes.length > REQUEST_BYTES_MAX)
      return this.fail(
        new Fault('link:message-size-exceeded', `a management request has at most ${REQUEST_BYTES_MAX} bytes`),
      );
    if (this.#findPair() === undefined)
      return this.fail(new Fault('precondition-failed', 'the link pair has no link for responses'));
    if (!memory.add(bytes.length)) return this.fail(noMemory('a management request'));
    if (!isSettled) outcomes.accept(deliveryId);
    const kept = keptCopy(bytes);
    this.#unanswered += 1;
    this.running += 1;
    this.#last = this.#last.then(async () => {
      await this.#run(kept);
      memory.remove(kept.length);
      this.finish();
    });
  }

  async #run(bytes: Buffer): Promise<void> {
    const request = caught(() => readRequest(bytes));
    if (request instanceof Fault) return this.fail(request);
    const { memory } = this.context;
    if (!memory.add(request.memory)) return this.fail(noMemory('a management request'));
    const response = await manage(this.context, request);
    memory.remove(request.memory);
    // RabbitMQ's clients recognize a denial by the end of the session.
    if (response instanceof Fault) return this.context.failSession(response);
    const onDone = (): void => {
      this.#unanswered -= 1;
      this.renewCredit();
    };
    const pair = this.#findPair();
    if (pair === undefined) onDone();
    else pair.respond(encodeResponse(request.id, response), onDone);
  }
}
