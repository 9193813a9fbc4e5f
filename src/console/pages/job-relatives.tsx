/** The children of a job with the reason why each has not finished, and the parents of the jobs in a list. */
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { Card, NameLink, Notice } from '../parts/basics.tsx';
import { JobLink } from '../parts/job-link.tsx';
import type { JobPlace } from '../parts/job-link.tsx';
import { Pager, Table } from '../parts/table.tsx';
import type { Column } from '../parts/table.tsx';
import { apiUrl } from '../state/api.ts';
import type { Api } from '../state/api.ts';
import { clipped, count, time, visible } from '../state/format.ts';
import { useLive } from '../state/live.ts';
import { StateBadge } from './queue-job.tsx';

type Relatives = Api<'Relatives'>;

const COLUMNS: readonly Column<Relatives['children'][number]>[] = [
  // The id of a lost child may mean a job of a later queue.
  {
    title: 'Child',
    cell: ({ id, cause }) => (cause === 'lost' ? <bdi class="mono">{visible(id)}</bdi> : <JobLink id={id} />),
  },
  { title: 'State', cell: ({ state }) => <StateBadge state={state} /> },
  { title: 'Attempts', kind: 'number', cell: ({ state, attempts }) => (state === 'waiting' ? '–' : count(attempts)) },
  {
    title: 'Why',
    kind: 'wide',
    cell: ({ state, reason, cause, error }) => (
      <div class="wrap">
        {reason ?? (state === 'completed' ? '' : cause === 'deleted' ? 'cancelled' : cause)}
        {error !== null && (
          <small>
            <bdi>{clipped(error, 200)}</bdi>
          </small>
        )}
      </div>
    ),
  },
];

export function Children({ wait, children, total, error }: Relatives): VNode | null {
  if (wait === null) return null;
  const { stage, deadline, queues, children: counts } = wait;
  const summary = (
    <span class="muted">
      {counts === null
        ? 'unknown: a leader does not respond'
        : `${count(counts.unfinished)} unfinished, ${count(counts.completed)} completed, ${count(counts.failed)} failed`}
    </span>
  );
  return (
    <Card title="Children" actions={summary}>
      {error === null ? (
        <>
          <Table rows={children} columns={COLUMNS} keyOf={({ id }) => id} empty="It waits for no children." />
          <Pager total={total} />
        </>
      ) : (
        <Notice tone="warn">Its children are not listed: {visible(error)}</Notice>
      )}
      <footer>
        <span>
          For stage <bdi>{visible(stage)}</bdi>
          {deadline !== null && `, until ${time(deadline)}`}
          {queues.map((queue, at) => [at === 0 ? ', in ' : ', ', <NameLink key={queue} to="queues" name={queue} />])}
        </span>
      </footer>
    </Card>
  );
}

const keyOf = ({ topic, partition, offset }: JobPlace): string => `${topic}:${partition}:${offset}`;

/**
 * A job keeps its parent, so each is asked for once.
 * @param topic null if its messages can have none
 */
export function useParents(topic: string | null, jobs: readonly JobPlace[]): (job: JobPlace) => string | null {
  const [known, setKnown] = useState<ReadonlyMap<string, string | null>>(new Map());
  const missing = jobs.filter((job) => job.topic === topic && !known.has(keyOf(job)));
  const ids = missing.map(({ partition, offset }) => `${partition}:${offset}`).join();
  const { data } = useLive<Api<'Parents'>>(
    topic === null || ids === '' ? null : apiUrl(['jobs', topic, 'parents'], { ids }),
    null,
  );
  useEffect(() => {
    if (data === null) return;
    const shown = new Set(jobs.map(keyOf));
    const found = data.jobs.map(({ id, parent }) => [id, parent] as const);
    setKnown((last) => new Map([...[...last].filter(([id]) => shown.has(id)), ...found]));
  }, [data]);
  return (job) => known.get(keyOf(job)) ?? null;
}
