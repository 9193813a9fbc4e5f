/** The files that clients import without registering them: `google/protobuf`, `google/type` and `confluent`. */
import protobuf from 'protobufjs';
import api from 'protobufjs/google/protobuf/api.json' with { type: 'json' };
import sourceContext from 'protobufjs/google/protobuf/source_context.json' with { type: 'json' };
import types from 'protobufjs/google/protobuf/type.json' with { type: 'json' };
import { DESCRIPTOR_JSON } from './descriptor.ts';

export const DESCRIPTOR_PATH = 'google/protobuf/descriptor.proto';

const google = (name: string): string => `google/protobuf/${name}.proto`;

/** In protobufjs's JSON form, with their imports. */
const LIBRARY_FILES: ReadonlyMap<string, readonly [json: unknown, ...imports: string[]]> = new Map([
  [DESCRIPTOR_PATH, [DESCRIPTOR_JSON]],
  [google('source_context'), [sourceContext]],
  [google('type'), [types, google('any'), google('source_context')]],
  [google('api'), [api, google('type')]],
]);

export function libraryFile(
  path: string,
): { readonly json: protobuf.INamespace; readonly imports: readonly string[] } | null {
  const [json, ...imports] = LIBRARY_FILES.get(path) ?? [
    path.startsWith('google/protobuf/') ? protobuf.common.get(path) : null,
  ];
  return json === null ? null : { json: json as protobuf.INamespace, imports };
}

/** Fields and values that are numbered in sequence. */
const numbered = (items: string, first: number): string =>
  items
    .split(', ')
    .map((item, at) => `${item} = ${first + at};`)
    .join(' ');
const message = (name: string, fields: string, rest = ''): string =>
  `message ${name} { ${numbered(fields, 1)} ${rest} }`;
const enumeration = (name: string, values: string): string =>
  `enum ${name} { ${numbered(values.replaceAll(' ', ', '), 0)} }`;
const meta = (target: string, name: string): string =>
  `extend google.protobuf.${target}Options { Meta ${name}_meta = 1088; }`;

const DEFINITIONS: Readonly<Record<string, string>> = {
  'google/type/calendar_period': enumeration(
    'CalendarPeriod',
    'CALENDAR_PERIOD_UNSPECIFIED DAY WEEK FORTNIGHT MONTH QUARTER HALF YEAR',
  ),
  'google/type/color': `import "${google('wrappers')}";
    ${message('Color', 'float red, float green, float blue, google.protobuf.FloatValue alpha')}`,
  'google/type/date': message('Date', 'int32 year, int32 month, int32 day'),
  'google/type/datetime': `import "${google('duration')}";
    ${message(
      'DateTime',
      'int32 year, int32 month, int32 day, int32 hours, int32 minutes, int32 seconds, int32 nanos',
      'oneof time_offset { google.protobuf.Duration utc_offset = 8; TimeZone time_zone = 9; }',
    )}
    ${message('TimeZone', 'string id, string version')}`,
  'google/type/dayofweek': enumeration(
    'DayOfWeek',
    'DAY_OF_WEEK_UNSPECIFIED MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY SUNDAY',
  ),
  'google/type/decimal': message('Decimal', 'string value'),
  'google/type/expr': message('Expr', 'string expression, string title, string description, string location'),
  'google/type/fraction': message('Fraction', 'int64 numerator, int64 denominator'),
  'google/type/interval': `import "${google('timestamp')}";
    ${message('Interval', 'google.protobuf.Timestamp start_time, google.protobuf.Timestamp end_time')}`,
  'google/type/latlng': message('LatLng', 'double latitude, double longitude'),
  'google/type/localized_text': message('LocalizedText', 'string text, string language_code'),
  'google/type/money': message('Money', 'string currency_code, int64 units, int32 nanos'),
  'google/type/month': enumeration(
    'Month',
    'MONTH_UNSPECIFIED JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER',
  ),
  'google/type/phone_number': `message PhoneNumber {
    ${message('ShortCode', 'string region_code, string number')}
    oneof kind { string e164_number = 1; ShortCode short_code = 2; }
    string extension = 3; }`,
  'google/type/postal_address': message(
    'PostalAddress',
    'int32 revision, string region_code, string language_code, string postal_code, string sorting_code, string administrative_area, ' +
      'string locality, string sublocality, repeated string address_lines, repeated string recipients, string organization',
  ),
  'google/type/quaternion': message('Quaternion', 'double x, double y, double z, double w'),
  'google/type/timeofday': message('TimeOfDay', 'int32 hours, int32 minutes, int32 seconds, int32 nanos'),
  'confluent/meta': `import "${DESCRIPTOR_PATH}";
    ${message('Meta', 'string doc, map<string,string> params, repeated string tags, repeated Rule rules')}
    ${message('Rule', 'string name, string doc, string expr, string sql')}
    ${meta('File', 'file')} ${meta('Message', 'message')} ${meta('Field', 'field')}
    ${meta('Enum', 'enum')} ${meta('EnumValue', 'enum_value')}`,
  'confluent/type/decimal': message('Decimal', 'bytes value, uint32 precision, int32 scale'),
  'confluent/type/variant': message('Variant', 'bytes metadata, bytes value'),
  // Another path for the same type, which Confluent's Python client also ships.
  'confluent/types/decimal': 'import public "confluent/type/decimal.proto";',
};

/** The options of editions that concern one language's generated code. */
const features = (language: string, number: number, fields: string, enums: string): readonly [string, string] => [
  google(`${language.toLowerCase()}_features`),
  `syntax = "proto2"; package pb; import "${DESCRIPTOR_PATH}";
    extend google.protobuf.FeatureSet { optional ${language}Features ${language.toLowerCase()} = ${number}; }
    ${message(`${language}Features`, fields.replaceAll(/^|(?<=, )/g, 'optional '), enums)}`,
];

const FEATURE_FILES: ReadonlyMap<string, string> = new Map([
  features(
    'Cpp',
    1000,
    'bool legacy_closed_enum, StringType string_type, bool enum_name_uses_string_view',
    enumeration('StringType', 'STRING_TYPE_UNKNOWN VIEW CORD STRING'),
  ),
  features(
    'Java',
    1001,
    'bool legacy_closed_enum, Utf8Validation utf8_validation, bool large_enum',
    enumeration('Utf8Validation', 'UTF8_VALIDATION_UNKNOWN DEFAULT VERIFY'),
  ),
  features(
    'Go',
    1002,
    'bool legacy_unmarshal_json_enum, APILevel api_level, StripEnumPrefix strip_enum_prefix',
    `${enumeration('APILevel', 'API_LEVEL_UNSPECIFIED API_OPEN API_HYBRID API_OPAQUE')}
    ${enumeration('StripEnumPrefix', 'UNSPECIFIED KEEP GENERATE_BOTH STRIP'.replaceAll(/\w+/g, 'STRIP_ENUM_PREFIX_$&'))}`,
  ),
]);

export function wellKnownText(path: string): string | null {
  const name = path.slice(0, -'.proto'.length);
  if (!path.endsWith('.proto') || !Object.hasOwn(DEFINITIONS, name)) return FEATURE_FILES.get(path) ?? null;
  return `syntax = "proto3"; package ${name.split('/').slice(0, -1).join('.')}; ${DEFINITIONS[name]}`;
}
