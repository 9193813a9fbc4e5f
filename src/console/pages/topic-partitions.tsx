/** The partitions of a topic, with each replica's log end against the high watermark. */
import type { VNode } from 'preact';
import { Badge, Card, Loaded, Meter, NodeLink } from '../parts/basics.tsx';
import { HealthCell } from '../parts/health.tsx';
import { Pager, Table, Toggle, useOffset } from '../parts/table.tsx';
import { apiUrl } from '../state/api.ts';
import type { Api } from '../state/api.ts';
import { bytes, count, short } from '../state/format.ts';
import { useLive } from '../state/live.ts';
import { link, usePlace } from '../state/router.ts';
import { TIER_COLUMNS } from './topic-tiers.tsx';

type Partition = Api<'Partitions'>['partitions'][number];

function leaderLog({ leader, replicas }: Partition): Api<'ReplicaLog'> | null {
  return replicas.find(({ node }) => node === leader)?.log ?? null;
}

function Replicas({ partition }: { partition: Partition }): VNode {
  const watermark = leaderLog(partition)?.highWatermark ?? null;
  const end = Math.max(watermark ?? 0, ...partition.replicas.map(({ log }) => log?.logEnd ?? 0));
  return (
    <div class="replicas">
      {partition.replicas.map(({ node, inSync, whyNot, log }) => {
        const tone =
          log === null || log.failure !== null ? 'bad' : !inSync ? 'warn' : node === partition.leader ? 'info' : 'ok';
        const behind = log === null || watermark === null ? 0 : watermark - log.logEnd;
        const problem =
          log === null
            ? 'no response'
            : log.failure !== null
              ? 'failed'
              : inSync
                ? null
                : behind > 0
                  ? `${short(behind)} behind`
                  : 'out of sync';
        return (
          <div
            key={node}
            class={`replica ${tone}`}
            title={log?.failure ?? whyNot ?? (node === partition.leader ? 'leader' : 'in sync')}
          >
            <NodeLink node={node}>{node}</NodeLink>
            <span>{problem ?? count(log?.logEnd)}</span>
            <span class="track">
              <Meter tone={tone} share={log === null ? 0 : end === 0 ? 1 : log.logEnd / end} />
              {watermark !== null && <u style={{ left: `${end === 0 ? 100 : (100 * watermark) / end}%` }} />}
            </span>
          </div>
        );
      })}
    </div>
  );
}

function PartitionTable({ topic, partitions }: { topic: string; partitions: readonly Partition[] }): VNode {
  const isTiered = partitions.some(({ tier }) => tier !== null);
  const largest = Math.max(1, ...partitions.map((each) => leaderLog(each)?.bytes ?? 0));
  return (
    <Table
      rows={partitions}
      keyOf={({ partition }) => partition}
      empty="No partition has a known problem."
      columns={[
        {
          title: 'Partition',
          cell: ({ partition }) => (
            <a class="name" href={link(['topics', topic, 'records'], { partition })}>
              {partition}
            </a>
          ),
        },
        { title: 'Health', cell: ({ health }) => <HealthCell of={health} /> },
        {
          title: 'Leader',
          cell: ({ leader }) => (leader === null ? <Badge tone="bad">no leader</Badge> : <NodeLink node={leader} />),
        },
        { title: 'Term', kind: 'number', cell: ({ term }) => term },
        { title: 'Log start', kind: 'number', cell: (each) => count((each.tier ?? leaderLog(each))?.logStart) },
        { title: 'High watermark', kind: 'number', cell: (each) => count(leaderLog(each)?.highWatermark) },
        { title: 'Log end of each replica', kind: 'wide', cell: (each) => <Replicas partition={each} /> },
        {
          title: isTiered ? 'On disk' : 'Size',
          kind: 'number',
          cell: (each) => (
            <>
              {bytes(leaderLog(each)?.bytes)} <Meter tone="plain" share={(leaderLog(each)?.bytes ?? 0) / largest} />
            </>
          ),
        },
        ...(isTiered ? TIER_COLUMNS : []),
      ]}
    />
  );
}

export function TopicPartitions({ topic }: { topic: string }): VNode {
  const { problems } = usePlace().query;
  const live = useLive<Api<'Partitions'>>(apiUrl(['topics', topic, 'partitions'], { problems, offset: useOffset() }));
  return (
    <Card title="Partitions" actions={<Toggle name="problems" label="Only with problems" />}>
      <Loaded live={live}>
        {({ partitions, total }) => (
          <>
            <PartitionTable topic={topic} partitions={partitions} />
            <Pager total={total} />
          </>
        )}
      </Loaded>
    </Card>
  );
}
