/** A job's parent, and for each level below it the counts, the deadline and the children that have failed or are stuck. */
import type { VNode } from 'preact';
import { Badge } from '../parts/basics.tsx';
import { apiUrl } from '../state/api.ts';
import type { Api, Query } from '../state/api.ts';
import { time, visible } from '../state/format.ts';
import { useLive } from '../state/live.ts';

function Wait({ id, depth, stage, queues, children, deadline, problems }: Api<'JobTree'>['waits'][number]): VNode {
  return (
    <section class="payload" aria-label={`Children of ${id}`}>
      <header>
        <h3>
          {depth > 0 && `Level ${depth + 1}: `}Children of {id}
        </h3>
        <span class="muted">
          for stage <bdi>{visible(stage)}</bdi>
          {deadline !== null && `, deadline ${time(deadline)}`}
        </span>
      </header>
      <p>
        {children === null
          ? 'A leader of the children does not respond.'
          : `${children.unfinished} unfinished, ${children.completed} completed, ${children.failed} failed`}
        {queues.length > 0 && ` in ${queues.join(', ')}`}
      </p>
      {problems.map((child) => (
        <p key={child.id}>
          <Badge tone="bad">{child.state}</Badge> {child.id} ({child.cause}) <bdi>{visible(child.error ?? '')}</bdi>
        </p>
      ))}
    </section>
  );
}

export function JobTree({ topic, id }: { topic: string; id: Query }): VNode | null {
  const { data } = useLive<Api<'JobTree'>>(apiUrl(['queues', topic, 'tree'], id));
  return (
    data && (
      <>
        {data.parent !== null && <p>A child of {data.parent}</p>}
        {data.waits.map((wait) => (
          <Wait key={wait.id} {...wait} />
        ))}
        {!data.complete && <p class="muted">Parts of the tree are not shown.</p>}
      </>
    )
  );
}
