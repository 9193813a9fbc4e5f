/** Finds the replicas that a decommission may drop: no machine can take them, and nobody chose their topic's replication factor. */
import type { Obstacle } from '../../cluster/controller/placement/index.ts';
import type { ClusterHistoryView, TopicView } from '../../protocols/http/index.ts';
import { attempt } from '../attempt.ts';
import type { CliContext } from '../context.ts';
import { CliError } from '../exit-code.ts';
import { machineIn, nameOf } from './layout.ts';
import type { Layout } from './layout.ts';
import type { Target } from './moves.ts';
import { blockedBy, unitOf } from './plans.ts';
import type { Blocked } from './plans.ts';

export interface Shrinks {
  /** Each with why a drain alone cannot move it. */
  readonly shrinks: readonly (Blocked & Target)[];
  /** The other obstacles. */
  readonly blocked: readonly Blocked[];
}

export async function findShrinks(
  context: CliContext,
  layout: Layout,
  nodes: readonly number[],
  obstacles: readonly Obstacle[],
): Promise<Shrinks> {
  const homeless = obstacles.filter(({ reason }) => reason === 'no-machine');
  const defaults = homeless.length === 0 ? new Map<string, TopicView>() : await defaultTopics(context);
  const hasQuorum = blockedBy(layout, homeless).some(({ topic }) => defaults.get(topic)?.replication === 'quorum');
  const lost = hasQuorum ? await lostInRescue(context, layout) : [];
  const shrinks: (Blocked & Target)[] = [];
  const blocked = [
    ...blockedBy(
      layout,
      obstacles.filter(({ reason }) => reason !== 'no-machine'),
    ),
  ];
  for (const each of blockedBy(layout, homeless)) {
    const target = layout.partitions.get(nameOf(each))?.replicas.filter((node) => !nodes.includes(node)) ?? [];
    const kept = target.map((node) => machineIn(layout, node));
    const down = layout.nodes.find(
      ({ node, machine, availability }) => availability === 'down' && !nodes.includes(node) && !kept.includes(machine),
    )?.node;
    const next = `add a ${unitOf(layout)}, or run \`flotilla node decommission\`, which drops the replica until one joins`;
    if (!defaults.has(each.topic) || target.length === 0) blocked.push(each);
    else if (down === undefined)
      shrinks.push({
        ...each,
        next,
        target: defaults.get(each.topic)?.replication === 'quorum' ? withMajority(target, lost) : target,
      });
    else blocked.push({ ...each, next: `start node ${down}, or run \`flotilla node decommission ${down}\`` });
  }
  return { shrinks, blocked };
}

/** A forced quorum runs without the lost nodes. They leave it together if the rest would be no majority beside them. */
function withMajority(target: readonly number[], lost: readonly number[]): readonly number[] {
  const left = target.filter((node) => !lost.includes(node));
  return left.length === 0 || 2 * left.length > target.length ? target : left;
}

/** The nodes that an unfinished rescue has declared lost, and that are down. */
async function lostInRescue({ access }: CliContext, { nodes }: Layout): Promise<readonly number[]> {
  const down = nodes.filter(({ availability }) => availability === 'down').map(({ node }) => node);
  if (down.length === 0) return [];
  const { rescue } = (await access.api('GET', '/v1/history/cluster')) as ClusterHistoryView;
  return rescue === undefined || rescue.isFinished ? [] : rescue.lostNodes.filter((node) => down.includes(node));
}

/** A drain needs no admin port, so it goes on without the answer. */
async function defaultTopics(context: CliContext): Promise<ReadonlyMap<string, TopicView>> {
  const topics = await attempt(context, context.access.api('GET', '/v1/topics') as Promise<readonly TopicView[]>);
  if (!(topics instanceof CliError))
    return new Map(topics.filter(({ defaultReplicas }) => defaultReplicas === true).map((each) => [each.topic, each]));
  context.note(`cannot tell which topics have a default replication factor: ${topics.message}`);
  return new Map();
}
