/**
 * Request faults inside a node: fails a request, or executes it and drops the response, and traces it for `chaos exec`.
 *
 * `port-faults.ts` and `queue-faults.ts` pass the requests through here. They sit behind TLS and the codecs.
 */
import type { FromNode, ToNode, TracedRequest } from './node-messages.ts';
import { RequestRules } from './request-rules.ts';
import type { ClientRequest, RequestEffect } from './request-rules.ts';

export type ErrorEffect = Extract<RequestEffect, { readonly code: unknown }>;

export interface Interception<Response> extends ClientRequest {
  /** `host:port` of the connection. Null: `dropped` makes the protocol close it. */
  readonly remote: string | null;
  execute(): Response | Promise<Response>;
  fail(effect: ErrorEffect): Response | Promise<Response>;
  /** What to return in place of a dropped response. Default: the response, which no longer reaches the client. */
  dropped?(): Response;
  /** Calls back if the client disconnects. */
  onGone?(callback: () => void): void;
  /** `ok`, `dropped` or the name of the error. */
  outcomeOf(response: Response): string;
}

export const INJECTED = 'injected fault';
const TRACE_EVERY_MS = 50;
/** Successful requests per report. Failed ones may take as many again. */
const TRACED_MAX = 100;
/** Traced only when they fail. */
const ROUTINE_APIS = new Set(['ApiVersions', 'Metadata', 'Heartbeat', 'ConsumerGroupHeartbeat', 'FindCoordinator']);

export class RequestFaults {
  readonly rules: RequestRules;
  readonly #send: (message: FromNode) => void;
  readonly #hanging = new Set<() => void>();
  /** Oldest first. */
  readonly #disconnecting: (() => void)[] = [];
  /** Null: not tracing. */
  #traced: TracedRequest[] | null = null;

  constructor(claimsDirectory: string, send: (message: FromNode) => void) {
    this.#send = send;
    this.rules = new RequestRules(claimsDirectory, (rule) => send({ kind: 'used-up', rule }));
  }

  receive(message: Extract<ToNode, { kind: 'rules' | 'disconnected' | 'release' | 'trace' }>): void {
    if (message.kind === 'rules') this.rules.replace(message.rules);
    else if (message.kind === 'disconnected') this.#disconnecting.shift()?.();
    else if (message.kind === 'release') for (const release of this.#hanging) release();
    else if (this.#traced === null) {
      const traced: TracedRequest[] = [];
      this.#traced = traced;
      setInterval(() => {
        if (traced.length > 0) this.#send({ kind: 'traced', requests: traced.splice(0) });
      }, TRACE_EVERY_MS).unref();
    }
  }

  /** A request that is executed starts within this call, so requests keep their order. */
  intercept<Response>(request: Interception<Response>): Response | Promise<Response> {
    const effect = this.rules.take(request);
    return effect === null && this.#traced === null ? request.execute() : this.#run(request, effect);
  }

  trace({ protocol, clientId = protocol, apis: [api = ''] }: ClientRequest, from: number, result: string): void {
    const isOk = result === 'ok';
    if (this.#traced === null || (isOk && ROUTINE_APIS.has(api))) return;
    if (this.#traced.length >= TRACED_MAX * (isOk ? 1 : 2)) return;
    this.#traced.push({ clientId: clientId.slice(0, 60), api: api.slice(0, 80), from, until: Date.now(), result });
  }

  async #run<Response>(request: Interception<Response>, effect: RequestEffect | null): Promise<Response> {
    const from = Date.now();
    const response = await (effect !== null && 'code' in effect ? request.fail(effect) : request.execute());
    const isDropped = effect?.kind === 'close' || effect?.kind === 'hang';
    this.trace(request, from, isDropped ? 'dropped' : request.outcomeOf(response));
    if (!isDropped) return response;
    if (effect.kind === 'hang') await this.#hang(request);
    if (request.remote !== null) await this.#disconnect(request.remote);
    return request.dropped?.() ?? response;
  }

  #hang(request: Pick<Interception<unknown>, 'onGone'>): Promise<void> {
    return new Promise((resolve) => {
      const release = (): void => {
        this.#hanging.delete(release);
        resolve();
      };
      this.#hanging.add(release);
      request.onGone?.(release);
    });
  }

  /** The proxy resets the connection, so that no protocol gets to say goodbye. */
  #disconnect(remote: string): Promise<void> {
    return new Promise((resolve) => {
      this.#disconnecting.push(resolve);
      this.#send({ kind: 'disconnect', port: Number(remote.slice(remote.lastIndexOf(':') + 1)) });
    });
  }
}
