/**
 * Who plays fate: draws a fault now and then while there is a storm, and restarts what has died, as a supervisor would. All that
 * it does is in its schedule.
 */
import type { Random } from '../../raft/index.ts';
import type { Schedule } from '../schedule/index.ts';
import { duration } from './harm.ts';
import type { NodeFaultContext } from './harm.ts';
import type { CampaignShape } from './shape.ts';

/** What a fault is given, for these nodes and this budget. */
type ContextOf<Cluster, Budget> = NodeFaultContext & { readonly cluster: Cluster; readonly budget: Budget };

export interface NemesisParts<Cluster, Budget, Name extends string> {
  readonly cluster: Cluster;
  readonly shape: Pick<CampaignShape, 'pace' | 'storms'> & { readonly faults: readonly Name[] };
  readonly faults: Readonly<Record<Name, (context: ContextOf<Cluster, Budget>) => void>>;
  readonly random: Random;
  readonly budget: Budget;
  readonly schedule: Pick<Schedule, 'act'>;
}

/** A process that ended itself is started again after so many virtual milliseconds. */
const SUPERVISOR_MS = 200;
/** … and after so many when it has ended itself more often than that within a minute: what ails it does not pass by itself. */
const AILING_MS = 10_000;
const ENDS_A_MINUTE_MAX = 12;
/** In a calm somebody looks so often whether a process is gone that nobody was told of: one killed at a step that came late. */
const CALM_LOOK_MS = 10_000;
/** The cluster works undisturbed for so long first. */
const FIRST_MS = 300;

export class Nemesis<
  Cluster extends NodeFaultContext['cluster'],
  Budget extends NodeFaultContext['budget'],
  Name extends string,
> {
  readonly #parts: NemesisParts<Cluster, Budget, Name>;
  readonly #context: Omit<ContextOf<Cluster, Budget>, 'act'>;
  #isOver = false;
  /** When a node that has died is to come back. */
  readonly #backAt = new Map<number, number>();
  /** Who is dead and stays so, whatever was planned. */
  dead: readonly number[] = [];
  /** Faults that did something, at once or later. */
  readonly counts = new Map<Name, number>();

  constructor(parts: NemesisParts<Cluster, Budget, Name>) {
    this.#parts = parts;
    const { cluster, random, budget } = parts;
    this.#context = {
      cluster,
      random,
      budget,
      later: (delay, then) =>
        this.#after(delay, () => {
          if (!this.#isOver) then();
        }),
      restart: (node, after) => {
        this.#backAt.set(node, cluster.world.now() + after);
        this.#after(this.#isOver ? 0 : after, () => this.#start(node));
      },
    };
  }

  /** From now on there are faults, until {@link end}. */
  begin(): void {
    const { cluster, shape, random } = this.#parts;
    cluster.onEnd = (node) => this.#onEnd(node);
    cluster.onStopped = (node) => this.#after(this.#isOver ? 1 : duration(random, 20, 3000), () => this.#start(node));
    cluster.onSharedPowerLoss = (node) => {
      if (!this.#isOver) this.#context.restart(node, duration(random, 50, 4000));
    };
    const since = cluster.world.now();
    // A short storm has only two or three faults, and commits stop at the first.
    const opening = shape.faults.find((name) => name === 'fail-in-commit');
    // Without faults a storm is for the users alone, who are busy then.
    for (const { from, until } of shape.faults.length > 0 ? shape.storms : [])
      this.#after(FIRST_MS + from, () => this.#next(since + FIRST_MS + until, opening));
    this.#superviseLater(since);
  }

  /** No new harm; processes that end themselves are still started again. */
  end(): void {
    this.#isOver = true;
  }

  #after(delay: number, then: () => void): void {
    const { world } = this.#parts.cluster;
    world.decide(world.now() + delay, then);
  }

  /** Else a process that dies late would be missing for the rest of a calm, which may be half an hour. */
  #superviseLater(since: number): void {
    const { cluster, shape } = this.#parts;
    this.#after(CALM_LOOK_MS, () => {
      if (this.#isOver) return;
      const at = cluster.world.now() - since - FIRST_MS;
      const isCalm = shape.storms.every(({ from, until }) => at < from || at >= until + CALM_LOOK_MS);
      const isAwaited = (node: number): boolean => (this.#backAt.get(node) ?? 0) >= cluster.world.now();
      for (const node of isCalm ? cluster.dead() : [])
        if (!cluster.machine(node).running && !isAwaited(node)) this.#start(node);
      this.#superviseLater(since);
    });
  }

  #next(until: number, wanted?: Name): void {
    const { cluster, shape, random } = this.#parts;
    if (this.#isOver || cluster.world.now() >= until) return;
    const name = wanted ?? shape.faults[random.below(shape.faults.length)];
    if (name !== undefined) this.#parts.faults[name]({ ...this.#context, act: this.#actOf(name) });
    this.#after(-shape.pace * Math.log(1 - random.fraction()), () => this.#next(until));
  }

  /** The first thing that is done counts the fault. */
  #actOf(name: Name): NodeFaultContext['act'] {
    let isCounted = false;
    return (deed) => {
      const isDone = this.#parts.schedule.act(deed);
      if (isDone && !isCounted) this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
      isCounted ||= isDone;
      return isDone;
    };
  }

  #start(node: number): void {
    if (!this.dead.includes(node)) this.#parts.schedule.act({ kind: 'start', node });
  }

  /** It ended by itself (a failed sync, a full disk) or refused to start; a disk that it cannot read is replaced. */
  #onEnd(node: number): void {
    const { cluster, budget, schedule } = this.#parts;
    if (budget.mayReplace(node) && cluster.ends.at(-1)?.isData === true)
      // Not now: decisions of an instant come before its events, and this is one.
      this.#after(SUPERVISOR_MS / 2, () => schedule.act({ kind: 'wipe', node }));
    this.#after(this.#isAiling(node) ? AILING_MS : SUPERVISOR_MS, () => this.#start(node));
  }

  #isAiling(node: number): boolean {
    const { ends, world } = this.#parts.cluster;
    const since = world.now() - 60_000;
    const theirs = ends.slice(-100).filter((end) => end.node === node && end.at > since);
    return theirs.length > ENDS_A_MINUTE_MAX;
  }
}
