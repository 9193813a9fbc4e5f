/** Reads the events of `flotilla explain cluster` from the metadata, or below feature level 5 from the retained log. */
import type { TimelineEvent } from '../../cluster/metadata-log/index.ts';
import { FeatureLevel } from '../../platform/feature-level/index.ts';
import type { ClusterHistoryView } from '../../protocols/http/index.ts';
import { apiPath } from '../admin-servers.ts';
import type { CliContext } from '../context.ts';
import { asTyped } from '../output.ts';

/** `node` and `term` can be null only below feature level 5. */
interface ShownEvent {
  readonly time: number;
  readonly kind: string;
  readonly node: number | null;
  readonly term: number | null;
  readonly cause: string;
  readonly peers: readonly number[];
}

type Timeline = readonly Omit<TimelineEvent, 'partitions'>[];

const TIMELINE_KINDS: Readonly<Record<string, string>> = {
  elected: 'controller-elected',
  fenced: 'node-fenced',
  unfenced: 'node-unfenced',
  demoted: 'node-demoted',
  'demotion-ended': 'demotion-ended',
};

/** The console's timeline names no controller, and has a fencing's cause only in the partition changes of the same batch. */
function fromTimeline(timeline: Timeline): readonly ShownEvent[] {
  const changes = timeline.filter(({ kind }) => kind === 'leader' || kind === 'isr');
  const causes = new Map(changes.map(({ offset, reason }) => [offset, reason]));
  let term: number | null = null;
  return timeline.flatMap(({ time, offset, reason, nodes, to }) => {
    const kind = TIMELINE_KINDS[reason];
    if (kind === undefined) return [];
    if (reason === 'elected') term = to[0] ?? null;
    const cause = reason === 'unfenced' ? 'caught-up' : (causes.get(offset) ?? 'unknown');
    return { time, kind, node: nodes[0] ?? null, term, cause, peers: [] };
  });
}

/** Oldest first. */
export async function clusterHistory(
  context: CliContext,
): Promise<{ readonly events: readonly ShownEvent[] } & Pick<ClusterHistoryView, 'rescue'>> {
  const { access } = context;
  const { featureLevel, clusterId } = await access.status();
  if (featureLevel >= FeatureLevel.V5 || clusterId === null)
    return (await access.api('GET', '/v1/history/cluster')) as ClusterHistoryView;
  context.note(
    asTyped(
      `flotilla: feature level ${featureLevel} does not record the elected node or all causes; run \`flotilla cluster upgrade\``,
    ),
  );
  const { events } = (await access.api('GET', apiPath(['cluster', 'events'], { limit: 1000 }))) as {
    readonly events: Timeline;
  };
  return { events: fromTimeline(events.toReversed()) };
}
