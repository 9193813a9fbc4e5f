/**
 * `chaos run`: many seeds on all cores, told as it goes on, with a verdict at the end.
 *
 * ```
 *  seeds ─▶ lanes (one process each) ─▶ tally      some seeds again, in another process: the trace must be the same
 * ```
 * Exit code 0 nothing found, 1 a violation, 2 the harness is broken, 130 Ctrl-C before anything was found. What was found counts from
 * the moment on when its seed has failed, whatever becomes of the search for a shorter schedule.
 */
import { mkdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { randomInt } from 'node:crypto';
import { inspect } from 'node:util';
import { ownProfile } from '../seed.ts';
import { buildId } from './build-id.ts';
import { announcePage, needsWritable } from './draw.ts';
import { seedText } from './options.ts';
import type { RunOptions } from './options.ts';
import { HarnessError, Pool } from './pool.ts';
import type { Worker } from './pool.ts';
import { saveReplay } from './save-replay.ts';
import type { SeedOutcome } from './seed-run.ts';
import { describeViolation, Tally } from './tally.ts';
import { WIDTH, wrap } from '../text.ts';
import { coreSeconds } from './worker.ts';

/** Exit codes of all chaos commands. */
export const EXIT = { nothing: 0, violation: 1, broken: 2, usage: 64, interrupted: 130 } as const;

/** Of so many seeds one is run twice. */
const TWICE_ONE_IN = 25;
const PROGRESS_MS = { terminal: 500, file: 10_000 } as const;
export const SEED_RANGE = 2 ** 44;

/** A seed that is to be run again, by another lane than the one that ran it. */
interface Again {
  readonly seed: string;
  readonly hash: string;
  readonly lane: number;
}

export interface RunParts {
  /** The program, which runs seeds when its argument is `worker`. */
  readonly entry: string;
  /** Runs the mutants that every campaign must catch; answers an exit code. */
  readonly canaries: (pool: Pool, jobs: number) => Promise<number>;
}

/** What the canaries' exit code says against the harness; null: nothing, or Ctrl-C came before they had ended. */
export function canaryTrouble(code: number): string | null {
  if (code === EXIT.nothing || code === EXIT.interrupted) return null;
  return code === EXIT.violation
    ? 'a canary was not caught: the checkers missed a planted bug'
    : 'the canaries gave no result; see the errors above';
}

/** Leaves the workers in the pool, unless the run ends early. */
export function runIn(pool: Pool, options: RunOptions, parts: RunParts): Promise<number> {
  return new Run(options, parts, pool).run();
}

export async function run(options: RunOptions, parts: RunParts): Promise<number> {
  const { html, out } = options;
  if (html !== undefined) {
    if (resolve(html, '..') === resolve(out)) mkdirSync(out, { recursive: true });
    needsWritable(html);
  }
  const pool = new Pool(parts.entry);
  try {
    return await runIn(pool, options, parts);
  } finally {
    pool.close();
  }
}

class Run {
  readonly #options: RunOptions;
  readonly #parts: RunParts;
  readonly #commit = buildId();
  readonly #tally: Tally;
  readonly #pool: Pool;
  /** With the core seconds that each had used before this run. */
  readonly #workers = new Map<Worker, number>();
  readonly #again: Again[] = [];
  readonly #started = performance.now();
  readonly #seeds: Iterator<string>;
  #isOver = false;
  #interrupted = false;
  #broken: string | null = null;
  #lastHash: string | undefined;
  /** What goes on besides seeds, for the line of progress. */
  #doing = '';

  constructor(options: RunOptions, parts: RunParts, pool: Pool) {
    this.#pool = pool;
    this.#options = options;
    this.#parts = parts;
    this.#tally = new Tally(ownProfile(options.shape)?.markers);
    this.#seeds = seedsOf(options.what, () => performance.now() - this.#started);
  }

  async run(): Promise<number> {
    const { json, quiet, what, canaries } = this.#options;
    const say = json ? process.stderr : process.stdout;
    const onSignal = (): void => this.#interrupt();
    process.on('SIGINT', onSignal).on('SIGTERM', onSignal);
    const isTerminal = say.isTTY;
    const tell = (): void => {
      // A line that wraps could not be overwritten.
      const line = this.#progress().slice(0, (say.columns || WIDTH) - 1);
      say.write(isTerminal ? `\r\u001b[K${line}` : `${line}\n`);
    };
    const timer = quiet ? null : setInterval(tell, isTerminal ? PROGRESS_MS.terminal : PROGRESS_MS.file);
    try {
      const jobs =
        what.kind === 'one' ? 1 : what.kind === 'count' ? Math.min(this.#options.jobs, what.seeds) : this.#options.jobs;
      await Promise.all(Array.from({ length: jobs }, (_, lane) => this.#lane(lane)));
      if (canaries && what.kind !== 'one' && !this.#isOver) this.#broken = await this.#judgeCanaries();
    } catch (error) {
      // Whatever it was, what ran so far is told.
      this.#broken ??= error instanceof HarnessError ? error.message : inspect(error);
      this.#end();
    } finally {
      if (timer !== null) clearInterval(timer);
      for (const { found } of this.#workers.keys()) if (found !== null) this.#count(found);
      // `flotilla` passes on a Ctrl-C that its terminal has sent here, too: that must not end what is told of it.
      if (!this.#interrupted) process.off('SIGINT', onSignal).off('SIGTERM', onSignal);
    }
    if (isTerminal && !quiet) say.write('\r\u001b[K');
    return this.#finish(say);
  }

  /** They are planted in a copy of the sources, for which there may be no room. */
  async #judgeCanaries(): Promise<string | null> {
    this.#doing = 'testing the checkers with planted bugs';
    try {
      return canaryTrouble(await this.#parts.canaries(this.#pool, this.#options.jobs));
    } catch (error) {
      return `the canaries could not be run: ${error instanceof Error ? error.message : String(error)}`;
    }
  }

  #finish(say: NodeJS.WriteStream): number {
    const cpu = this.#coreSeconds();
    const { json, what, html } = this.#options;
    const hash = what.kind === 'one' ? this.#lastHash : undefined;
    const interrupted = this.#interrupted;
    for (const { found, replay } of this.#tally.violations) say.write(`${describeViolation(found, replay)}\n\n`);
    const ending = interrupted ? 'interrupted' : this.#broken === null ? 'complete' : 'stopped';
    say.write(`${this.#tally.verdict(cpu, ending, hash)}\n`);
    if (this.#broken !== null) say.write(`${wrap(`harness failure: ${this.#broken}`)}\n`);
    if (html !== undefined && this.#tally.seeds > 0) announcePage(html);
    if (json) process.stdout.write(`${JSON.stringify({ ...this.#tally.report(cpu, hash), interrupted })}\n`);
    if (this.#broken !== null) return EXIT.broken;
    if (this.#tally.violations.length > 0) return EXIT.violation;
    return this.#interrupted ? EXIT.interrupted : EXIT.nothing;
  }

  #interrupt(): void {
    this.#interrupted = true;
    // A second time: without waiting for anything.
    process.once('SIGINT', () => process.exit(EXIT.interrupted));
    this.#end();
  }

  /** Nothing more is run, and what is under way is given up. */
  #end(): void {
    this.#isOver = true;
    this.#pool.close();
  }

  #progress(): string {
    const running = [...this.#workers.keys()].find(({ progress }) => progress !== null)?.progress ?? null;
    return this.#tally.progress(performance.now() - this.#started, this.#doing || running);
  }

  #coreSeconds(): number {
    return [...this.#workers].reduce((sum, [worker, before]) => sum + worker.coreSeconds - before, coreSeconds());
  }

  #use(worker: Worker): Worker {
    worker.onShrinking = (seed, left, runs) => {
      this.#doing = `shrinking ${seed}: ${left} actions after ${runs} runs`;
    };
    worker.onInterrupted = () => this.#interrupt();
    this.#workers.set(worker, worker.coreSeconds);
    return worker;
  }

  async #lane(lane: number): Promise<void> {
    const worker = this.#use(this.#pool.take());
    while (!this.#isOver) {
      const again = this.#takeAgain(lane);
      const seed = again?.seed ?? this.#takeSeed();
      if (seed === null) break;
      const { shape, shrinks, html } = this.#options;
      const task = { seed, shape, commit: this.#commit, ...(again === null ? { shrinks, html } : { shrinks: false }) };
      const outcome = await worker.run(task);
      if (outcome === null) return;
      if (again === null) this.#add(outcome, lane);
      else this.#compare(again, outcome);
    }
    this.#pool.release(worker);
    // Its own repetitions, when nobody else is left to run them.
    if (this.#again.length > 0 && !this.#isOver) await this.#leftOvers();
  }

  async #leftOvers(): Promise<void> {
    const { shape } = this.#options;
    const worker = this.#use(this.#pool.start());
    for (let again = this.#again.shift(); again !== undefined && !this.#isOver; again = this.#again.shift()) {
      const outcome = await worker.run({ seed: again.seed, shape, shrinks: false, commit: this.#commit });
      if (outcome !== null) this.#compare(again, outcome);
    }
  }

  #takeSeed(): string | null {
    const next = this.#seeds.next();
    return next.done === true ? null : next.value;
  }

  #takeAgain(lane: number): Again | null {
    const at = this.#again.findIndex((each) => each.lane !== lane);
    return at === -1 ? null : (this.#again.splice(at, 1)[0] ?? null);
  }

  #count(outcome: SeedOutcome): void {
    this.#tally.add(outcome);
    this.#lastHash = outcome.hash;
    if (outcome.violation === null) return;
    const { details, ...found } = outcome.violation;
    this.#tally.violations.push({ found, replay: saveReplay(this.#options.out, found.replay, details) });
  }

  #add(outcome: SeedOutcome, lane: number): void {
    const { twice, stop } = this.#options;
    this.#count(outcome);
    this.#doing = '';
    if (outcome.isUnrepeatable)
      this.#break(`replaying the decisions of seed ${outcome.seed} produced a different trace`);
    if (outcome.violation !== null) {
      if (stop) this.#end();
    } else if (twice || this.#tally.seeds % TWICE_ONE_IN === 0)
      this.#again.push({ seed: outcome.seed, hash: outcome.hash, lane });
  }

  #compare({ seed, hash }: Again, outcome: SeedOutcome): void {
    if (outcome.hash === hash) this.#tally.repeated += 1;
    else this.#break(`seed ${seed} is not deterministic: trace ${hash} in one process, ${outcome.hash} in another`);
  }

  #break(reason: string): void {
    this.#broken ??= reason;
    this.#end();
  }
}

function* seedsOf(what: RunOptions['what'], elapsedMs: () => number): Generator<string> {
  if (what.kind === 'one') return yield what.seed;
  if (what.kind === 'count') {
    for (let index = 0; index < what.seeds; index += 1) yield seedText(what.from + index);
    return;
  }
  for (let seed = what.from ?? randomInt(SEED_RANGE); elapsedMs() < what.minutes * 60_000; seed += 1)
    yield seedText(seed);
}
