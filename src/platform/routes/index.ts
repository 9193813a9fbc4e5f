/** Finds the route of an HTTP request, for the admin port, RabbitMQ's management API and the schema registry. */
import { present } from '../../../raft/index.ts';

interface RouteLine {
  /** GET also serves HEAD. */
  readonly method: string;
  /** `:name` matches any segment, `:index` only a number. */
  readonly path: string;
}

export type RouteMatch<Route> =
  | {
      readonly route: Route;
      /** The decoded value of `:name` in the route's path. */
      readonly param: (name: string) => string;
    }
  | {
      readonly route: null;
      /** The methods that the path has. Empty: it is unknown. */
      readonly allowed: readonly string[];
    };

const INDEX = /^\d{1,9}$/;

export function pathOf(target: string): string {
  return target.split('?', 1)[0] ?? '';
}

export function queryOf(target: string): URLSearchParams {
  return new URLSearchParams(target.replace(/^[^?]*/, ''));
}

/** The path is split before it is decoded, because a name may contain a slash. Null: it is not percent-encoded UTF-8. */
export function segmentsOf(target: string): readonly string[] | null {
  try {
    return split(pathOf(target)).map(decodeURIComponent);
  } catch (error) {
    if (error instanceof URIError) return null;
    throw error;
  }
}

/** Keeps the empty segments between two slashes. */
function split(path: string): readonly string[] {
  const inner = path.replace(/^\/|\/$/g, '');
  return inner === '' ? [] : inner.split('/');
}

function matches(part: string, segment = ''): boolean {
  return part === ':index' ? INDEX.test(segment) : part.startsWith(':') || part === segment;
}

export class RouteTable<Route extends RouteLine> {
  readonly #entries: readonly { readonly route: Route; readonly pattern: readonly string[] }[];

  /** The first route that matches wins. `prefix` precedes each path. */
  constructor(routes: readonly Route[], prefix = '') {
    this.#entries = routes.map((route) => ({ route, pattern: split(prefix + route.path) }));
  }

  find(method: string, segments: readonly string[]): RouteMatch<Route> {
    const atPath = this.#entries.filter(
      ({ pattern }) => pattern.length === segments.length && pattern.every((part, at) => matches(part, segments[at])),
    );
    const found = atPath.find(({ route }) => route.method === (method === 'HEAD' ? 'GET' : method));
    if (found === undefined) return { route: null, allowed: [...new Set(atPath.map(({ route }) => route.method))] };
    const { route, pattern } = found;
    return { route, param: (name) => present(segments[pattern.indexOf(`:${name}`)], `the parameter ${name}`) };
  }
}
