/** One mirror on one node: starts and stops its fetcher and, on the controller, its supervisor, as the metadata changes. */
import { mirrorErrorOf } from '../../cluster/metadata/index.ts';
import type { Mirror, MirrorPhase } from '../../cluster/metadata/index.ts';
import { gauge } from '../../platform/metrics/index.ts';
import type { MetricSample } from '../../platform/metrics/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import type { MirrorHost } from '../service.ts';
import { CommitCopier } from './commit-copier.ts';
import { Fetcher } from './fetcher.ts';
import type { FetchBudget } from './fetcher.ts';
import { ledProgress } from './progress.ts';
import type { NodeProgress } from './progress.ts';
import { openSource, sourceError } from './source.ts';
import type { Source } from './source.ts';
import { stateOf } from './status.ts';
import { Supervisor } from './supervisor.ts';
import type { Supervision } from './supervisor.ts';

const COPYING: readonly MirrorPhase[] = ['running', 'catching-up'];
const REOPEN_MS = 5000;
const TOPICS_REPORTED_MAX = 1000;

/** Work with its own connections to the source, for one version of a mirror. */
interface Task {
  readonly version: number;
  stop(): void;
}

export class MirrorRunner {
  readonly #host: MirrorHost;
  readonly #budget: FetchBudget;
  #mirror: Mirror;
  #fetching: Task | null = null;
  #fetcher: Fetcher | null = null;
  #supervising: Task | null = null;
  #supervision: (Supervision & { readonly since: number }) | null = null;

  constructor(host: MirrorHost, budget: FetchBudget, mirror: Mirror) {
    this.#host = host;
    this.#budget = budget;
    this.#mirror = mirror;
  }

