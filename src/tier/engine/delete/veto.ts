/** Removes the notices that cover records which this cluster still needs, and tells the operator. */
import { millis } from '../../../../raft/index.ts';
import type { Timer } from '../../../platform/ports/index.ts';
import type { NoticedTier, StoredNotice } from '../../format/index.ts';
import type { TierProblem } from '../../status.ts';
import type { TierContext } from '../context.ts';
import { conflicts } from './coverage.ts';
import type { Coverage } from './coverage.ts';

const PROBLEM = 'foreign-notice';
const STOP_COPY = 'stop any copy of this cluster, or give it read-only credentials';

type Description = Pick<TierProblem, 'topic' | 'message' | 'next'>;

export class Veto {
  readonly #context: TierContext;
  readonly #noticeMs: number;
  #expiry: Timer | null = null;

  /** The problem ends `noticeMs` after the last such notice. */
  constructor(context: TierContext, noticeMs: number) {
    this.#context = context;
    this.#noticeMs = noticeMs;
  }

  /** Resolves to the other notices. */
  async apply(notices: readonly StoredNotice[], allowed: Coverage): Promise<readonly StoredNotice[]> {
    const harmful = notices.filter((notice) => conflicts(notice, allowed).length > 0);
    const [newest] = harmful.slice(-1).flatMap((notice) => conflicts(notice, allowed));
    if (newest !== undefined) this.#report(describe(newest, allowed));
    for (const { key } of harmful) await this.#context.store.background.delete(key);
    return notices.filter((notice) => !harmful.includes(notice));
  }

  /** Such a notice may cover anything. It could be from a copy of the cluster on which an upgrade is tried. */
  async removeUnsupported(keys: readonly string[]): Promise<void> {
    for (const key of keys) {
      this.#report({
        message: `the deletion notice ${key} was written by a newer release of Flotilla`,
        next: STOP_COPY,
      });
      await this.#context.store.background.delete(key);
    }
  }

  close(): void {
    this.#expiry?.cancel();
  }

  #report(problem: Description): void {
    const { host, problems } = this.#context;
    problems.report(PROBLEM, { kind: PROBLEM, ...problem });
    this.#expiry?.cancel();
    this.#expiry = host.options.ports.clock.setTimer(millis(this.#noticeMs), () => problems.clear(PROBLEM), 'long');
  }
}

function describe({ id, topic, retired, logStarts }: NoticedTier, allowed: Coverage): Description {
  const partition = logStarts.findIndex((start, at) => start > (allowed.get(id)?.logStarts[at] ?? 0));
  const records = retired ? `all records of ${topic}` : `${topic}-${partition} below offset ${logStarts[partition]}`;
  return {
    topic,
    message: `a notice in the store announced the deletion of ${records}, which this cluster still needs`,
    next: `${STOP_COPY}; after a rescue, repeat the lost deletion; then run \`flotilla tier verify\``,
  };
}
