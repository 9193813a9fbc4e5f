/** One consumer group: its lag, members and rebalances, and the offset reset with its preview. */
import type { VNode } from 'preact';
import { Card, Heading, Loaded, Meter, NodeLink, Stat, Tabs, Badge } from '../parts/basics.tsx';
import { Chart } from '../parts/chart.tsx';
import { Action, Field } from '../parts/dialog.tsx';
import type { Preview, Submit } from '../parts/dialog.tsx';
import { Refusal } from '../parts/effects.tsx';
import { FigureStat } from '../parts/figure.tsx';
import { PastWrites } from '../parts/past-writes.tsx';
import { labelOf, QueueLink } from '../parts/queue-name.tsx';
import { Subject } from '../parts/subject.tsx';
import { PagedTable, Table } from '../parts/table.tsx';
import { Moments } from '../parts/timeline.tsx';
import { apiUrl } from '../state/api.ts';
import type { Api } from '../state/api.ts';
import { figure, figureOf, whole } from '../state/figure.ts';
import type { Figure } from '../state/figure.ts';
import { clipped, count, counted, duration, short, visible } from '../state/format.ts';
import { listOf, positionOf } from '../state/input.ts';
import { useLive } from '../state/live.ts';
import { go, link } from '../state/router.ts';
import { GroupState } from './groups.tsx';

type Group = Api<'Group'>;

const TABS = ['lag', 'members', 'rebalances'];
const TOPICS_CHARTED = 3;
const PREVIEW_ROWS_MAX = 200;
const partitionKey = ({ topic, partition }: { topic: string; partition: number }): string => `${topic}-${partition}`;

function NewOffsets({ offsets }: Pick<Api<'Sought'>, 'offsets'>): VNode {
  const hidden = offsets.length - PREVIEW_ROWS_MAX;
  return (
    <>
      <Table
        rows={offsets.slice(0, PREVIEW_ROWS_MAX)}
        keyOf={partitionKey}
        columns={[
          { title: 'Partition', kind: 'wide', cell: (row) => visible(`${labelOf(row)}-${row.partition}`) },
          { title: 'Now', kind: 'number', cell: ({ previous }) => count(previous) },
          { title: 'New', kind: 'number', cell: ({ offset }) => <b>{count(offset)}</b> },
          { title: 'Lag then', kind: 'number', cell: ({ lag }) => count(lag) },
        ]}
      />
      {hidden > 0 && <p>And {counted(hidden, 'more partition')}.</p>}
      {offsets.some(({ clamped }) => clamped) && <p>An offset outside a log was moved to its nearest end.</p>}
    </>
  );
}

function ResetOffsets({ group }: { group: string }): VNode {
  const url = apiUrl(['groups', group, 'offsets']);
  const preview: Preview = async (fields, send) => {
    const partitions = listOf(fields('partitions'));
    if (partitions.some((each) => !/^\d+$/.test(each)))
      throw new Error('Partitions: write their numbers, such as 0, 2.');
    const body = {
      to: positionOf(fields('to')),
      topic: fields('topic').trim() || undefined,
      ...(partitions.length > 0 && { partitions: partitions.map(Number) }),
      dryRun: true,
    };
    const sought = await send<Api<'Sought'>>(url, { method: 'POST', body });
    const offsets = sought.offsets.map(({ topic, partition, offset, previous }) => ({
      topic,
      partition,
      offset,
      previous,
    }));
    if (sought.refusal !== undefined)
      return {
        view: [
          <NewOffsets key="offsets" offsets={sought.offsets} />,
          <Refusal key="refusal" reason={sought.refusal} />,
        ],
        apply: null,
      };
    const moved = offsets.filter(({ offset, previous }) => offset !== previous).length;
    return {
      view: <NewOffsets offsets={sought.offsets} />,
      async apply(post) {
        await post(url, { method: 'POST', body: { offsets } });
        if (moved === 0) return { outcome: 'unchanged', text: 'the group is already at these offsets' };
        return `Set ${counted(moved, 'offset')}${moved < offsets.length ? `; ${offsets.length - moved} had that value` : ''}`;
      },
    };
  };
  return (
    <Action
      label="Reset offsets"
      needs="reset-offsets"
      on={{ group }}
      primary
      danger
      submit="Reset"
      onPreview={preview}
    >
      <p>Stop the group's consumers first. They will skip records or read them again.</p>
      <Field
        label="To: beginning, end, an offset, or a time such as -2h or 07:17:32"
        name="to"
        initial="beginning"
        required
      />
      <div class="row">
        <Field label="Topic" name="topic" hint="all with commits" />
        <Field label="Partitions" name="partitions" hint="all" />
      </div>
    </Action>
  );
}

function DeleteGroup({ group }: { group: string }): VNode {
  const remove: Submit = async (_, send) => {
    await send(apiUrl(['groups', group]), { method: 'DELETE' });
    go(['groups']);
    return `Deleted ${group}`;
  };
  return (
    <Action
      label="Delete"
      needs="delete-group"
      on={{ group }}
      effects={{ path: ['groups', group, 'delete'] }}
      title={`Delete ${group}`}
      danger
      submit="Delete for good"
      onSubmit={remove}
    >
      <p>This deletes the group's committed offsets. It cannot be undone.</p>
    </Action>
  );
}

/** Of the oldest unread record. */
function ageOf({ partitions }: Group): Figure {
  const seconds = partitions.reduce((most, { lagSeconds }) => Math.max(most, lagSeconds ?? 0), 0);
  const unknown = partitions.filter(({ lagSeconds }) => lagSeconds === null).length;
  return figureOf(1000 * seconds, 'incomplete', unknown > 0 && `not measured for ${counted(unknown, 'partition')}`);
}

