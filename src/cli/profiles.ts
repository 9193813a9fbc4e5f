/** Named sets of connection options. The file may hold passwords, so only its owner can read it. */
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { renameOver } from '../platform/runtime/index.ts';
import { CliError, EXIT } from './exit-code.ts';
import { flotillaHome } from './local-cluster.ts';
import { connectionOptions } from './program-shared.ts';

/** Values as typed, by long option name. An option without a value is `true`. */
export type Profile = Readonly<Record<string, string | true>>;

export interface Profiles {
  current: string | null;
  readonly byName: Map<string, Profile>;
}

const FILE_BYTES_MAX = 1 << 20;

const profilesFile = (): string => join(flotillaHome(), 'profiles.json');
const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export function readProfiles(): Profiles {
  const file = profilesFile();
  if (!existsSync(file)) return { current: null, byName: new Map() };
  const invalid = (reason: string): CliError =>
    new CliError(EXIT.config, `cannot read ${file}: ${reason}`, 'correct or delete the file');
  if (statSync(file).size > FILE_BYTES_MAX) throw invalid(`it exceeds ${FILE_BYTES_MAX} bytes`);
  let json: unknown;
  try {
    json = JSON.parse(readFileSync(file, 'utf8').trim());
  } catch (error) {
    // The parser's message quotes the file, which could reveal a password.
    throw error instanceof SyntaxError ? invalid('it is not valid UTF-8 JSON') : error;
  }
  const { current = null, profiles } = isObject(json) ? json : {};
  if (!isObject(profiles) || (current !== null && typeof current !== 'string'))
    throw invalid('expected {"current": NAME, "profiles": {...}}');
  for (const [name, profile] of Object.entries(profiles))
    if (!isObject(profile) || Object.values(profile).some((value) => typeof value !== 'string' && value !== true))
      throw invalid(`the options of profile ${name} must be strings or true`);
  return { current, byName: new Map(Object.entries(profiles as Record<string, Profile>)) };
}

export function writeProfiles({ current, byName }: Profiles): void {
  const file = profilesFile();
  const text = `${JSON.stringify({ current, profiles: Object.fromEntries(byName) }, null, 2)}\n`;
  if (Buffer.byteLength(text) > FILE_BYTES_MAX)
    throw new CliError(EXIT.data, `${file} would exceed ${FILE_BYTES_MAX} bytes`, 'delete unused profiles');
  const temporary = `${file}.${process.pid}`;
  mkdirSync(flotillaHome(), { recursive: true, mode: 0o700 });
  try {
    writeFileSync(temporary, text, { mode: 0o600, flag: 'wx', flush: true });
    renameOver(temporary, file);
  } finally {
    rmSync(temporary, { force: true });
  }
}

export function requireProfile({ byName }: Profiles, name: string): Profile {
  const profile = byName.get(name);
  if (profile === undefined) throw new CliError(EXIT.data, `unknown profile "${name}"`, 'see `flotilla profile list`');
  return profile;
}

/** Fills in the connection options that the command line leaves out. */
export function applyProfile(command: Command): void {
  const {
    profile: named = process.env['FLOTILLA_PROFILE'] ?? '',
    bootstrap = process.env['FLOTILLA_BOOTSTRAP'] ?? '',
  } = command.opts<{ profile?: string; bootstrap?: string }>();
  // The credentials of the current profile must not be sent to another cluster.
  if (named === '' && bootstrap !== '') return;
  const profiles = readProfiles();
  const name = named === '' ? profiles.current : named;
  if (name === null) return;
  const options = connectionOptions();
  for (const [key, text] of Object.entries(requireProfile(profiles, name))) {
    const option = options.find((each) => each.name() === key);
    if (option === undefined)
      throw new CliError(
        EXIT.config,
        `profile ${name} has the unknown option "${key}"`,
        `remove it with \`flotilla profile set ${name} --unset ${key}\``,
      );
    const attribute = option.attributeName();
    if (command.getOptionValueSource(attribute) === 'cli') continue;
    const value = text === true ? !option.negate : (option.parseArg?.<unknown>(text, undefined) ?? text);
    command.setOptionValueWithSource(attribute, value, 'config');
  }
}
