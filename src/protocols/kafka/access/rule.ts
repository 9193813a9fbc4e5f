/** The form of an access rule, and the building blocks that the rules share. */
import { ACL_OPERATIONS, alteredConfigs, operationCode } from '../../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../../cluster/metadata/index.ts';
import { errorCode, OPERATIONS_NOT_ASKED } from '../../../kafka-wire/index.ts';
import type { API_TABLE, ApiName, Decoded, Encodable } from '../../../kafka-wire/index.ts';
import { deniedForwarding, operationOf } from '../../../security/index.ts';
import type { Action, Operation, RequestAccess, ResourceType } from '../../../security/index.ts';

export type RequestOf<Name extends ApiName> = Decoded<(typeof API_TABLE)[Name]['schema']['request']>;
export type ResponseOf<Name extends ApiName> = Encodable<(typeof API_TABLE)[Name]['schema']['response']>;

export interface Call<Request, Response> {
  readonly access: RequestAccess;
  readonly version: number;
  readonly image: MetadataImage;
  /** Runs the handler, with these fields of the request replaced. */
  readonly next: (changes?: Partial<Request>) => Promise<Response>;
}

/** Passes on the permitted part of a request, and removes from the response what the caller may not see. */
export type Guard<Request, Response> = (
  request: Request,
  call: Call<Request, Response>,
) => Response | Promise<Response>;

/** `in-handler`: the resources are known only while the request runs, so the handler asks `context.access`. */
export type Rules = { readonly [Name in ApiName]: Guard<RequestOf<Name>, ResponseOf<Name>> | 'public' | 'in-handler' };

export interface Denial {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

const DENIAL_ERRORS = {
  topic: 'TOPIC_AUTHORIZATION_FAILED',
  group: 'GROUP_AUTHORIZATION_FAILED',
  cluster: 'CLUSTER_AUTHORIZATION_FAILED',
  'transactional-id': 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
} as const;

/** Null: allowed. The message leaves out the name, which a caller who used an id may not know. */
export function check(
  access: RequestAccess,
  action: Action,
  type: keyof typeof DENIAL_ERRORS,
  name?: string,
): Denial | null {
  return access.denies(action, type, name) ? lacking(operationOf(action), type) : null;
}

export function lacking(operation: string, type: keyof typeof DENIAL_ERRORS): Denial {
  return {
    errorCode: errorCode(DENIAL_ERRORS[type]),
    errorMessage: `Authorization failed: this needs the ${operation} permission on the ${type}`,
  };
}

export interface ConfigEntry {
  readonly name: string;
  readonly value: string | null;
  /** Only in IncrementalAlterConfigs, which keeps the configs that it does not name. */
  readonly configOperation?: number;
}

const DELETE_CONFIG = 1;

/** Checks the forwarding targets that these entries would give a topic or a group. */
export function checkForwarding(
  { access, image }: Pick<Call<unknown, unknown>, 'access' | 'image'>,
  type: 'topic' | 'group',
  name: string,
  entries: readonly ConfigEntry[],
  isIncremental = false,
): Denial | null {
  const topic = type === 'topic' ? image.topicsByName.get(name) : undefined;
  const changes = new Map(
    entries.map((each) => [each.name, each.configOperation === DELETE_CONFIG ? null : each.value]),
  );
  const kept = isIncremental && type === 'group' ? (image.groupConfigs.get(name) ?? []) : [];
  const configs =
    topic === undefined
      ? new Map([...new Map([...kept, ...changes])].filter((entry): entry is [string, string] => entry[1] !== null))
      : alteredConfigs(image, topic, changes, !isIncremental).configs;
  const reason = deniedForwarding(access, image, { type, name, configs });
  return reason === null
    ? null
    : { errorCode: errorCode(DENIAL_ERRORS.topic), errorMessage: `Authorization failed: ${reason}` };
}

/** An unknown id never reaches the handler: the topic could appear before the handler looks it up. */
export function checkTopicId(
  access: RequestAccess,
  operation: Operation,
  image: MetadataImage,
  topicId: string,
): Denial | null {
  const topic = image.topicsById.get(topicId);
  return topic === undefined
    ? { errorCode: errorCode('UNKNOWN_TOPIC_ID'), errorMessage: null }
    : check(access, operation, 'topic', topic.name);
}

/** A guard that allows or denies the request as a whole. */
export function whole<Request, Response>(
  denialOf: (request: NoInfer<Request>, access: RequestAccess) => Denial | null,
  refuse: (denial: Denial, request: NoInfer<Request>) => NoInfer<Response>,
): Guard<Request, Response> {
  return (request, { access, next }) => {
    const denial = denialOf(request, access);
    return denial === null ? next() : refuse(denial, request);
  };
}

export function onCluster<Request, Response>(
  operation: Operation,
  refuse: (denial: Denial, request: NoInfer<Request>) => NoInfer<Response>,
): Guard<Request, Response> {
  return whole<Request, Response>((_request, access) => check(access, operation, 'cluster'), refuse);
}

/** Serves the permitted items and refuses the others. Results keep the request's order if `serve` does. */
export async function perItem<Item, Result>(
  items: readonly Item[],
  steps: {
    readonly check: (item: Item) => Denial | null;
    readonly serve: (allowed: readonly Item[]) => Promise<readonly Result[]>;
    readonly refuse: (item: Item, denial: Denial) => NoInfer<Result>;
  },
): Promise<readonly Result[]> {
  const denials = items.map(steps.check);
  const allowed = items.filter((_item, at) => denials[at] === null);
  const served = (allowed.length === 0 ? [] : await steps.serve(allowed)).values();
  const results = items.map((item, at) => {
    const denial = denials[at];
    return denial ? steps.refuse(item, denial) : served.next().value;
  });
  return [...results.filter((result) => result !== undefined), ...served];
}

/** The topic with the error on each of its partitions. */
export function refusePartitions<Topic extends { readonly partitions: readonly { readonly partitionIndex: number }[] }>(
  topic: Topic,
  denial: Denial,
): Omit<Topic, 'partitions'> & { readonly partitions: readonly (Denial & { readonly partitionIndex: number })[] } {
  return { ...topic, partitions: topic.partitions.map(({ partitionIndex }) => ({ partitionIndex, ...denial })) };
}

/** Clears the bits of the operations that the caller may not perform (KIP-430). */
export function permittedBits(
  access: RequestAccess,
  bits: number | undefined,
  type: ResourceType,
  name?: string,
): number {
  if (bits === undefined || bits === OPERATIONS_NOT_ASKED) return OPERATIONS_NOT_ASKED;
  if (!access.allows('describe', type, name)) return 0;
  return ACL_OPERATIONS.reduce((permitted, operation) => {
    const bit = bits & (1 << operationCode(operation));
    return bit !== 0 && access.allows(operation, type, name) ? permitted | bit : permitted;
  }, 0);
}
