/** Creates, controls and describes mirrors. Any node takes these requests. */
import { API_TABLE, errorCode } from '../kafka-wire/index.ts';
import { ClientError, refuseUnlessOk } from './client-error.ts';
import type { KafkaClient } from './kafka-client.ts';
import type { PasswordMechanism } from './sasl.ts';

export interface NewMirror {
  readonly name: string;
  /** `host:port` of brokers of the source. Every node of this cluster must reach them. */
  readonly bootstrap: readonly string[];
  /** An RE2 expression that must match a topic's whole name, like `exclude` and `groups`. */
  readonly topics: string;
  readonly exclude?: string | undefined;
  /** The groups whose commits are copied. Default: all. */
  readonly groups?: string | undefined;
  /** Topic configs that are not copied. */
  readonly ignoreConfigs?: readonly string[] | undefined;
  /** Default: that of this cluster. */
  readonly replicationFactor?: number | undefined;
  readonly sasl?:
    | { readonly mechanism: PasswordMechanism; readonly user: string; readonly password?: string | undefined }
    | undefined;
  /** A folder in each node's `mirror.secrets.dir`. It replaces `sasl.password`, `tls.cert` and `tls.key`. */
  readonly secret?: string | undefined;
  /** The contents of PEM files. Without `ca`, the source is verified against the CAs that Node.js trusts. */
  readonly tls?:
    | { readonly ca?: string | undefined; readonly cert?: string | undefined; readonly key?: string | undefined }
    | undefined;
}

export type MirrorState = 'running' | 'paused' | 'promoting' | 'promoted';

/** A mirror without its progress. It holds no credentials. */
export interface MirrorSummary {
  readonly name: string;
  readonly state: MirrorState;
  readonly bootstrap: readonly string[];
  readonly sourceClusterId: string;
  readonly protocol: 'PLAINTEXT' | 'SSL' | 'SASL_PLAINTEXT' | 'SASL_SSL';
  readonly topicPattern: string;
  readonly excludePattern: string | null;
  readonly groupPattern: string;
  readonly ignoreConfigs: readonly string[];
  readonly secret?: string;
  /** Includes the failed ones. */
  readonly topicCount: number;
  readonly failedTopics: readonly { readonly topic: string; readonly error: string }[];
  /** An error that is being retried, such as an unreachable source. */
  readonly error: string | null;
}

export interface MirrorPartitionStatus {
  readonly partition: number;
  /** The high watermark here, or at the promotion. Null while the partition has no leader. */
  readonly end: number | null;
  /** The high watermark at the source. Null if the source did not answer, and after a promotion. */
  readonly sourceEnd: number | null;
  readonly lag: number | null;
  /** Offsets that the source deleted during the first copy, before they were copied. */
  readonly skipped?: number;
  /** After a promotion: from this offset on, the source may have committed records that this cluster lacks. Null if unknown. */
  readonly divergesAt?: number | null;
  /** An error that is being retried. */
  readonly error: string | null;
}

export interface MirrorTopicStatus {
  readonly topic: string;
  readonly sourceTopicId: string | null;
  /** Some partition has never caught up. */
  readonly isFirstCopy?: boolean;
  /** Why the topic is not being copied. */
  readonly error: string | null;
  readonly partitions: readonly MirrorPartitionStatus[];
}

export interface MirrorStatus extends MirrorSummary {
  /** In offsets, over the topics that have not failed. Null if that of any partition is unknown. */
  readonly lag: number | null;
  /** What a promotion is waiting for. */
  readonly waitingFor: string | null;
  /** When the commits of all groups were last copied, in milliseconds since 1970. Null: not since the controller changed. */
  readonly commitsCopiedAt: number | null;
  /** Groups whose commits are not copied, such as those with members in this cluster. */
  readonly skippedGroups: readonly { readonly group: string; readonly reason: string }[];
  /** Up to 100 topic configs of the source that the copies lack or have with another value, each with up to 10 of its topics. */
  readonly unappliedConfigs?: readonly {
    readonly config: string;
    readonly reason: string;
    readonly topicCount: number;
    readonly topics: readonly string[];
  }[];
  readonly topics: readonly MirrorTopicStatus[];
}

