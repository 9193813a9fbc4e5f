/**
 * The codec: schemas in, messages and bytes out, both directions, every version.
 *
 *   decodeRequest(produce, 9, frame, at) ─▶ plain object        encodeResponse(produce, 9, object) ─▶ buffers
 *
 * Encoders and decoders are made on the first use of a message and version, and kept: all codecs with a server's options share
 * them, because they are functions of the schema alone. Everything that is wrong with bytes or values is a {@link WireError}.
 *
 * Measured (2-core VM, Node 20): Produce 9 with one 16 KiB batch decodes in 0.7 µs, its answer encodes in 1.7 µs,
 * Fetch 12 of 100 partitions decodes in 44 µs. The first use of a message at a version costs about 2 ms cold.
 */
import type { Steps } from '../../storage/index.ts';
import { compileDecoder } from './codec-decode.ts';
import type { Decode, DecodeOptions } from './codec-decode.ts';
import { compileEncoder } from './codec-encode.ts';
import type { Encode } from './codec-encode.ts';
import { compileCounter, compileStepEncoder } from './codec-encode-steps.ts';
import type { CountItems, EncodeSteps } from './codec-encode-steps.ts';
import { planStruct } from './plan.ts';
import type { StructPlan } from './plan.ts';
import { Reader } from './reader.ts';
import type { ApiSchema, DataSchema, Decoded, Encodable, Fields } from './schema/field.ts';
import { WireError } from './wire-error.ts';
import { Writer } from './writer.ts';

/** A message at one version, ready to use. */
interface Compiled {
  readonly decode: Decode;
  readonly encode: Encode;
  readonly countItems: CountItems | null;
  readonly plan: StructPlan;
  encodeSteps?: EncodeSteps;
}

interface Versioned {
  readonly name: string;
  readonly versions: readonly [low: number, high: number];
  readonly flexible: number | null;
}

/** How a server uses the codec. */
const SERVER_OPTIONS: DecodeOptions = { int64: 'number', keepUnknownTags: false };

/**
 * Items of all arrays of one request. A million nameless topics are 2 MB on the wire, 80 MB in memory, and a second in which the
 * node does nothing else; a fetch session has at most 100,000 partitions.
 */
const REQUEST_ITEMS_MAX = 500_000;

/** Made once in a process: a node has four codecs, and a process with simulated clusters has thousands of them. */
const SERVER_COMPILED = new Map<Fields, Compiled[]>();

/** True when `version` of the message uses compact lengths and tagged fields. */
export function isFlexible(schema: { readonly flexible: number | null }, version: number): boolean {
  return schema.flexible !== null && version >= schema.flexible;
}

export class WireCodec {
  private readonly options: DecodeOptions;
  private readonly compiled: Map<Fields, Compiled[]>;

  constructor(options: DecodeOptions = SERVER_OPTIONS) {
    this.options = options;
    this.compiled = options === SERVER_OPTIONS ? SERVER_COMPILED : new Map();
  }

  /**
   * Decodes the request body at `position`. Byte fields are views of `bytes`. Bytes behind it are ignored, as Kafka does:
   * librdkafka's request for all topics in Metadata 9 and later has three too many.
   */
  decodeRequest<Api extends ApiSchema>(
    api: Api,
    version: number,
    bytes: Uint8Array,
    position = 0,
  ): Decoded<Api['request']> {
    return this.read(api, api.request, version, new Reader(bytes, position, REQUEST_ITEMS_MAX)) as Decoded<
      Api['request']
    >;
  }
  decodeResponse<Api extends ApiSchema>(
    api: Api,
    version: number,
    bytes: Uint8Array,
    position = 0,
  ): Decoded<Api['response']> {
    return this.decode(api, api.response, version, bytes, position) as Decoded<Api['response']>;
  }
  decodeData<Data extends DataSchema>(
    data: Data,
    version: number,
    bytes: Uint8Array,
    position = 0,
  ): Decoded<Data['fields']> {
    return this.decode(data, data.fields, version, bytes, position) as Decoded<Data['fields']>;
  }

  /** Appends the body to `writer`; `records` are taken as they are, without a copy. */
  encodeRequest<Api extends ApiSchema>(
    api: Api,
    version: number,
    body: Encodable<Api['request']>,
    writer = new Writer(),
  ): Writer {
    return this.encode(api, api.request, version, body, writer);
  }
  encodeResponse<Api extends ApiSchema>(
    api: Api,
    version: number,
    body: Encodable<Api['response']>,
    writer = new Writer(),
  ): Writer {
    return this.encode(api, api.response, version, body, writer);
  }
  /** Whether the arrays of a response hold at least `count` structs, at any depth. */
  responseHasItems(api: ApiSchema, version: number, body: unknown, count: number): boolean {
    return (this.at(api, api.response, version).countItems?.(body, count) ?? 0) >= count;
  }
  /** {@link encodeResponse} for a body with many items. */
  *encodeResponseSteps(api: ApiSchema, version: number, body: unknown, writer: Writer): Steps<Writer> {
    try {
      const compiled = this.at(api, api.response, version);
      compiled.encodeSteps ??= compileStepEncoder(compiled.plan);
      yield* compiled.encodeSteps(writer, body);
      return writer;
    } catch (error) {
      throw error instanceof WireError ? error.of(api.name, version) : error;
    }
  }
  encodeData<Data extends DataSchema>(
    data: Data,
    version: number,
    body: Encodable<Data['fields']>,
    writer = new Writer(),
  ): Writer {
    return this.encode(data, data.fields, version, body, writer);
  }

  /** Decodes without types: for tools that choose the schema at run time. */
  decode(schema: Versioned, fields: Fields, version: number, bytes: Uint8Array, position: number): unknown {
    const reader = new Reader(bytes, position);
    const value = this.read(schema, fields, version, reader);
    if (reader.remaining() === 0) return value;
    throw new WireError('trailing', `${reader.remaining()} trailing bytes after the message`).of(schema.name, version);
  }

  private read(schema: Versioned, fields: Fields, version: number, reader: Reader): unknown {
    try {
      return this.at(schema, fields, version).decode(reader);
    } catch (error) {
      throw error instanceof WireError ? error.of(schema.name, version) : error;
    }
  }

  /** Encodes without types: for tools that choose the schema at run time. */
  encode(schema: Versioned, fields: Fields, version: number, body: unknown, writer: Writer): Writer {
    try {
      this.at(schema, fields, version).encode(writer, body);
      return writer;
    } catch (error) {
      throw error instanceof WireError ? error.of(schema.name, version) : error;
    }
  }

  private at(schema: Versioned, fields: Fields, version: number): Compiled {
    const found = this.compiled.get(fields)?.[version];
    if (found !== undefined) return found;
    const [low, high] = schema.versions;
    if (!Number.isInteger(version) || version < low || version > high) {
      throw new WireError('version', `versions ${low} to ${high} are known, not ${version}`);
    }
    const plan = planStruct(fields, version, isFlexible(schema, version), this.options.int64);
    const made = {
      decode: compileDecoder(plan, this.options),
      encode: compileEncoder(plan),
      countItems: compileCounter(plan),
      plan,
    };
    const versions = this.compiled.get(fields) ?? [];
    versions[version] = made;
    this.compiled.set(fields, versions);
    return made;
  }
}
