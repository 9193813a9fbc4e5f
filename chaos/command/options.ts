/**
 * The command line of `flotilla chaos`, read and checked before anything runs. What is wrong with it is a text that names what
 * there is.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { seededRandom } from '../../raft/index.ts';
import { SIZE_NAMES } from '../cluster/index.ts';
import { drawAdapters, SCENARIO_NAMES } from '../adapters/index.ts';
import { SMALL_LOG_SIZES } from '../machine/index.ts';
import type { LogShape } from '../machine/index.ts';
import { drawShape, FAULT_NAMES, LEFT_OUT, PROFILE_NAMES } from '../nemesis/index.ts';
import type { FixedShape } from '../nemesis/index.ts';
import { GROWTH_NODES_MAX, invalidGrowthShape } from '../growth/index.ts';
import type { GrowthShape } from '../growth/index.ts';
import { invalidRegionsShape, REGIONS_NODES_MIN } from '../regions/index.ts';
import type { RegionsShape } from '../regions/index.ts';
import { OWN_PROFILES, ownProfile } from '../seed.ts';
import type { AnyShape, OwnProfile, OwnShape, SeedShape } from '../seed.ts';
import { drawTiering } from '../tier/index.ts';
import { invalidYearShape } from '../year/index.ts';
import type { YearShape } from '../year/index.ts';

/** Bad usage; the message is the user's. Exit code 64. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

export interface RunOptions {
  readonly what:
    | { readonly kind: 'one'; readonly seed: string }
    | { readonly kind: 'count'; readonly seeds: number; readonly from: number }
    | { readonly kind: 'minutes'; readonly minutes: number; readonly from: number | null };
  readonly shape: SeedShape;
  readonly jobs: number;
  /** Each seed twice, in two processes; else some. */
  readonly twice: boolean;
  /** End with the first violation. */
  readonly stop: boolean;
  readonly shrinks: boolean;
  readonly canaries: boolean;
  /** Where replay files go. */
  readonly out: string;
  /** Where the timeline of the one seed goes. */
  readonly html?: string;
  readonly json: boolean;
  /** No progress. */
  readonly quiet: boolean;
}

const SEED = /^[0-9a-f]{1,12}$/;
const NODES_MAX = 7;
const JOBS_MAX = 256;

/** @param cores default of `--jobs` */
export function readRunOptions(args: readonly string[], cores: number): RunOptions {
  // The file name after --html is optional.
  const filled = args.map((arg, at) => (arg === '--html' && (args[at + 1] ?? '-').startsWith('-') ? '--html=' : arg));
  const values = parsed(filled, {
    seeds: { type: 'string' },
    seed: { type: 'string' },
    minutes: { type: 'string' },
    from: { type: 'string' },
    profile: { type: 'string' },
    faults: { type: 'string' },
    nodes: { type: 'string' },
    shape: { type: 'string' },
    ms: { type: 'string' },
    jobs: { type: 'string' },
    out: { type: 'string' },
    html: { type: 'string' },
    output: { type: 'string', short: 'o' },
    twice: { type: 'boolean' },
    stop: { type: 'boolean' },
    quiet: { type: 'boolean' },
    'no-shrink': { type: 'boolean' },
    'no-canaries': { type: 'boolean' },
  });
  const text = (key: string): string | undefined => values[key] as string | undefined;
  const what = whatToRun(text('seed'), text('seeds'), text('minutes'), text('from'));
  const html = text('html');
  if (html !== undefined && what.kind !== 'one') throw new UsageError('--html draws one run; add --seed');
  return {
    what,
    ...(html !== undefined &&
      what.kind === 'one' && { html: html || join(text('out') ?? '.', `run-${what.seed}.html`) }),
    shape: readShape(text),
    jobs: whole('--jobs', text('jobs'), 1, JOBS_MAX) ?? cores,
    twice: values['twice'] === true,
    stop: values['stop'] === true,
    shrinks: values['no-shrink'] !== true,
    canaries: values['no-canaries'] !== true,
    out: text('out') ?? '.',
    json: readOutput(text('output')),
    quiet: values['quiet'] === true,
  };
}

