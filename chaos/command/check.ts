/**
 * `chaos check`: what CI runs of this suite.
 *
 * ```
 *  chaos/regressions/*.json (each passes) ─▶ canaries (each is caught) ─▶ seeds: default, then every other profile
 * ```
 * The seeds begin at `--from`, or else depend on the commit. All three parts use the same workers. Exit codes as of `chaos run`.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { inWords } from '../checkers/index.ts';
import { packageRoot } from '../mutants/index.ts';
import { PROFILE_NAMES } from '../nemesis/index.ts';
import { readReplay } from '../schedule/index.ts';
import { OWN_PROFILES } from '../seed.ts';
import type { AnyShape } from '../seed.ts';
import { buildId } from './build-id.ts';
import { parsed, readRunOptions, UsageError } from './options.ts';
import type { RunOptions } from './options.ts';
import { Pool } from './pool.ts';
import { canaryTrouble, EXIT, runIn } from './run.ts';
import type { RunParts } from './run.ts';

const SEEDS = 24;
/** Of each other profile. Those of the embedded log are short, and those of `growth` long. */
const PROFILE_SEEDS = 2;
const OWN_SEEDS: Readonly<Record<string, number>> = { log: 8, growth: 1 };
/** A seed of `year` takes as long as dozens of others. */
const OTHER_PROFILES = [...PROFILE_NAMES, ...Object.keys(OWN_PROFILES)].filter(
  (name) => name !== 'default' && name !== 'year',
);

/** The mix of profiles that `check` runs by default, scaled to `seeds` of the default profile. */
export function seedShares(seeds: number): readonly { readonly profile: string; readonly count: number }[] {
  const countOf = (profile: string): number => Math.ceil(((OWN_SEEDS[profile] ?? PROFILE_SEEDS) * seeds) / SEEDS);
  return [
    { profile: 'default', count: seeds },
    ...OTHER_PROFILES.map((profile) => ({ profile, count: countOf(profile) })),
  ];
}

export async function check(args: readonly string[], cores: number, parts: RunParts): Promise<number> {
  const started = performance.now();
  const values = parsed(args, { seeds: { type: 'string' }, from: { type: 'string' }, jobs: { type: 'string' } });
  const seeds = String(values['seeds'] ?? SEEDS);
  const from = String(values['from'] ?? seedOfBuild());
  const optionsWith = (...more: readonly string[]): RunOptions =>
    readRunOptions([...more, '--from', from, '--no-canaries', '--jobs', String(values['jobs'] ?? cores)], cores);
  const options = optionsWith('--seeds', seeds);
  const pool = new Pool(parts.entry);
  const runSeeds = async (...selection: readonly string[]): Promise<number> => {
    const result = await runIn(pool, optionsWith(...selection), parts);
    if (result !== EXIT.nothing && result !== EXIT.interrupted)
      process.stderr.write(`repeat: npx flotilla chaos run ${selection.join(' ')} --from ${from} --no-canaries\n`);
    return result;
  };
  try {
    const regressions = await replayAll(join(packageRoot(), 'chaos', 'regressions'), pool);
    if (regressions !== EXIT.nothing) return regressions;
    const canaries = await parts.canaries(pool, options.jobs);
    if (canaries !== EXIT.nothing) {
      process.stderr.write(`${canaryTrouble(canaries) ?? 'interrupted'}\n`);
      return canaries === EXIT.interrupted ? EXIT.interrupted : EXIT.broken;
    }
    const spent = (performance.now() - started) / 1000;
    process.stdout.write(`canaries caught after ${spent.toFixed(0)} s; running ${seeds} seeds starting at ${from}\n`);
    const brokers = await runSeeds('--seeds', seeds);
    if (brokers !== EXIT.nothing) return brokers;
    for (const profile of OTHER_PROFILES) {
      const count = String(Math.min(OWN_SEEDS[profile] ?? PROFILE_SEEDS, Number(seeds)));
      process.stdout.write(`running ${count} seeds of the ${profile} profile\n`);
      const result = await runSeeds('--profile', profile, '--seeds', count);
      if (result !== EXIT.nothing) return result;
    }
    return EXIT.nothing;
  } finally {
    pool.close();
  }
}

/** Every commit has other seeds, and the same on every machine: who sees a red check sees it again. */
function seedOfBuild(): string {
  const [commit = '1'] = /^[0-9a-f]{1,10}/.exec(buildId()) ?? [];
  return commit;
}

/** An installed package has none: they are for who changes the code. */
async function replayAll(folder: string, pool: Pool): Promise<number> {
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => name.endsWith('.json')) : [];
  let failed = 0;
  for (const name of names.sort()) {
    const file = readReplay(readFileSync(join(folder, name), 'utf8'));
    if (typeof file === 'string') throw new UsageError(`${join(folder, name)}: ${file}`);
    const { seed, shape, decisions } = file;
    const outcome = await pool.run({ seed, shape: { shape: shape as AnyShape }, decisions });
    if (outcome === null) return EXIT.interrupted;
    const { misfits, violation } = outcome;
    if (violation === null && misfits === 0) continue;
    failed += 1;
    const problem =
      violation === null
        ? `${misfits} of ${decisions.length} decisions no longer apply: record it again, or replace it with a test`
        : `${inWords(violation.replay.invariant)}\n  ${violation.replay.text}`;
    process.stderr.write(`regression ${name}: ${problem}\n`);
    process.stderr.write(`replay: npx flotilla chaos replay chaos/regressions/${name} --html run.html\n`);
  }
  process.stdout.write(`regressions: ${names.length - failed} of ${names.length} pass\n`);
  return failed === 0 ? EXIT.nothing : EXIT.violation;
}
