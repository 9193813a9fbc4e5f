/** The publishes of one session: routes and authorizes each, and knows when all earlier ones have their results. */
import { notFound } from '../../cluster/controller/index.ts';
import { ok } from '../service/index.ts';
import type { Result } from '../service/index.ts';
import type { RoutedMessage } from './api.ts';
import { NONE } from './copy-headers.ts';
import { isShortText } from './envelope.ts';
import { denied } from './parts.ts';
import type { OwnerParts } from './parts.ts';
import { routingError } from './result.ts';
import type { RoutingError, RoutingResult } from './result.ts';
import type { Route } from './routes.ts';

type Outcome = RoutingResult<'routed' | 'unroutable'>;

const ROUTED: Outcome = ok('routed');
const UNROUTABLE = Promise.resolve<Outcome>(ok('unroutable'));
const OTHER_KEYS_MAX = 1000;
const INVALID_KEYS = routingError(
  'invalid',
  `a message has at most ${OTHER_KEYS_MAX} CC and BCC keys, and a key at most 255 bytes`,
);

/** The publishes between two flushes. They share its callbacks. */
class Group {
  pending = 0;
  onEmpty: (() => void) | null = null;

  readonly finish = (outcome: Outcome): Outcome => {
    this.pending -= 1;
    if (this.pending === 0) this.onEmpty?.();
    return outcome;
  };

  /** A queue that was deleted meanwhile refuses nothing. */
  readonly finishSent = (result: Result<unknown>): Outcome =>
    this.finish(result.kind === 'ok' || result.code === 'not-found' ? ROUTED : result);
}

export class SessionPublishes {
  readonly #parts: OwnerParts;
  #group = new Group();
  #flushed: Promise<unknown> = Promise.resolve();
  /** The last route that was authorized, and under which ACLs. */
  #allowed: Route | null = null;
  #stamp: unknown = null;

  constructor(parts: OwnerParts) {
    this.#parts = parts;
  }

  publish(message: RoutedMessage): Promise<Outcome> {
    const { publisher } = this.#parts;
    if (publisher.mayRoute) return this.#publish(message);
    this.#group.pending += 1;
    return publisher.later(message, () => this.#publish(message)).then(this.#group.finish);
  }

  /** Null while the table may be out of date. */
  check(exchange: string, routingKey: string): RoutingError | null {
    const route = this.#parts.publisher.mayRoute ? this.#route(exchange, routingKey, null) : null;
    return route !== null && 'kind' in route ? route : null;
  }

  flush(): Promise<unknown> {
    const group = this.#group;
    if (group.pending === 0) return this.#flushed;
    const emptied = new Promise<void>((resolve) => {
      group.onEmpty = resolve;
    });
    this.#group = new Group();
    this.#flushed = this.#flushed.then(() => emptied);
    return this.#flushed;
  }

  #publish(message: RoutedMessage): Promise<Outcome> {
    const route = this.#route(message.exchange, message.routingKey, message);
    if ('kind' in route) return Promise.resolve(route);
    if (route.targets.length === 0 && route.holders.length === 0) return UNROUTABLE;
    this.#group.pending += 1;
    return this.#parts.publisher.publish(this.#parts.vhost, route, message).then(this.#group.finishSent);
  }

  #route(exchange: string, routingKey: string, message: RoutedMessage | null): Route | RoutingError {
    const { routes, vhost, access } = this.#parts;
    const isPlain = message?.cc === undefined && message?.bcc === undefined && message?.delayMs === undefined;
    const route =
      (isPlain ? routes.cached(vhost, exchange, routingKey) : undefined) ??
      this.#resolve(exchange, routingKey, message);
    if ('kind' in route || (route === this.#allowed && access.stamp === this.#stamp)) return route;
    for (const resource of route.resources) {
      const denial = denied(this.#parts, 'write', resource);
      if (denial !== null) return denial;
    }
    if (route.internal)
      return routingError('denied', `cannot publish to internal exchange '${exchange}' in vhost '${vhost}'`);
    this.#allowed = route;
    this.#stamp = access.stamp;
    return route;
  }

  #resolve(exchange: string, routingKey: string, message: RoutedMessage | null): Route | RoutingError {
    const { routes, vhost } = this.#parts;
    const { cc = NONE, bcc = NONE, headers = NONE, delayMs = 0 } = message ?? {};
    const otherKeys = [...cc, ...bcc];
    if (otherKeys.length > OTHER_KEYS_MAX || ![routingKey, ...otherKeys].every(isShortText)) return INVALID_KEYS;
    return (
      routes.resolve({ vhost, exchange, routingKey, otherKeys, headers, delayed: delayMs > 0 }) ??
      notFound('exchange', vhost, exchange)
    );
  }
}