/** Options of any chaos command; what is unknown is a {@link UsageError} that lists what there is. */
export function parsed(
  args: readonly string[],
  options: Readonly<
    Record<string, { readonly type: 'string' | 'boolean'; readonly short?: string; readonly multiple?: boolean }>
  >,
  positionals = 0,
): Readonly<Record<string, string | boolean | readonly string[] | undefined>> {
  try {
    const found = parseArgs({ args: [...args], options, allowPositionals: positionals > 0 });
    return { ...found.values, positionals: found.positionals } as Record<string, string | boolean | readonly string[]>;
  } catch (error) {
    const said = error instanceof Error ? (error.message.split(/\.\s/)[0] ?? '') : String(error);
    const reason = said.replace('argument is ambiguous', 'needs a value, but the next argument starts with a dash');
    const known = Object.keys(options).map((name) => `--${name}`);
    throw new UsageError(`${reason}; the options are ${known.join(', ')}`, { cause: error });
  }
}

export function readOutput(text: string | undefined): boolean {
  if (text === undefined || text === 'text') return false;
  if (text === 'json') return true;
  throw new UsageError(`invalid --output ${text}; use text or json`);
}

/** Null when it is absent. Both ends are included. */
export function whole(name: string, text: string | undefined, least: number, most: number): number | null {
  if (text === undefined) return null;
  const value = Number(text);
  if (!/^\d+$/.test(text) || value < least || value > most)
    throw new UsageError(`invalid ${name} ${text}; use an integer from ${least} to ${most}`);
  return value;
}

/** A seed is a number in hexadecimal. */
export function readSeed(text: string): number {
  const lower = text.toLowerCase();
  if (!SEED.test(lower)) throw new UsageError(`invalid seed ${text}; use 1 to 12 hexadecimal digits, such as 8f3a`);
  return Number.parseInt(lower, 16);
}

export function seedText(seed: number): string {
  return seed.toString(16);
}

function whatToRun(
  seed: string | undefined,
  seeds: string | undefined,
  minutes: string | undefined,
  from: string | undefined,
): RunOptions['what'] {
  if ([seed, seeds, minutes].filter((each) => each !== undefined).length > 1)
    throw new UsageError('use only one of --seed, --seeds and --minutes');
  if (seed !== undefined) return { kind: 'one', seed: seedText(readSeed(seed)) };
  const first = from === undefined ? null : readSeed(from);
  const count = whole('--seeds', seeds, 1, 1_000_000_000);
  if (count !== null) return { kind: 'count', seeds: count, from: first ?? 1 };
  return { kind: 'minutes', minutes: readMinutes(minutes), from: first };
}

/** Default ten. */
export function readMinutes(text = '10'): number {
  const value = Number(text);
  if (!(value > 0 && value <= 100_000))
    throw new UsageError(`invalid --minutes ${text}; use a number above 0 and at most 100000`);
  return value;
}

function readShape(text: (key: string) => string | undefined): SeedShape {
  const profile = text('profile');
  checkNames('profile', profile === undefined ? [] : [profile], [...PROFILE_NAMES, ...Object.keys(OWN_PROFILES)]);
  const faults = text('faults')?.split(',');
  const shape = text('shape');
  const own = ownProfile({ profile, shape: shape === undefined ? {} : readFixed(shape) } as SeedShape);
  checkNames('fault', faults ?? [], own?.faults ?? FAULT_NAMES);
  const nodesMin = profile === 'regions' ? REGIONS_NODES_MIN : 1;
  const nodes = whole('--nodes', text('nodes'), nodesMin, profile === 'growth' ? GROWTH_NODES_MAX : NODES_MAX);
  const milliseconds = whole('--ms', text('ms'), 1, 3_600_000);
  return {
    ...(profile === undefined ? {} : { profile: profile as AnyShape['profile'] }),
    ...(faults === undefined ? {} : { faults }),
    ...(nodes === null ? {} : { nodes }),
    ...(milliseconds === null ? {} : { milliseconds }),
    ...(shape === undefined ? {} : { shape: own === null ? readCampaignShape(shape) : readOwnShape(shape, own) }),
  };
}

