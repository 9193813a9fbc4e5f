/**
 * Settings from where they are written: a file (flat keys or nested ones), FLOTILLA_* variables over it, flags over
 * these. Every key is checked; a problem names key, value, place, and what is allowed.
 */
import { nearest } from './nearest.ts';
import { describeAllowed, describeMeaning, parseSetting } from './setting.ts';
import type { Setting, SettingValue } from './setting.ts';
import { SETTINGS } from './settings.ts';
import type { SettingKey } from './settings.ts';
import { translateServerProperties } from './server-properties.ts';

/** One value as it was written, and where: shown in messages. */
interface Written {
  readonly key: string;
  readonly text: string;
  readonly place: string;
}

/** Parsed YAML, or a Kafka `server.properties`. */
type ConfigFile = { readonly name: string } & (
  | { readonly content: unknown }
  | { readonly properties: ReadonlyMap<string, string> }
);

export interface SettingSources {
  /** With several files, later ones override earlier ones key by key. */
  readonly file: ConfigFile | readonly ConfigFile[] | null;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** `key=value` of -X / --config, and of flags that stand for a key; the last one of a key wins. */
  readonly flags: readonly string[];
}

export type Settings = Readonly<Record<SettingKey, SettingValue>>;

/** A setting as it is in force. */
export interface SettingInForce {
  readonly key: SettingKey;
  /** Lists with commas; null: none, or a secret. */
  readonly value: string | null;
  /** Where it was written: a file, a variable, `--config`; `default`. */
  readonly place: string;
}
export interface ReadSettings {
  readonly kind: 'settings';
  readonly settings: Settings;
  readonly places: ReadonlyMap<string, string>;
  /** About the keys of a `server.properties` that were not used. */
  readonly warnings: readonly string[];
}
export type SettingsResult = ReadSettings | { readonly kind: 'invalid'; readonly problems: readonly string[] };

const PREFIX = 'FLOTILLA_';
/** Variables of the CLI, not of a node. */
const NOT_SETTINGS = [
  'FLOTILLA_BOOTSTRAP',
  'FLOTILLA_PROFILE',
  'FLOTILLA_SASL_PASSWORD',
  'FLOTILLA_HOME',
  'FLOTILLA_DEBUG',
  'FLOTILLA_TEST_THRESHOLDS',
];
/** Kubernetes and Docker links set NAME_PORT=tcp://…, so a Service named flotilla-admin collides with FLOTILLA_ADMIN_PORT. */
const SERVICE_LINK_VALUE = /^(tcp|udp|sctp):\/\//;
const SERVICE_LINK_NAME = /_SERVICE_(HOST|PORT)(_|$)|_PORT_\d+_(TCP|UDP|SCTP)(_|$)/;
/** Kafka broker settings that have another name here. */
const KAFKA_EQUIVALENTS: ReadonlyMap<string, string> = new Map([
  ['authorizer.class.name', 'authorizer=true'],
  ['broker.id', 'node.id'],
  ['broker.rack', 'rack'],
  ['log.dir', 'data.dir'],
  ['log.dirs', 'data.dir'],
  ['log.retention.hours', 'log.retention.ms'],
  ['log.retention.minutes', 'log.retention.ms'],
  ['controller.quorum.voters', 'voters'],
]);

function variableOf(key: string): string {
  return PREFIX + key.toUpperCase().replaceAll(/[.-]/g, '_');
}

function flatten(content: unknown, prefix: string, place: string, into: Written[]): string | null {
  if (content === null || content === undefined) return null;
  // YAML reads an unquoted 0123 as 123. An empty value is refused.
  if (isKey(prefix) && 'secret' in SETTINGS[prefix] && typeof content !== 'string')
    return flatten('', prefix, place, into);
  if (typeof content !== 'object' || Array.isArray(content)) {
    const text = Array.isArray(content) ? content.join(',') : `${content as string | number | boolean}`;
    into.push({ key: prefix, text, place });
    return null;
  }
  for (const [key, value] of Object.entries(content)) {
    const problem = flatten(value, prefix === '' ? key : `${prefix}.${key}`, place, into);
    if (problem !== null) return problem;
  }
  return null;
}