  reconcile(mirror: Mirror): void {
    const host = this.#host;
    const { phase, version } = mirror;
    const isController = host.metadataLeader === host.options.config.node;
    if (isController) this.#logChanges(mirror);
    this.#mirror = mirror;
    if (this.#fetching?.version !== version) this.#stopFetching();
    if (this.#supervising?.version !== version || !isController) this.#stopSupervising();
    if (COPYING.includes(phase))
      this.#fetching ??= this.#start((source) => {
        this.#fetcher = new Fetcher(host, source, this.#budget, mirror);
        return this.#fetcher.run();
      });
    const since = host.options.ports.clock.wallNow();
    const state = isController
      ? (this.#supervision ?? { commits: new CommitCopier(host), error: null, waitingFor: null, unapplied: [], since })
      : null;
    this.#supervision = state;
    if (state === null) return;
    if (phase === 'paused' || phase === 'promoted') state.error = null;
    else this.#supervising ??= this.#start((source) => new Supervisor(host, source, mirror, state).run());
  }

  close(): void {
    this.#stopFetching();
    this.#stopSupervising();
  }

  /**
   * A new controller asks the source until its first pass, which a paused mirror never makes. Null if that fails, and on any node but
   * the controller.
   */
  async copiesGroup(group: string): Promise<boolean | null> {
    if (this.#supervision === null) return null;
    const [{ commits }, mirror] = [this.#supervision, this.#mirror];
    const known = commits.copies(group);
    if (known !== null) return known;
    let source: Source | null = null;
    try {
      source = await openSource(this.#host.options, mirror.name, mirror.settings);
      return await commits.wouldCopy(source, mirror, group);
    } catch (error) {
      const fields = { mirror: mirror.name, error: sourceError(error) };
      this.#host.options.ports.log.log('warn', 'mirror cannot read its source', fields);
      return null;
    } finally {
      source?.client.close();
    }
  }

  progress(): NodeProgress {
    const state = this.#supervision;
    const supervisor = state && {
      error: state.error,
      waitingFor: state.waitingFor,
      commitsCopiedAt: state.commits.copiedAt,
      skippedGroups: state.commits.skipped,
      unappliedConfigs: state.unapplied,
    };
    return {
      version: this.#mirror.version,
      partitions: ledProgress(this.#host, this.#mirror, this.#fetcher),
      supervisor,
    };
  }

  metrics(): readonly MetricSample[] {
    const { name: mirror, phase, topics } = this.#mirror;
    const { clock } = this.#host.options.ports;
    const lags = new Map<string, { offsets: number; ms: number }>();
    for (const { partition, sourceEnd, caughtUpAt } of this.#fetcher?.copies.values() ?? []) {
      const { offsets, ms } = lags.get(partition.id.topic) ?? { offsets: 0, ms: 0 };
      const behind = Math.max(0, (sourceEnd ?? 0) - partition.highWatermark);
      lags.set(partition.id.topic, { offsets: offsets + behind, ms: Math.max(ms, clock.now() - caughtUpAt) });
    }
    const slowest = [...lags].sort(([, left], [, right]) => right.ms - left.ms).slice(0, TOPICS_REPORTED_MAX);
    const samples = slowest.flatMap(([topic, { offsets, ms }]) => [
      gauge('mirror_lag_offsets', 'Offsets not yet copied, over the partitions that this node leads.', offsets, {
        mirror,
        topic,
      }),
      gauge(
        'mirror_lag_seconds',
        'Time since those partitions last held all that the source had.',
        Math.round(ms) / 1000,
        {
          mirror,
          topic,
        },
      ),
    ]);
    if (this.#supervision === null || phase === 'promoted') return samples;
    const failed = [...topics.values()].filter((entry) => mirrorErrorOf(entry) !== null).length;
    const commitsAgeMs = clock.wallNow() - (this.#supervision.commits.copiedAt ?? this.#supervision.since);
    return [
      ...samples,
      gauge('mirror_failed_topics', 'Topics that the mirror has stopped copying or refused.', failed, { mirror }),
      gauge('mirror_paused', '1 while the mirror is paused.', Number(phase === 'paused'), { mirror }),
      gauge(
        'mirror_commits_age_seconds',
        'Time since the commits of all groups were copied.',
        Math.round(commitsAgeMs) / 1000,
        { mirror },
      ),
    ];
  }

  #stopFetching(): void {
    this.#fetching?.stop();
    [this.#fetching, this.#fetcher] = [null, null];
  }

  #stopSupervising(): void {
    this.#supervising?.stop();
    this.#supervising = null;
  }

  #logChanges({ name: mirror, phase, topics }: Mirror): void {
    const { log } = this.#host.options.ports;
    if (stateOf(phase) !== stateOf(this.#mirror.phase))
      log.log('info', 'mirror state', { mirror, state: stateOf(phase) });
    if (topics === this.#mirror.topics) return;
    for (const [topic, entry] of topics) {
      const [before, error] = [this.#mirror.topics.get(topic), mirrorErrorOf(entry)];
      if (before?.isFirstCopy === true && entry.isFirstCopy !== true)
        log.log('info', 'mirrored topic caught up', {
          mirror,
          topic,
          skipped: (entry.skipped ?? []).reduce((sum, count) => sum + count, 0),
        });
      if (error !== null && (before === undefined || error !== mirrorErrorOf(before)))
        log.log('error', 'mirrored topic failed', { mirror, topic, error });
    }
  }

  /** The settings were checked when they were stored, so opening fails only for a local cause, such as a lack of file handles. */
  #start(work: (source: Source) => Promise<void>): Task {
    const { name, version, settings } = this.#mirror;
    const { ports } = this.#host.options;
    const wakers = new Set<() => void>();
    let source: Source | null = null;
    let isStopped = false;
    const run = async (): Promise<void> => {
      while (source === null && !isStopped) {
        try {
          source = await openSource(this.#host.options, name, settings);
        } catch (error) {
          ports.log.log('error', 'mirror cannot start; retrying', { mirror: name, error: sourceError(error) });
          await sleep(ports.clock, REOPEN_MS, wakers);
        }
      }
      if (isStopped) source?.client.close();
      else if (source !== null) await work(source);
    };
    void run();
    const stop = (): void => {
      isStopped = true;
      source?.client.close();
      for (const wake of [...wakers]) wake();
    };
    return { version, stop };
  }
}
