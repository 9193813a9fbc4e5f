/** The form of a route of the registry. It cannot be written without stating who may call it. */
import type { SchemaState, SubjectVersion } from '../../cluster/metadata/schemas/index.ts';
import { contextOf, versionsOf } from '../../cluster/metadata/schemas/index.ts';
import type { Operation, RequestAccess } from '../../security/index.ts';
import { mayDescribe } from './access.ts';
import { failure } from './errors.ts';
import type { JsonObject } from './input.ts';
import type { SchemaParser } from './parser.ts';
import type { SchemaStore } from './store.ts';

export interface RegistryCall {
  readonly store: SchemaStore;
  readonly parser: SchemaParser;
  readonly access: RequestAccess;
  /** The path's `:subject` with its context, or else the context alone, which by default is `GLOBAL`. */
  readonly subject: string;
  readonly query: URLSearchParams;
  readonly body: JsonObject;
  param(name: string): string;
  /** `store.current()`, unless resolving an alias has asked for it already. */
  state(): Promise<SchemaState>;
  /** Writes the audit line of a change. */
  audit(): void;
}

export interface RegistryRoute {
  readonly method: string;
  /** `:name` matches any segment. */
  readonly path: string;
  /**
   * An operation on the path's subject, or on the cluster if it has none. `administrator`: `alter` on the cluster.
   * `filtered`: the handler shows only the subjects that the caller may describe.
   */
  readonly requires: Operation | 'administrator' | 'filtered';
  /** The result is sent as JSON, but a string as it is. Throws `RegistryError` to fail. */
  handle(call: RegistryCall): unknown;
}

export function route(
  line: `${'GET' | 'PUT' | 'POST' | 'DELETE'} /${string}`,
  requires: RegistryRoute['requires'],
  handle: RegistryRoute['handle'],
): RegistryRoute {
  const [method = '', path = ''] = line.split(' ');
  return { method, path, requires, handle };
}

/** Clients that only read need not know the context: a subject that the default one lacks is sought in the others. */
export function inAnyContext(call: RegistryCall, { subjects }: SchemaState): RegistryCall {
  if (subjects.has(call.subject)) return call;
  const [subject = call.subject] = [...subjects.keys()]
    .filter((each) => each === contextOf(each) + call.subject && mayDescribe(call.access, each))
    .toSorted();
  return { ...call, subject };
}

export function requireVersions(state: SchemaState, subject: string, withDeleted: boolean): readonly SubjectVersion[] {
  const versions = versionsOf(state, subject, withDeleted);
  if (versions.length === 0) throw failure('subject-not-found', `Subject '${subject}' not found.`);
  return versions;
}

export function requireVersion(
  state: SchemaState,
  subject: string,
  version: number | 'latest',
  withDeleted: boolean,
): SubjectVersion {
  const versions = requireVersions(state, subject, withDeleted);
  const found = version === 'latest' ? versions.at(-1) : versions.find((each) => each.version === version);
  if (found === undefined) throw failure('version-not-found', `Version ${version} not found.`);
  return found;
}
