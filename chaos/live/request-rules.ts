/**
 * The rules for request and delivery faults, as one node applies them.
 *
 * A rule's count spans all nodes, yet a node must decide at once: a request that waited for the fault controller could be overtaken
 * by the next one. So a node claims each turn of a rule by creating a file, which only one process can do.
 */
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ProtocolName } from '../../src/config/index.ts';
import type { QueueErrorCode } from '../../src/queue/service/index.ts';

/** The port that a request arrives on. */
export type ClientProtocol = ProtocolName | 'kafka' | 'http';

export type RequestEffect =
  /** It is not executed. `code` is a Kafka error code or an HTTP status, whichever the rule's API has. */
  | { readonly kind: 'error'; readonly code: number }
  /** It is not executed, and each protocol reports the error in its own way. */
  | { readonly kind: 'queue-error'; readonly code: InjectedQueueError }
  /** It is executed, and then the connection closes (`close`) or stays silent (`hang`). */
  | { readonly kind: 'close' | 'hang' }
  /** The message is delivered again. */
  | { readonly kind: 'redeliver' };

export const QUEUE_ERRORS = ['unavailable', 'full', 'denied'] as const satisfies readonly QueueErrorCode[];
export type InjectedQueueError = (typeof QUEUE_ERRORS)[number];

export interface RequestRule {
  readonly id: number;
  /** A Kafka API, an HTTP method with a path prefix, `publish`, `ack`, `deliver-twice` or `expire-lock`. */
  readonly api: string;
  readonly protocols: readonly ClientProtocol[];
  /** Null: any. */
  readonly queue: string | null;
  readonly clientId: string | null;
  readonly effect: RequestEffect;
  /** Null: no limit. */
  readonly times: number | null;
}

export interface ClientRequest {
  readonly protocol: ClientProtocol;
  /** The names that a rule may have for it. An HTTP request is `METHOD /path`. */
  readonly apis: readonly string[];
  /** The names of its queues or topics. */
  readonly queues: () => readonly string[];
  readonly clientId?: string;
  /** Identifies a message. A rule applies to each only once, so that its redelivery succeeds. */
  readonly message?: string;
}

function matches({ api, protocols, queue, clientId }: RequestRule, request: ClientRequest): boolean {
  const isPrefix = api.includes(' /');
  return (
    protocols.includes(request.protocol) &&
    request.apis.some((name) => (isPrefix ? name.startsWith(api) : name === api)) &&
    (clientId === null || clientId === request.clientId) &&
    (queue === null || request.queues().includes(queue))
  );
}

export class RequestRules {
  readonly #directory: string;
  readonly #onUsedUp: (rule: number) => void;
  /** Oldest first, each with the first turn that may be unclaimed. */
  #turns = new Map<RequestRule, number>();

  /** @param directory shared by all nodes of the cluster */
  constructor(directory: string, onUsedUp: (rule: number) => void) {
    this.#directory = directory;
    this.#onUsedUp = onUsedUp;
  }

  replace(rules: readonly RequestRule[]): void {
    const known = new Map([...this.#turns].map(([{ id }, turn]) => [id, turn]));
    this.#turns = new Map(rules.map((rule) => [rule, known.get(rule.id) ?? 0]));
  }

  /** Uses up one turn of the oldest rule that matches. */
  take(request: ClientRequest): RequestEffect | null {
    for (const rule of this.#turns.keys())
      if (matches(rule, request) && this.#claimMessage(rule, request) && this.#claimTurn(rule)) return rule.effect;
    return null;
  }

  #claimMessage({ id }: RequestRule, { message }: ClientRequest): boolean {
    return message === undefined || this.#claim(`${id}-${createHash('sha256').update(message).digest('hex')}`);
  }

  #claimTurn(rule: RequestRule): boolean {
    if (rule.times === null) return true;
    let turn = this.#turns.get(rule) ?? 0;
    while (turn < rule.times && !this.#claim(`${rule.id}.${turn}`)) turn += 1;
    this.#turns.set(rule, turn + 1);
    if (turn + 1 >= rule.times) {
      this.#turns.delete(rule);
      this.#onUsedUp(rule.id);
    }
    return turn < rule.times;
  }

  #claim(name: string): boolean {
    try {
      writeFileSync(join(this.#directory, name), '', { flag: 'wx' });
      return true;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
      throw error;
    }
  }
}
