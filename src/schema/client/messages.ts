/** The requests and responses of the registry's API, which is Confluent's. They travel over HTTP, over the Kafka port or within a node. */
import type { SchemaReference } from '../../cluster/metadata/schemas/index.ts';
import type { Caller } from '../../security/index.ts';
import type { SchemaType } from '../formats/index.ts';

export const REGISTRY_CONTENT_TYPE = 'application/vnd.schemaregistry.v1+json';
/** A schema is a string within the JSON, so its escapes count. */
export const REGISTRY_BODY_BYTES_MAX = 4 << 20;

export interface RegistryRequest {
  readonly method: string;
  /** Path and query. */
  readonly target: string;
  /** JSON in UTF-8, or empty. */
  readonly body: Uint8Array;
}

export interface RegistryResponse {
  readonly status: number;
  /** JSON, or the text of a schema. */
  readonly body: string;
}

export type RegistryTransport = (request: RegistryRequest) => Promise<RegistryResponse>;

export const RULE_LISTS = ['domainRules', 'encodingRules', 'migrationRules'] as const;

export type RuleSet = {
  readonly [List in (typeof RULE_LISTS)[number]]?: readonly {
    readonly name: string;
    readonly type?: string;
    readonly mode?: string;
    readonly disabled?: boolean;
  }[];
};

export interface SchemaBody {
  readonly subject?: string;
  /** Absent: Avro. */
  readonly schemaType?: SchemaType;
  readonly schema: string;
  readonly references?: readonly SchemaReference[];
  readonly metadata?: unknown;
  readonly ruleSet?: RuleSet;
  readonly guid?: string;
}

export interface VersionEntity extends SchemaBody {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  readonly deleted?: boolean;
}

export class RegistryError extends Error {
  override readonly name = 'RegistryError';
  /** The response's `error_code`: an HTTP status, with or without two more digits. */
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }

  get status(): number {
    return this.code < 1000 ? this.code : Math.floor(this.code / 100);
  }

  get response(): RegistryResponse {
    return { status: this.status, body: JSON.stringify({ error_code: this.code, message: this.message }) };
  }
}

/** What a node offers to its protocols. */
export interface SchemaService {
  /** Checks the caller's ACLs, and audits changes. Never rejects. */
  serve(caller: Caller, request: RegistryRequest): Promise<RegistryResponse>;
}
