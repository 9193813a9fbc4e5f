/** Whom the raise to the floor waits for. See docs/internals/feature-levels.md. */
import type { NodeId } from '../../../../raft/index.ts';
import { THIS_SOFTWARE } from '../../../platform/feature-level/index.ts';
import { machineOf } from '../../metadata/index.ts';
import type { MetadataImage } from '../../metadata/index.ts';
import type { MemberVersion } from '../commands/decision.ts';

export interface FloorBlockers {
  /** Connected, with an older release. */
  readonly older: readonly NodeId[];
  /** Not connected. They may run an older release, and serve clients. */
  readonly absent: readonly NodeId[];
  /** Not connected, but fenced and without a vote. The cluster already works without them. */
  readonly stopped: readonly NodeId[];
}

/**
 * One worker speaks for its machine: all run one program, and new workers start only once the first is ready.
 *
 * @param lost the nodes that a rescue has declared lost
 */
export function floorBlockers(
  image: MetadataImage,
  members: readonly MemberVersion[],
  lost: readonly NodeId[],
): FloorBlockers {
  const seen = new Set(members.flatMap(({ node, software }) => (software === null ? [] : machineOf(image, node))));
  const unseen = members
    .map(({ node }) => node)
    .filter((node) => !lost.includes(node) && !seen.has(machineOf(image, node)));
  const isAwaited = (node: NodeId): boolean =>
    image.brokers.get(node)?.fenced !== true || image.voters.some((voter) => voter.node === node);
  const absent = new Set(unseen.filter(isAwaited).map((node) => machineOf(image, node)));
  return {
    older: members.flatMap(({ node, software }) =>
      software !== null && software.maxLevel < THIS_SOFTWARE.maxLevel ? node : [],
    ),
    absent: [...absent],
    stopped: unseen.filter((node) => !absent.has(machineOf(image, node))),
  };
}