function LagCharts({ group }: { group: Group }): VNode {
  return (
    <div class="columns">
      <Card title="Lag in records">
        <Chart id={`lag ${group.group}`} sample={group} format={short} values={{ lag: whole(figure(group, 'lag')) }} />
      </Card>
      <Card title="Age of the oldest unread record">
        <Chart id={`age ${group.group}`} sample={group} format={duration} values={{ age: whole(ageOf(group)) }} />
      </Card>
    </div>
  );
}

function Lag({ group }: { group: Group }): VNode {
  const topics = [...new Set(group.partitions.map(({ topic }) => topic))].sort().slice(0, TOPICS_CHARTED);
  const largest = group.partitions.reduce((most, { lag }) => Math.max(most, lag ?? 0), 1);
  const next = ({ topic, partition, offset }: Group['partitions'][number]): string =>
    link(['topics', topic, 'records'], { partition, from: offset, order: 'oldest' });
  return (
    <>
      <LagCharts group={group} />
      {topics.map((topic) => (
        <PastWrites key={topic} topic={topic} title={`Recent writes to ${clipped(topic, 20)}`} />
      ))}
      <Card title="Partitions">
        <PagedTable
          rows={group.partitions}
          keyOf={partitionKey}
          empty="The group has no assignments or commits."
          columns={[
            { title: 'Topic', cell: (row) => <QueueLink to="topics" of={row} /> },
            { title: 'Partition', kind: 'number', cell: ({ partition }) => partition },
            {
              title: 'Member',
              kind: 'wide',
              cell: ({ member }) => <bdi class="mono muted">{clipped(member ?? '–', 200)}</bdi>,
            },
            {
              title: 'Committed',
              kind: 'number',
              cell: (row) => (
                <a href={next(row)} title="Show the next records">
                  {row.offset === null ? 'none' : count(row.offset)}
                </a>
              ),
            },
            {
              title: 'End',
              kind: 'number',
              cell: ({ end }) => (end === null ? <Badge tone="bad">no leader</Badge> : count(end)),
            },
            {
              title: 'Behind',
              kind: 'number',
              cell: ({ lagSeconds }) => duration(lagSeconds === null ? null : lagSeconds * 1000),
            },
            {
              title: 'Lag',
              kind: 'number',
              cell: ({ lag }) => (
                <>
                  <b>{count(lag)}</b> <Meter share={(lag ?? 0) / largest} />
                </>
              ),
            },
          ]}
        />
      </Card>
    </>
  );
}

function Members({ group }: { group: Group }): VNode {
  return (
    <Card>
      <PagedTable
        rows={group.members}
        keyOf={({ member }) => member}
        empty="No consumer is connected."
        columns={[
          {
            title: 'Client',
            cell: ({ clientId, member }) => (
              <>
                <bdi>{clipped(clientId, 60)}</bdi>
                <small class="mono">{clipped(member, 70)}</small>
              </>
            ),
          },
          { title: 'Host', cell: ({ host }) => <span class="mono">{host.replace(/^\//, '')}</span> },
          {
            title: 'Assignment',
            kind: 'wide',
            cell: ({ assignment }) => (
              <div class="wrap">
                {assignment.map((each) => (
                  <div key={each.topic}>
                    <QueueLink to="topics" of={each} /> {clipped(each.partitions.join(', '), 300)}
                  </div>
                ))}
              </div>
            ),
          },
        ]}
      />
    </Card>
  );
}

function Rebalances({ group }: { group: string }): VNode {
  const live = useLive<Api<'Rebalances'>>(apiUrl(['groups', group, 'rebalances']), 2000);
  const momentOf = ({ time, generation, durationMs, members, causes }: Api<'Rebalances'>['rebalances'][number]) => ({
    time,
    tone: durationMs === null ? ('warn' as const) : ('info' as const),
    text:
      durationMs === null
        ? `Generation ${generation}: unfinished`
        : `Generation ${generation}: ${counted(members ?? 0, 'member')} after ${duration(durationMs)}`,
    cause: [...new Set(causes.map(({ reason }) => reason))].join(', '),
    note: causes.map(({ explanation, member }) => `${explanation} ${member ?? ''}`).join('\n'),
  });
  return (
    <Card>
      <Loaded live={live}>
        {({ rebalances }) => (
          <Moments moments={rebalances.map(momentOf)} empty="No rebalances in the retained history." />
        )}
      </Loaded>
    </Card>
  );
}

export function GroupPage({ name, tab = 'lag' }: { name: string; tab: string | undefined }): VNode {
  const live = useLive<Group>(apiUrl(['groups', name]));
  return (
    <>
      <Heading parent="Groups" title={name} badges={live.data && <GroupState state={live.data.state} />}>
        {live.data && (
          <Subject of={live.data}>
            <DeleteGroup group={name} />
            {live.data.protocolType !== 'share' && <ResetOffsets group={name} />}
          </Subject>
        )}
      </Heading>
      <Loaded live={live}>
        {(group) => (
          <>
            <div class="stats">
              <FigureStat
                label="Lag"
                of={figure(group, 'lag')}
                note={`over ${counted(group.partitions.length, 'partition')}`}
              />
              <FigureStat label="Behind" of={ageOf(group)} format={duration} note="oldest unread record" />
              <Stat label="Members" value={count(group.members.length)} note={clipped(group.assignor, 40)} />
              <Stat label="Coordinator" value={<NodeLink node={group.coordinator} />} />
            </div>
            <Tabs base={['groups', name]} tabs={TABS} current={tab} />
            {tab === 'lag' && <Lag group={group} />}
            {tab === 'members' && <Members group={group} />}
            {tab === 'rebalances' && <Rebalances group={name} />}
          </>
        )}
      </Loaded>
    </>
  );
}
