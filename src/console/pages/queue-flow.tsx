/** Whether a queue or subscription is paused or limited, and the button that pauses or resumes it. */
import type { VNode } from 'preact';
import { Badge } from '../parts/basics.tsx';
import { Action } from '../parts/dialog.tsx';
import type { Submit } from '../parts/dialog.tsx';
import { amountText } from '../parts/figure.tsx';
import { labelOf } from '../parts/queue-name.tsx';
import { apiUrl } from '../state/api.ts';
import { figure } from '../state/figure.ts';
import { count, counted, exactDuration } from '../state/format.ts';
import type { QueuePartProps } from './queues.tsx';

export function FlowBadges({
  counts: { paused, rateLimit, maxConcurrency, maxConcurrencyPerKey },
}: Pick<QueuePartProps, 'counts'>): VNode {
  return (
    <>
      {paused && <Badge tone="warn">paused</Badge>}
      {rateLimit !== null && (
        <Badge title="Rate limit">
          at most {count(rateLimit.max)} per {exactDuration(rateLimit.perMs)}
        </Badge>
      )}
      {maxConcurrency !== null && <Badge title="Concurrency limit">at most {count(maxConcurrency)} at once</Badge>}
      {maxConcurrencyPerKey !== null && (
        <Badge title="Limit for each key">at most {count(maxConcurrencyPerKey)} for each key</Badge>
      )}
    </>
  );
}

export function PauseOrResume({ queue, counts }: QueuePartProps): VNode {
  const { group, paused } = counts;
  const label = paused ? 'Resume' : 'Pause';
  const name = `${labelOf(queue)}${group === null ? '' : ` for ${group}`}`;
  const submit: Submit = (_, send) =>
    send(apiUrl(['queues', queue.topic, label.toLowerCase()], { group }), { method: 'POST' }).then(
      () => `${label}d ${name}`,
    );
  return (
    <Action
      label={label}
      needs="configure"
      on={{ topic: queue.topic, group }}
      title={`${label} ${name}`}
      submit={`${label} it`}
      onSubmit={submit}
    >
      {paused ? (
        <p>Consumers get messages again.</p>
      ) : (
        <p>
          This stops deliveries to {counted(counts.consumers, 'consumer')}. Ready now:{' '}
          {amountText({ of: figure(counts, 'ready') })}. Running jobs finish, and publishing continues. TTLs and the
          timeouts of waiting parents run on.
        </p>
      )}
    </Action>
  );
}
