/** The methods of `apache.rocketmq.v2.MessagingService`: how each request is decoded, limited, charged and handled. */
import { Code, isRefusal, refusal, SUCCESS, v2 } from './api.ts';
import type { Refusal, Status } from './api.ts';
import type { Call } from './call.ts';
import type { Client } from './client.ts';
import type { Consuming } from './consuming.ts';
import { decodeRequest, fault, GRPC_STATUS } from './framing.ts';
import type { Decoder, Encoder } from './framing.ts';
import { queryAssignment, queryRoute } from './routes.ts';
import { endTransaction, recallMessage, sendMessage } from './sending.ts';
import type { Telemetry } from './telemetry.ts';

export interface Session {
  readonly client: Client;
  readonly consuming: Consuming;
  readonly telemetry: Telemetry;
}

export interface Method {
  readonly request: Decoder<unknown>;
  serve(session: Session, call: Call): void;
}

/** Of a request, besides the bodies of its messages. */
export const REQUEST_BYTES_MAX = 256 << 10;
const SERVICE = '/apache.rocketmq.v2.MessagingService/';

/** The status is the first field of every response. */
export function endWithStatus(call: Call, status: Status): void {
  call.send(v2.HeartbeatResponse, { status });
  call.end();
}

type Handle<Request, Result> = (session: Session, request: Request, call: Call) => Result | Promise<Result>;

/** A call with one request. */
function single<Request, Response extends object>(
  decoder: Decoder<Request>,
  encoder: Encoder<Response>,
  handle: Handle<Request, NoInfer<Response> | Refusal>,
  traffic: 'publish' | 'consume' | null = null,
): Method {
  const run = async (session: Session, call: Call, bytes: Buffer): Promise<void> => {
    const decoded = decodeRequest(decoder, bytes);
    if (decoded.kind === 'fault') return call.fail(decoded);
    const response = await handle(session, decoded.request, call);
    if (isRefusal(response)) return endWithStatus(call, response);
    call.send(encoder, response);
    call.end();
  };
  const serve = (session: Session, call: Call): void => {
    const { client } = session;
    let hasRequest = false;
    const notOne = (): void => call.fail(fault(GRPC_STATUS.internal, 'the call must have exactly one request'));
    const onMessage = (bytes: Buffer, processed: () => void): void => {
      if (hasRequest) notOne();
      hasRequest = true;
      client.admit(traffic === 'publish' ? bytes.length : traffic, () =>
        call.isOver ? processed() : void run(session, call, bytes).then(processed),
      );
    };
    const bytesMax = REQUEST_BYTES_MAX + (traffic === 'publish' ? client.bodyBytesMax : 0);
    call.read(bytesMax, onMessage, () => (hasRequest ? undefined : notOne()));
  };
  return { request: decoder, serve };
}

/** A call whose last response has only a status. */
function withStatus<Request>(
  decoder: Decoder<Request>,
  handle: Handle<Request, Status>,
  traffic: 'consume' | null = null,
): Method {
  return single(decoder, v2.HeartbeatResponse, async (...given) => ({ status: await handle(...given) }), traffic);
}

function unsupported(feature: string): Method {
  const status = refusal(Code.NOT_IMPLEMENTED, `${feature} are not supported: use a simple or push consumer`);
  return { request: v2.HeartbeatRequest, serve: (_session, call) => endWithStatus(call, status) };
}

function serveTelemetry({ client, telemetry }: Session, call: Call): void {
  const onMessage = (bytes: Buffer, processed: () => void): void =>
    client.admit(null, () => {
      processed();
      const decoded = decodeRequest(v2.TelemetryCommand, bytes);
      if (decoded.kind === 'fault') call.fail(decoded);
      else telemetry.onCommand(decoded.request, call);
    });
  call.read(REQUEST_BYTES_MAX, onMessage, () => client.admit(null, () => call.end()));
}

const PULL = unsupported('pull consumers');

const BY_NAME: Readonly<Record<string, Method>> = {
  QueryRoute: single(v2.QueryRouteRequest, v2.QueryRouteResponse, ({ client }, request) => queryRoute(client, request)),
  QueryAssignment: single(v2.QueryAssignmentRequest, v2.QueryAssignmentResponse, ({ client }, request) =>
    queryAssignment(client, request),
  ),
  Telemetry: { request: v2.TelemetryCommand, serve: serveTelemetry },
  Heartbeat: withStatus(v2.HeartbeatRequest, () => SUCCESS),
  NotifyClientTermination: withStatus(v2.NotifyClientTerminationRequest, ({ consuming }, { group }) => {
    // Several clients of a process can share a connection.
    consuming.close((inbox) => inbox.group === group?.name);
    return SUCCESS;
  }),
  SendMessage: single(
    v2.SendMessageRequest,
    v2.SendMessageResponse,
    ({ client, telemetry }, request) => sendMessage(client, request, (topic) => telemetry.checkBack(topic)),
    'publish',
  ),
  EndTransaction: withStatus(v2.EndTransactionRequest, ({ client }, request) => endTransaction(client, request)),
  RecallMessage: single(v2.RecallMessageRequest, v2.RecallMessageResponse, ({ client }, request) =>
    recallMessage(client, request),
  ),
  ReceiveMessage: withStatus(
    v2.ReceiveMessageRequest,
    ({ consuming }, request, call) => consuming.receive(request, call),
    'consume',
  ),
  AckMessage: single(v2.AckMessageRequest, v2.AckMessageResponse, ({ consuming }, request) =>
    consuming.acknowledge(request),
  ),
  ChangeInvisibleDuration: single(
    v2.ChangeInvisibleDurationRequest,
    v2.ChangeInvisibleDurationResponse,
    ({ consuming }, request) => consuming.changeInvisibleDuration(request),
  ),
  ForwardMessageToDeadLetterQueue: withStatus(v2.ForwardMessageToDeadLetterQueueRequest, ({ consuming }, request) =>
    consuming.deadLetter(request),
  ),
  PullMessage: PULL,
  UpdateOffset: PULL,
  GetOffset: PULL,
  QueryOffset: PULL,
  SyncLiteSubscription: unsupported('lite consumers'),
};

/** By HTTP path. */
export const METHODS: ReadonlyMap<string, Method> = new Map(
  Object.entries(BY_NAME).map(([name, method]) => [SERVICE + name, method]),
);
