/** A client of RocketMQ's gRPC API for simulated clusters: real gRPC framing and protobuf, on the streams of `framed-streams.ts`. */
import { v2 } from '../../src/protocols/rocketmq/grpc/api.ts';
import type { apache } from '../../src/protocols/rocketmq/grpc/api.ts';
import { frame } from '../../src/protocols/rocketmq/grpc/framing.ts';
import type { Encoder } from '../../src/protocols/rocketmq/grpc/framing.ts';
import { StreamClient } from './framed-streams.ts';
import type { OpenStream } from './framed-streams.ts';

export const GRPC_PORT = 8081;

export type GrpcMessage = apache.rocketmq.v2.Message.$Properties;

/** The fields of all responses that clients read. */
export interface GrpcResponse extends apache.rocketmq.v2.TelemetryCommand.$Properties {
  readonly message?: GrpcMessage | null;
  readonly entries?: readonly apache.rocketmq.v2.SendResultEntry.$Properties[];
}

export interface GrpcCall extends OpenStream {
  readonly responses: readonly GrpcResponse[];
}

export interface GrpcResult extends GrpcResponse {
  /** The name of RocketMQ's status. Empty if the call ended without one. */
  readonly code: string;
  readonly messages: readonly GrpcMessage[];
}

type Codec = Encoder<object> & { decode(bytes: Uint8Array): GrpcResponse };

const PREFIX_BYTES = 5;

export async function resultOf({ ended, responses }: GrpcCall): Promise<GrpcResult> {
  await ended;
  const last = responses.at(-1);
  const code = v2.Code[last?.status?.code ?? -1] ?? '';
  return { ...last, code, messages: responses.flatMap(({ message }) => message ?? []) };
}

export class GrpcClient extends StreamClient {
  /** Sent with every call. */
  headers: Readonly<Record<string, string>> = {};

  /** With `onResponse`, the call does not keep its responses. */
  open(method: string, request: object, onResponse?: (response: GrpcResponse) => void): GrpcCall {
    const staysOpen = method === 'Telemetry';
    // A method that is not served has no generated code. Its response has only a status, like that of a heartbeat.
    const codec = (kind: string): Codec =>
      (Reflect.get(v2, method + (staysOpen ? 'Command' : kind)) ?? v2.HeartbeatResponse) as Codec;
    const path = `/apache.rocketmq.v2.MessagingService/${method}`;
    const responses: GrpcResponse[] = [];
    const take = onResponse ?? ((response) => responses.push(response));
    const stream = this.stream({
      headers: { ':path': path, 'content-type': 'application/grpc', ...this.headers },
      body: frame(codec('Request'), request),
      staysOpen,
      onData: (chunk) => take(codec('Response').decode(chunk.subarray(PREFIX_BYTES))),
    });
    return { ...stream, responses };
  }

  call(method: string, request: object): Promise<GrpcResult> {
    return resultOf(this.open(method, request));
  }
}