/** Names are checked; whether sizes fit each other, the cluster says. */
function readCampaignShape(text: string): FixedShape {
  const shape = readFixed(text) as FixedShape;
  // A drawn one has everything that there is.
  const { workload, ...known } = drawShape(seededRandom('known'), { profile: 'queues', shape: { workers: 2 } });
  checkNames('shape parameter', Object.keys(shape), [...Object.keys(known), 'workload']);
  checkNames('workload parameter', Object.keys(shape.workload ?? {}), Object.keys(workload));
  checkNames('queue parameter', Object.keys(shape.workload?.queues ?? {}), Object.keys(workload.queues ?? {}));
  checkNames('adapter parameter', Object.keys(shape.adapters ?? {}), Object.keys(drawAdapters(seededRandom('known'))));
  checkNames('tiering parameter', Object.keys(shape.tiering ?? {}), Object.keys(drawTiering(seededRandom('known'))));
  checkNames('scenario', shape.adapters?.scenarios ?? [], SCENARIO_NAMES);
  checkNames('size', Object.keys(shape.sizes ?? {}), SIZE_NAMES);
  for (const [name, bytes] of Object.entries(shape.sizes ?? {}))
    whole(`size ${name}`, JSON.stringify(bytes), 1, 2 ** 30);
  checkNames('fault', shape.faults ?? [], FAULT_NAMES);
  checkNames('profile', shape.profile === undefined ? [] : [shape.profile], PROFILE_NAMES);
  checkNames('leftOut value', shape.leftOut === undefined ? [] : [shape.leftOut], LEFT_OUT);
  return shape;
}

function readOwnShape(text: string, profile: OwnProfile<AnyShape>): Partial<OwnShape> {
  const shape = readFixed(text) as Partial<OwnShape>;
  const known = profile.draw(seededRandom('known'));
  checkNames('shape parameter', Object.keys(shape), Object.keys(known));
  checkNames('fault', shape.faults ?? [], profile.faults);
  if (known.profile === 'log') checkLogShape(shape as Partial<LogShape>);
  let invalid = known.profile === 'year' ? invalidYearShape(shape as Partial<YearShape>) : null;
  if (known.profile === 'growth') invalid = invalidGrowthShape(shape as Partial<GrowthShape>);
  if (known.profile === 'regions') invalid = invalidRegionsShape(shape as Partial<RegionsShape>);
  if (invalid !== null) throw new UsageError(`invalid --shape: ${invalid}`);
  return shape;
}

function checkLogShape(shape: Partial<LogShape>): void {
  checkNames('size', Object.keys(shape.sizes ?? {}), Object.keys(SMALL_LOG_SIZES));
  const { profile: _profile, faults: _faults, creepMs: _creepMs, sizes, ...numbers } = shape;
  for (const [name, value] of Object.entries({ ...numbers, ...sizes })) {
    const least = [
      'stores',
      'plainLogs',
      'padding',
      'upgrades',
      'divergences',
      'migrations',
      'canaries',
      'recoveries',
      'stallMs',
      'blockMs',
      'rotEveryMs',
      'clients',
      'tailBytes',
    ].includes(name)
      ? 0
      : 1;
    whole(
      name,
      JSON.stringify(value),
      least,
      ['nodes', 'voters', 'stores', 'plainLogs', 'clients'].includes(name) ? NODES_MAX : 2 ** 30,
    );
  }
}

function checkNames(what: string, names: readonly string[], known: readonly string[]): void {
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new UsageError(`unknown ${what} ${unknown}; use one of ${known.join(', ')}`);
}

/** What is not drawn. */
export function readFixed(text: string): object {
  try {
    const value: unknown = JSON.parse(text);
    if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value;
  } catch {
    // Said below: it is no JSON object.
  }
  throw new UsageError(`invalid --shape ${text}; use a JSON object, such as {"flush":"os"}`);
}