export const MIRROR_ACTIONS = ['pause', 'resume', 'promote', 'force-promote', 'delete', 'delete-with-topics'] as const;
export type MirrorAction = (typeof MIRROR_ACTIONS)[number];

/** The node may have to wait for the source, and then for the controller. */
const TIMEOUT_MS = 20_000;

const pem = (text: string | undefined): Buffer | null => (text === undefined ? null : Buffer.from(text));

/** An unknown name is refused with RESOURCE_NOT_FOUND, a taken one with DUPLICATE_RESOURCE, and other mistakes with INVALID_REQUEST. */
export class MirrorAdmin {
  readonly #client: KafkaClient;

  constructor(client: KafkaClient) {
    this.#client = client;
  }

  /** Rejects if the source cannot be reached, or if a topic that matches cannot be mirrored. */
  create(mirror: NewMirror): Promise<void> {
    return this.#set(mirror, false);
  }

  /** Replaces all settings, for example to change a password. The source must be the same cluster. */
  update(mirror: NewMirror): Promise<void> {
    return this.#set(mirror, true);
  }

  list(): Promise<readonly MirrorSummary[]> {
    return this.#describe(null);
  }

  /** Asks the source and the partitions' leaders, so the lag is current. */
  status(name: string): Promise<MirrorStatus> {
    return this.#describe(name);
  }

  /** Also cancels a promotion that is still waiting. */
  pause(name: string): Promise<void> {
    return this.#control(name, 'pause');
  }

  /** Also retries failed topics, and cancels a promotion that is still waiting. */
  resume(name: string): Promise<void> {
    return this.#control(name, 'resume');
  }

  /** Starts the promotion. It is complete when the state is `promoted`. */
  promote(name: string, { force = false }: { readonly force?: boolean } = {}): Promise<void> {
    return this.#control(name, force ? 'force-promote' : 'promote');
  }

  /** Refused while the mirror has read-only topics, unless they are deleted with it. Promoted topics always stay. */
  delete(name: string, { deleteTopics = false }: { readonly deleteTopics?: boolean } = {}): Promise<void> {
    return this.#control(name, deleteTopics ? 'delete-with-topics' : 'delete');
  }

  async #set(mirror: NewMirror, replace: boolean): Promise<void> {
    const {
      name,
      bootstrap,
      topics,
      exclude = null,
      groups = '.*',
      ignoreConfigs = [],
      replicationFactor = -1,
      secret = null,
    } = mirror;
    const sasl = mirror.sasl ? { ...mirror.sasl, password: mirror.sasl.password ?? '' } : null;
    const tls =
      mirror.tls === undefined
        ? null
        : { ca: pem(mirror.tls.ca), cert: pem(mirror.tls.cert), key: pem(mirror.tls.key) };
    const request = {
      name,
      replace,
      bootstrap,
      topics,
      exclude,
      groups,
      ignoreConfigs,
      replicationFactor,
      sasl,
      tls,
      secret,
    };
    this.#check(
      await this.#client.any(API_TABLE.mirrorSet.schema, request, TIMEOUT_MS),
      `${replace ? 'update' : 'create'} mirror ${name}`,
    );
  }

  async #control(name: string, action: MirrorAction): Promise<void> {
    this.#check(
      await this.#client.any(API_TABLE.mirrorControl.schema, { name, action }, TIMEOUT_MS),
      `${action} mirror ${name}`,
    );
  }

  async #describe<Result>(name: string | null): Promise<Result> {
    const response = await this.#client.any(API_TABLE.mirrorDescribe.schema, { name }, TIMEOUT_MS);
    this.#check(response, name === null ? 'list mirrors' : `mirror ${name}`);
    if (response.json === null) throw new ClientError('protocol', 'empty MirrorDescribe response');
    return JSON.parse(Buffer.from(response.json).toString()) as Result;
  }

  #check(
    response: { readonly errorCode: number; readonly errorMessage: string | null; readonly reason?: string },
    what: string,
  ): void {
    if (response.errorCode === errorCode('NOT_CONTROLLER')) this.#client.askOthers();
    refuseUnlessOk(response.errorCode, what, response.errorMessage, response.reason);
  }
}
