/** The parts of FileDescriptorProto that a schema uses. Options stay bytes here, since only the linked files say what they mean. */
import protobuf from 'protobufjs';
import descriptor from 'protobufjs/google/protobuf/descriptor.json' with { type: 'json' };

interface Described {
  readonly name?: string;
  readonly options?: Uint8Array | undefined;
}

export interface RangeDescriptor extends Described {
  readonly start?: number;
  readonly end?: number;
}

export interface FieldDescriptor extends Described {
  readonly number?: number;
  readonly label?: number;
  readonly type?: number;
  readonly typeName?: string | undefined;
  readonly extendee?: string | undefined;
  readonly defaultValue?: string | undefined;
  readonly oneofIndex?: number | undefined;
  readonly jsonName?: string;
  readonly proto3Optional?: boolean | undefined;
}

interface Reserving extends Described {
  readonly reservedRange: readonly RangeDescriptor[];
  readonly reservedName: readonly string[];
}

export interface EnumDescriptor extends Reserving {
  readonly value: readonly (Described & { readonly number?: number })[];
}

export interface MessageDescriptor extends Reserving {
  readonly field: readonly FieldDescriptor[];
  readonly extension: readonly FieldDescriptor[];
  readonly nestedType: readonly MessageDescriptor[];
  readonly enumType: readonly EnumDescriptor[];
  readonly extensionRange: readonly RangeDescriptor[];
  readonly oneofDecl: readonly Described[];
}

export interface ServiceDescriptor extends Described {
  readonly method: readonly (Described & {
    readonly inputType?: string;
    readonly outputType?: string;
    readonly clientStreaming?: boolean | undefined;
    readonly serverStreaming?: boolean | undefined;
  })[];
}

export interface FileDescriptor extends Described {
  readonly package?: string | undefined;
  readonly dependency: readonly string[];
  readonly publicDependency: readonly number[];
  readonly weakDependency: readonly number[];
  readonly messageType: readonly MessageDescriptor[];
  readonly enumType: readonly EnumDescriptor[];
  readonly service: readonly ServiceDescriptor[];
  readonly extension: readonly FieldDescriptor[];
  readonly syntax?: string | undefined;
  readonly edition?: number | undefined;
}

export const EDITION_2023 = 1000;

/** The position is the number of the label. */
export const LABELS = ['', 'optional', 'required', 'repeated'] as const;

function opaqueOptions(key: string, value: { readonly type?: unknown }): unknown {
  return key === 'options' && typeof value.type === 'string' ? { ...value, type: 'bytes' } : value;
}

function currentDescriptor(): protobuf.INamespace {
  const json = JSON.parse(JSON.stringify(descriptor)) as typeof descriptor;
  const { Edition, FieldOptions } = json.nested.google.nested.protobuf.nested;
  Object.assign(Edition.values, { EDITION_UNSTABLE: 9999 });
  Object.assign(FieldOptions.nested.FeatureSupport.fields, {
    removalError: { type: 'string', id: 5, protoName: 'removal_error' },
  });
  return json as protobuf.INamespace;
}

/** protobufjs's `descriptor.proto`, with what Protobuf has added since. */
export const DESCRIPTOR_JSON = currentDescriptor();

/** Has the standard options. */
export const DESCRIPTOR_ROOT = protobuf.Root.fromJSON(
  JSON.parse(JSON.stringify(DESCRIPTOR_JSON), opaqueOptions) as protobuf.INamespace,
);

export const FILE_DESCRIPTOR = DESCRIPTOR_ROOT.lookupType('google.protobuf.FileDescriptorProto');
