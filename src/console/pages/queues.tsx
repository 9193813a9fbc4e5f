/** The list of queues and subscriptions, with their counts by state. */
import type { VNode } from 'preact';
import { Badge, Card, Heading, Loaded } from '../parts/basics.tsx';
import { Action } from '../parts/dialog.tsx';
import { Pager, SearchBox, Table, useOffset } from '../parts/table.tsx';
import type { Column } from '../parts/table.tsx';
import { apiUrl } from '../state/api.ts';
import type { Api } from '../state/api.ts';
import { count, duration, visible } from '../state/format.ts';
import { useLive } from '../state/live.ts';
import { link, usePlace } from '../state/router.ts';
import { create, NewTopicFields } from './topics.tsx';

interface Row {
  readonly queue: Api<'Queue'>;
  readonly counts: Api<'Subscription'> | null;
}

export const STATES = ['ready', 'acquired', 'delayed', 'buried'] as const;

export function ageOf(counts: Api<'Subscription'> | null): string {
  return duration(counts?.oldestTime == null ? null : Math.max(0, Date.now() - counts.oldestTime));
}

function Name({ queue: { topic, error, mode }, counts }: Row): VNode {
  const group = counts?.group;
  return (
    <>
      <a class="name" href={link(['queues', topic], { group })}>
        {topic}
      </a>{' '}
      {mode === 'subscriptions' && (
        <Badge>
          <bdi>{visible(group ?? 'no subscriptions')}</bdi>
        </Badge>
      )}{' '}
      {error !== null && <Badge tone="bad">{error}</Badge>}
    </>
  );
}

const COLUMNS: readonly Column<Row>[] = [
  { title: 'Queue', kind: 'wide', cell: (row) => <Name {...row} /> },
  {
    title: 'Messages by state',
    cell: ({ counts }) => (
      <span class="states">
        {STATES.map((state) => (
          <i key={state} title={state} style={{ flexGrow: counts?.[state] ?? 0 }} />
        ))}
      </span>
    ),
  },
  ...STATES.map((state): Column<Row> => ({
    title: state.replace(/^./, (first) => first.toUpperCase()),
    kind: 'number',
    cell: ({ counts }) => count(counts?.[state]),
  })),
  { title: 'Oldest', kind: 'number', cell: ({ counts }) => ageOf(counts) },
  { title: 'Consumers', kind: 'number', cell: ({ counts }) => count(counts?.consumers) },
  { title: 'Acknowledged', kind: 'number', cell: ({ counts }) => count(counts?.accounting.acknowledged) },
];

function rowsOf(queue: Api<'Queue'>): readonly Row[] {
  return queue.subscriptions.length === 0
    ? [{ queue, counts: null }]
    : queue.subscriptions.map((counts) => ({ queue, counts }));
}

export function QueuesPage(): VNode {
  const { search } = usePlace().query;
  const live = useLive<Api<'Queues'>>(apiUrl(['queues'], { search, offset: useOffset() }), 2000);
  return (
    <>
      <Heading title="Queues" badges={live.data && <Badge>{count(live.data.total)}</Badge>}>
        <Action label="Create queue" primary submit="Create" onSubmit={(fields) => create('queues', fields)}>
          <NewTopicFields hint={'queue.delivery.limit=5\nqueue.trace=true'} />
        </Action>
      </Heading>
      <Card actions={<SearchBox label="Filter queues" />}>
        <Loaded live={live}>
          {({ queues, total }) => (
            <>
              <Table
                rows={queues.flatMap(rowsOf)}
                columns={COLUMNS}
                keyOf={({ queue, counts }) => `${queue.topic} ${counts?.group}`}
                empty={search ? 'No queue matches.' : 'No queues yet. Create one to get started.'}
              />
              <Pager total={total} />
            </>
          )}
        </Loaded>
      </Card>
    </>
  );
}
