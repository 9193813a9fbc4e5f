/** A rolling deployment of new code: one node goes back for a while, and the first `upgrade` comes too early. */
import type { Random } from '../../raft/index.ts';

export interface RolloutStep {
  readonly at: number;
  readonly node: number;
  readonly kind: 'deploy' | 'roll back' | 'upgrade';
}

export function drawRollout(random: Random, nodes: number, milliseconds: number): RolloutStep[] {
  const anyNode = (): number => 1 + random.below(nodes);
  const step = (kind: RolloutStep['kind'], node: number, share: number): RolloutStep => ({
    kind,
    node,
    at: Math.floor(milliseconds * (share + 0.04 * random.fraction())),
  });
  const first = anyNode();
  const others = Array.from({ length: nodes - 1 }, (_, index) => 1 + ((first + index) % nodes));
  return [
    step('deploy', first, 0.08),
    ...(nodes > 1 ? [step('upgrade', first, 0.15)] : []),
    step('roll back', first, 0.28),
    ...[...others, first].map((node, index) => step('deploy', node, 0.35 + (0.2 * index) / nodes)),
    step('upgrade', anyNode(), 0.6),
    step('upgrade', anyNode(), 0.75),
  ];
}