/** Other programs share the environment, so a FLOTILLA_* variable that is not a setting is a warning rather than an error. */
export function readEnvironment(environment: SettingSources['environment']): {
  readonly values: readonly Written[];
  readonly warnings: readonly string[];
} {
  const variables = new Map(Object.keys(SETTINGS).map((key) => [variableOf(key), key]));
  const values: Written[] = [];
  const warnings: string[] = [];
  const links: string[] = [];
  for (const [name, text] of Object.entries(environment)) {
    if (!name.startsWith(PREFIX) || text === undefined || NOT_SETTINGS.includes(name)) continue;
    const key = variables.get(name);
    // Kubernetes passes a label that the pod lacks as an empty variable.
    if (key === 'rack' && text === '') continue;
    if (name.endsWith('_PORT') && SERVICE_LINK_VALUE.test(text)) links.push(name);
    else if (key !== undefined) values.push({ key, text, place: name });
    else if (SERVICE_LINK_NAME.test(name)) links.push(name);
    else warnings.push(`ignoring unknown variable ${name}${didYouMean(name, [...variables.keys()])}`);
  }
  if (links.length > 0) warnings.push(`ignoring Kubernetes service variables: ${links.join(', ')}`);
  return { values, warnings };
}

function written(
  sources: SettingSources,
  warnings: string[],
): { readonly all: readonly Written[]; readonly problems: readonly string[] } {
  const all: Written[] = [];
  const problems: string[] = [];
  const files = [sources.file ?? []].flat();
  for (const file of files) {
    if ('properties' in file) {
      const others = written({ ...sources, file: files.filter((each) => 'content' in each) }, []).all;
      const translated = translateServerProperties(file.properties, new Set(others.map(({ key }) => key)));
      problems.push(...translated.problems.map((text) => `${file.name}: ${text}`));
      warnings.push(...translated.warnings.map((text) => `${file.name}: ${text}`));
      flatten(translated.settings, '', file.name, all);
      continue;
    }
    const { name, content } = file;
    if (content !== null && (typeof content !== 'object' || Array.isArray(content))) {
      problems.push(`${name}: expected keys and values, such as "node.id: 1"`);
    } else flatten(content, '', name, all);
  }
  all.push(...readEnvironment(sources.environment).values);
  for (const flag of sources.flags) {
    const at = flag.indexOf('=');
    if (at <= 0) problems.push(`--config ${flag}: expected key=value`);
    else all.push({ key: flag.slice(0, at), text: flag.slice(at + 1), place: '--config' });
  }
  return { all, problems };
}

function didYouMean(name: string, known: readonly string[]): string {
  const candidate = nearest(name, known);
  return candidate === null ? '' : `; did you mean ${candidate}?`;
}

function isKey(key: string): key is SettingKey {
  return Object.hasOwn(SETTINGS, key);
}

/** Reads and checks everything; all problems at once. */
export function readSettings(sources: SettingSources): SettingsResult {
  const warnings: string[] = [];
  const { all, problems: found } = written(sources, warnings);
  const problems = [...found];
  const values = new Map<SettingKey, SettingValue>();
  const places = new Map<string, string>();
  for (const { key, text, place } of all) {
    if (!isKey(key)) {
      const equivalent = KAFKA_EQUIVALENTS.get(key);
      const hint = equivalent === undefined ? didYouMean(key, Object.keys(SETTINGS)) : `; use ${equivalent}`;
      problems.push(`${place}: unknown setting "${key}"${hint}`);
      continue;
    }
    const parsed = parseSetting(SETTINGS[key].kind, text);
    if ('reason' in parsed) problems.push(`${place}: ${key} is "${text}"; expected ${parsed.reason}`);
    else {
      values.set(key, parsed.value);
      places.set(key, place);
    }
  }
  const settings: Record<string, SettingValue> = {};
  for (const [key, setting] of Object.entries(SETTINGS) as readonly (readonly [SettingKey, Setting])[]) {
    settings[key] = values.get(key) ?? defaultOf(setting);
  }
  if (problems.length > 0) return { kind: 'invalid', problems };
  return { kind: 'settings', settings: settings as Settings, places, warnings };
}

function defaultOf(setting: Setting): SettingValue {
  if (setting.default === null) return null;
  const parsed = parseSetting(setting.kind, setting.default);
  return 'value' in parsed ? parsed.value : null;
}

/** All settings, in the order of their table. */
export function settingsInForce({ settings, places }: ReadSettings): readonly SettingInForce[] {
  return (Object.entries(settings) as readonly (readonly [SettingKey, SettingValue])[]).map(([key, value]) => ({
    key,
    value: value === null || 'secret' in SETTINGS[key] ? null : String(value),
    place: places.get(key) ?? 'default',
  }));
}

/** A table of all settings for help: key, default, allowed, doc. */
export function describeSettings(): readonly {
  readonly key: string;
  readonly default: string;
  readonly allowed: string;
  readonly doc: string;
}[] {
  return (Object.entries(SETTINGS) as readonly (readonly [string, Setting])[]).map(([key, setting]) => ({
    key,
    default: setting.default ?? '',
    allowed: describeAllowed(setting.kind),
    doc: describeMeaning(setting),
  }));
}
