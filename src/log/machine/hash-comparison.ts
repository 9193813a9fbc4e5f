/** Compares this replica's state hashes with those that the replicas report through the log. Either may come first. */
import type { HashReport } from './entries.ts';
import type { Divergence } from './machine.ts';

/** A report that is more snapshots behind than this is not compared. */
const OFFSETS_KEPT = 8;

interface Hashes {
  own: HashReport | null;
  readonly reports: Map<number, HashReport>;
}

export class HashComparison {
  readonly #byOffset = new Map<number, Hashes>();
  readonly #onDivergence: (divergence: Divergence) => void;

  constructor(onDivergence: (divergence: Divergence) => void) {
    this.#onDivergence = onDivergence;
  }

  /** A mismatch in the newest comparison with any node. */
  get divergence(): Divergence | null {
    const compared = new Set<number>();
    for (const [, { own, reports }] of [...this.#byOffset].sort(([left], [right]) => right - left)) {
      for (const report of reports.values()) {
        if (own?.version !== report.version || compared.has(report.node)) continue;
        if (own.hash !== report.hash) return divergenceOf(own, report);
        compared.add(report.node);
      }
    }
    return null;
  }

  computed(own: HashReport): void {
    const hashes = this.#at(own.offset);
    hashes.own = own;
    for (const report of hashes.reports.values()) this.#compare(own, report);
  }

  /** A report of this node itself counts too: it differs if replaying the log after a restart gave another state. */
  reported(report: HashReport): void {
    const { own, reports } = this.#at(report.offset);
    if (reports.get(report.node)?.hash === report.hash) return;
    reports.set(report.node, report);
    if (own !== null) this.#compare(own, report);
  }

  #compare(own: HashReport, report: HashReport): void {
    if (report.version === own.version && report.hash !== own.hash) this.#onDivergence(divergenceOf(own, report));
  }

  #at(offset: number): Hashes {
    const hashes = this.#byOffset.get(offset) ?? { own: null, reports: new Map() };
    this.#byOffset.set(offset, hashes);
    if (this.#byOffset.size > OFFSETS_KEPT) this.#byOffset.delete(Math.min(...this.#byOffset.keys()));
    return hashes;
  }
}

function divergenceOf(own: HashReport, { node, offset, hash }: HashReport): Divergence {
  return { offset, local: { id: own.node, hash: own.hash }, remote: { id: node, hash } };
}
