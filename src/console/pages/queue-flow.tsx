/** Whether a queue or subscription is paused or limited, and the button that pauses or resumes it. */
import type { VNode } from 'preact';
import { Badge } from '../parts/basics.tsx';
import { Action } from '../parts/dialog.tsx';
import type { Submit } from '../parts/dialog.tsx';
import { labelOf } from '../parts/queue-name.tsx';
import { apiUrl } from '../state/api.ts';
import { count, exactDuration } from '../state/format.ts';
import type { QueuePartProps } from './queues.tsx';

export function FlowBadges({ counts: { paused, rateLimit, maxConcurrency } }: Pick<QueuePartProps, 'counts'>): VNode {
  return (
    <>
      {paused && <Badge tone="warn">paused</Badge>}
      {rateLimit !== null && (
        <Badge title="Rate limit">
          at most {count(rateLimit.max)} per {exactDuration(rateLimit.perMs)}
        </Badge>
      )}
      {maxConcurrency !== null && <Badge title="Concurrency limit">at most {count(maxConcurrency)} at once</Badge>}
    </>
  );
}

export function PauseOrResume({ queue, counts: { group, paused } }: QueuePartProps): VNode {
  const label = paused ? 'Resume' : 'Pause';
  const name = `${labelOf(queue)}${group === null ? '' : ` for ${group}`}`;
  const submit: Submit = (_, send) =>
    send(apiUrl(['queues', queue.topic, label.toLowerCase()], { group }), { method: 'POST' }).then(
      () => `${label}d ${name}`,
    );
  return (
    <Action label={label} title={`${label} ${name}`} submit={`${label} it`} onSubmit={submit}>
      <p>
        {paused
          ? 'Consumers get messages again.'
          : 'No consumer gets new messages. Running jobs finish, and publishing continues.'}
      </p>
    </Action>
  );
}
