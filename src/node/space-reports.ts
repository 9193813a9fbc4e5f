/** The nodes that have no disk space for each use, as the controller's heartbeat responses name them. */
import type { NodeId } from '../../raft/index.ts';
import type { SpaceUse } from '../../storage/index.ts';

type Use = SpaceUse | 'sends';
type Report = Readonly<Partial<Record<Use, readonly NodeId[]>>>;

export class SpaceReports {
  latest: Report = {};
  /** When each node was first named, without a break since. */
  readonly #since = new Map<string, ReadonlyMap<NodeId, number>>();

  note(report: Report, now: number): void {
    this.latest = report;
    for (const [use, nodes] of Object.entries(report)) {
      const known = this.#since.get(use);
      this.#since.set(use, new Map(nodes.map((node) => [node, known?.get(node) ?? now])));
    }
  }

  namedSince(use: Use, time: number): readonly NodeId[] {
    return [...(this.#since.get(use) ?? [])].flatMap(([node, since]) => (since <= time ? node : []));
  }
}
