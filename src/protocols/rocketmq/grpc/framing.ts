/**
 * gRPC's length-prefixed messages: a compression flag, a 32-bit length and the protobuf bytes.
 * See https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md.
 */
import protobuf from 'protobufjs/minimal.js';
import type { ChunkBuffer } from '../../../platform/bytes/index.ts';

export const GRPC_STATUS = { ok: 0, resourceExhausted: 8, unimplemented: 12, internal: 13 } as const;

/** Ends a call at the level of gRPC, before RocketMQ's own statuses apply. */
export interface GrpcFault {
  readonly kind: 'fault';
  readonly status: number;
  readonly message: string;
}

export interface Decoder<Message> {
  decode(reader: protobuf.Reader): Message;
}

export interface Encoder<Message> {
  encode(message: Message, writer: protobuf.Writer): protobuf.Writer;
}

const PREFIX_BYTES = 5;
/** Top-level fields of a request, which include the messages of a batch. Each becomes an object. */
export const FIELDS_MAX = 1024;

export function fault(status: number, message: string): GrpcFault {
  return { kind: 'fault', status, message };
}

export function frame<Message>(encoder: Encoder<Message>, message: Message): Buffer {
  const prefixed = protobuf.Writer.create().bool(false).fixed32(0);
  const bytes = encoder.encode(message, prefixed).finish();
  const framed = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  framed.writeUInt32BE(framed.length - PREFIX_BYTES, 1);
  return framed;
}

/** Takes the next message from `input`. Null: more bytes are needed. */
export function readFrame(input: ChunkBuffer, bytesMax: number): Buffer | GrpcFault | null {
  if (input.length < PREFIX_BYTES) return null;
  const prefix = input.peek(PREFIX_BYTES);
  if (prefix[0] !== 0) return fault(GRPC_STATUS.unimplemented, 'gRPC message compression is not supported');
  const length = prefix.readUInt32BE(1);
  if (length > bytesMax)
    return fault(GRPC_STATUS.resourceExhausted, `a request of ${length} bytes exceeds the limit of ${bytesMax}`);
  return input.length < PREFIX_BYTES + length ? null : input.take(PREFIX_BYTES + length).subarray(PREFIX_BYTES);
}

export function decodeRequest<Message>(
  decoder: Decoder<Message>,
  bytes: Buffer,
): { readonly kind: 'request'; readonly request: Message } | GrpcFault {
  try {
    const reader = protobuf.Reader.create(bytes);
    for (let fields = 0; reader.pos < reader.len; fields += 1) {
      if (fields === FIELDS_MAX)
        return fault(GRPC_STATUS.resourceExhausted, `a request has at most ${FIELDS_MAX} messages or entries`);
      reader.skipType(reader.uint32() & 7);
    }
    reader.pos = 0;
    return { kind: 'request', request: decoder.decode(reader) };
  } catch (error) {
    return fault(GRPC_STATUS.internal, `the request is not valid protobuf: ${String(error)}`);
  }
}
