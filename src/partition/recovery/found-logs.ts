/**
 * The logs that a start finds on disk. They are recovered before the node registers, because the registration tells the
 * controller what each may have lost (docs/internals/controller.md); hosting takes them over afterwards.
 *
 * A damaged log is never shortened or deleted here: it is reported as failed, so that its replica is out of ISR and ELR
 * from the start, and what becomes of it is for `failed-replicas.ts`, which knows newer metadata.
 */
import { term as toTerm, offset as toOffset, METADATA_GROUP } from '../../../raft/index.ts';
import type { GroupId } from '../../../raft/index.ts';
import { forEachConcurrently, PLAIN_LOG, lastingFailure, RECOVERY_CONCURRENCY } from '../../../storage/index.ts';
import type { LogSettings, ReplicaLog, Store } from '../../../storage/index.ts';
import type { FoundReplica } from '../../cluster/controller/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import { offlineReport, positionReport } from './log-report.ts';

export class FoundLogs {
  /** Whether the registration reports logs whose files were not checked. */
  hasUnchecked = false;
  readonly #store: Store;
  readonly #sink: LogSink;
  readonly #logs = new Map<GroupId, ReplicaLog>();
  /** As found, for the registration. */
  readonly #replicas: FoundReplica[] = [];

  constructor(store: Store, sink: LogSink) {
    this.#store = store;
    this.#sink = sink;
  }

  /** Recovers all. */
  async openAll(): Promise<void> {
    await forEachConcurrently(this.#store.groups, RECOVERY_CONCURRENCY, async ({ group, directory, flush, failed }) => {
      if (group === METADATA_GROUP) return;
      // Until the metadata says otherwise; `configure` follows before anything is written.
      const log = await this.#store.openLog(group, directory, { ...PLAIN_LOG, flush });
      if (failed && lastingFailure(log) === null)
        this.#sink.log('warn', 'damaged log recovered', { directory, end: log.logEnd });
      this.hasUnchecked ||= !log.isChecked;
      this.#logs.set(group, log);
      this.#replicas.push(foundReplica(group, log));
    });
    for (const { reason, log } of this.#store.status().quarantine) {
      const [, index, topicId] = /-(\d+)\.([\w-]{22})$/.exec(log ?? '') ?? [];
      if (reason !== 'unknown-log' || topicId === undefined) continue;
      const partition = Number(index);
      if (this.#replicas.some((each) => each.topicId === topicId && each.partition === partition)) continue;
      // Unreported, it would pass for a replica that was never created and so has lost nothing.
      this.#replicas.push({ topicId, partition, lastTerm: toTerm(0), end: toOffset(0), lossy: true, failed: false });
    }
  }

  replicas(): readonly FoundReplica[] {
    return this.#replicas;
  }

  forget(group: GroupId): void {
    this.#logs.delete(group);
  }

  /** The log of a group: the one found at the start, once, or opened now. */
  async open(group: GroupId, directory: string, settings: LogSettings): Promise<ReplicaLog> {
    const found = this.#logs.get(group);
    if (found === undefined) return this.#store.openLog(group, directory, settings);
    this.#logs.delete(group);
    await found.configure(settings);
    return found;
  }
}

function foundReplica(group: GroupId, log: ReplicaLog): FoundReplica {
  const [topicId = '', index = ''] = group.split(':');
  const partition = Number(index);
  const failure = lastingFailure(log);
  if (failure !== null) return { topicId, partition, ...offlineReport(log.lossy || failure.transient === undefined) };
  const { terms, logStartTerm, hardState } = log.recovered;
  return { topicId, partition, ...positionReport(log, terms.at(-1)?.term ?? logStartTerm, hardState.matched) };
}
