/** Asks the planner on behalf of a command, and puts its obstacles into words. */
import { present } from '../../../raft/index.ts';
import { planMoves } from '../../cluster/controller/placement/index.ts';
import type { Goal, Obstacle, Plan, PlanNode } from '../../cluster/controller/placement/index.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { bytesText, counted } from '../output.ts';
import { nameOf } from './layout.ts';
import type { Layout, PartitionName, PlacedPartition } from './layout.ts';

const BLOCKED_SHOWN_MAX = 20;

interface Intent {
  readonly goals: readonly Goal[];
  readonly draining?: readonly number[];
  /** A topic's new replication factor. */
  readonly resized?: { readonly topic: string; readonly size: number };
  /** Free space that the plan leaves on each disk. */
  readonly reservedBytes?: number;
}

/** A partition that a command cannot move. */
export interface Blocked extends PartitionName {
  readonly reason: string;
  /** What the operator can do about it. */
  readonly next: string;
}

export function planFor(layout: Layout, { goals, draining = [], resized, reservedBytes = 0 }: Intent): Plan {
  const registered = layout.nodes.map(({ node, machine, rack, availability, isLastResort }): PlanNode => {
    const { totalBytes = -1, freeBytes = -1 } = layout.disks.get(node) ?? {};
    const isKnown = totalBytes > 0 && freeBytes >= 0;
    return {
      node,
      machine,
      rack,
      liveness: availability === 'down' ? 'down' : 'live',
      restriction: draining.includes(node) ? 'draining' : availability === 'cordoned' ? 'cordoned' : undefined,
      isLastResort,
      disk: isKnown ? { capacityBytes: totalBytes, usedBytes: totalBytes - freeBytes, reservedBytes } : undefined,
    };
  });
  const unregistered = draining
    .filter((node) => !registered.some((each) => each.node === node))
    .map((node): PlanNode => ({ node, machine: node, rack: null, liveness: 'down', restriction: 'draining' }));
  const partitions = [...layout.partitions.values()].map((each) => ({
    ...each,
    leaderRacks: layout.leaderRacks?.get(each.topic),
    wanted: each.topic === resized?.topic ? resized.size : each.replicas.length,
    move: each.ongoing === null ? undefined : { ...each.ongoing, copiedBytes: each.copiedBytes },
  }));
  return planMoves({ nodes: [...registered, ...unregistered], partitions }, { goals });
}

export function blockedBy(layout: Layout, obstacles: readonly Obstacle[]): readonly Blocked[] {
  return obstacles.flatMap((obstacle) => {
    if (obstacle.reason === 'no-move') return [];
    const partition = present(layout.partitions.get(nameOf(obstacle)), 'a planned partition');
    const [reason, next] = explanations(layout, partition)[obstacle.reason];
    return [{ topic: obstacle.topic, partition: obstacle.partition, reason, next }];
  });
}

function explanations(
  layout: Layout,
  partition: PlacedPartition,
): Record<Exclude<Obstacle['reason'], 'no-move'>, readonly [reason: string, next: string]> {
  const { topic, replicas, hosts, bytes } = partition;
  const unit = unitOf(layout);
  const lower = `, or run \`flotilla topic alter ${topic} --replication-factor ${replicas.length - 1}\``;
  return {
    'no-machine': [`no other ${unit} can take its replica`, `add a ${unit}${replicas.length > 1 ? lower : ''}`],
    'no-space': [`no other ${unit} has ${bytesText(bytes)} free for its replica`, `free disk space, or add a ${unit}`],
    'no-leader': ['the partition has no leader', noLeaderAdvice(layout, partition)],
    'too-few-live': [
      'too few of its nodes are running',
      `start its nodes (${hosts.join(', ')}); if one is gone for good, start an empty node with its id`,
    ],
    pinned: ['it was placed by hand', 'move it with `flotilla partition move`'],
  };
}

function noLeaderAdvice(layout: Layout, { topic, partition, hosts }: PlacedPartition): string {
  const down = hosts.filter(
    (host) => !layout.nodes.some(({ node, availability }) => node === host && availability !== 'down'),
  );
  const recover = `if \`flotilla doctor\` reports a failed log, run \`flotilla partition recover ${topic} ${partition}\``;
  if (down.length === 0)
    return `${recover}. Otherwise wait for an election, or accept a loss with \`flotilla partition elect ${topic} ${partition} --unclean\``;
  const start = `start its nodes (${down.join(', ')})${down.length < hosts.length ? `; ${recover}` : ''}`;
  const remove = topic.startsWith('__') ? '' : `run \`flotilla topic delete ${topic}\`, or `;
  return `${start}. If every copy is gone for good, ${remove}start them with empty disks and run \`flotilla cluster elect --unclean\``;
}

export function refuseBlocked(failure: string, blocked: readonly Blocked[]): void {
  if (blocked.length === 0) return;
  const message = [`${failure}: ${counted(blocked.length, 'partition')} cannot move`, ...blockedLines(blocked)];
  // Advice may name its partition, so one for each topic and reason comes first.
  const firsts = new Map<string, Blocked>();
  for (const each of blocked) {
    const kind = `${each.topic} ${each.reason}`;
    if (!firsts.has(kind)) firsts.set(kind, each);
  }
  const advice = [...firsts.values(), ...blocked].map((each) => `${each.topic}: ${each.next}`);
  const next = [...new Set(advice)].slice(0, BLOCKED_SHOWN_MAX);
  throw new CliError(EXIT.data, message.join('\n  '), [...next, 'then run this command again'].join('\n'));
}

export function blockedLines(blocked: readonly Blocked[]): readonly string[] {
  const lines = blocked.slice(0, BLOCKED_SHOWN_MAX).map((each) => `${nameOf(each)}: ${each.reason}`);
  return blocked.length > lines.length ? [...lines, `and ${blocked.length - lines.length} more`] : lines;
}

/** What a replica needs one of. */
export function unitOf({ nodes }: Layout): string {
  return nodes.some(({ node, machine }) => node !== machine) ? 'machine' : 'node';
}
