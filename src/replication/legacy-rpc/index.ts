/**
 * Encodings of the methods that predate `defineMethod`. Released nodes expect exactly these bytes, so do not change them.
 *
 * ```
 *  kafka.call   key i16 │ version i16 │ Kafka request body   ─▶  Kafka response body
 *  http.call    ["NAME",ARGUMENT]\n                          ─▶  JSON
 *  http.call    ["kafka",CLIENT]\n │ Kafka request frame     ─▶  Kafka response frame, or nothing
 * ```
 *
 * Declare new methods with `defineMethod`, not here.
 */
import { Buffer } from 'node:buffer';
import { WireCodec } from '../../kafka-wire/index.ts';
import type { ApiSchema, Decoded, Encodable } from '../../kafka-wire/index.ts';
import type { Method } from '../rpc/index.ts';

const wire = new WireCodec();

/** A Kafka API that one node calls on another. */
export function kafkaMethod<Api extends ApiSchema>(
  api: Api,
  version: number,
  timeoutMs = 5000,
): Method<Encodable<Api['request']>, Decoded<Api['response']>> {
  return {
    name: 'kafka.call',
    selector: Uint8Array.of(api.key >> 8, api.key, version >> 8, version),
    timeoutMs,
    codec: {
      encodeRequest: (request) => Buffer.concat(wire.encodeRequest(api, version, request).finish()),
      decodeRequest: (bytes) => wire.decodeRequest(api, version, bytes) as never,
      encodeResponse: (response) => Buffer.concat(wire.encodeResponse(api, version, response as never).finish()),
      decodeResponse: (bytes) => wire.decodeResponse(api, version, bytes),
    },
  };
}

/** A report for the HTTP API of another node. */
export function reportMethod<Request, Response>(name: string, timeoutMs: number): Method<Request, Response> {
  return {
    ...httpCall(name, timeoutMs),
    codec: {
      encodeRequest: encodeLine,
      decodeRequest: (bytes) => decodeLine(bytes).argument as Request,
      encodeResponse: (response) => Buffer.from(JSON.stringify(response)),
      decodeResponse: (bytes) => JSON.parse(asBuffer(bytes).toString()) as Response,
    },
  };
}

/** A Kafka request frame that the node handles as that of `client`. The response is null if it gave none. */
export function relayMethod<Client>(
  timeoutMs: number,
): Method<{ readonly client: Client; readonly frame: readonly Uint8Array[] }, Buffer | null> {
  return {
    ...httpCall('kafka', timeoutMs),
    codec: {
      encodeRequest: ({ client, frame }) => Buffer.concat([encodeLine(client), ...frame]),
      decodeRequest(bytes) {
        const { argument, rest } = decodeLine(bytes);
        return { client: argument as Client, frame: [rest] };
      },
      encodeResponse: (response) => response ?? new Uint8Array(),
      decodeResponse: (bytes) => (bytes.length === 0 ? null : asBuffer(bytes)),
    },
  };
}

function httpCall(name: string, timeoutMs: number): Omit<Method<never, never>, 'codec'> {
  return { name: 'http.call', selector: Buffer.from(`["${name}",`), timeoutMs };
}

/** The part of the line that follows the selector. */
function encodeLine(argument: unknown): Buffer {
  return Buffer.from(`${JSON.stringify(argument)}]\n`);
}

function decodeLine(bytes: Uint8Array): { readonly argument: unknown; readonly rest: Uint8Array } {
  const end = asBuffer(bytes).indexOf(']\n');
  if (end < 0) throw new SyntaxError('the line has no end');
  return { argument: JSON.parse(asBuffer(bytes).toString('utf8', 0, end)), rest: bytes.subarray(end + 2) };
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}
