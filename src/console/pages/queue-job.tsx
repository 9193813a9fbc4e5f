/** What workers have reported about one message: the error of each attempt, its progress and its result. */
import type { VNode } from 'preact';
import { Badge } from '../parts/basics.tsx';
import type { Tone } from '../parts/basics.tsx';
import { JobLink } from '../parts/job-link.tsx';
import { Payload, Preview } from '../parts/payload.tsx';
import { apiUrl } from '../state/api.ts';
import type { Api, Query } from '../state/api.ts';
import { time, visible } from '../state/format.ts';
import { useLive } from '../state/live.ts';

const TONES: Readonly<Record<string, Tone>> = { completed: 'ok', failed: 'bad', buried: 'bad', acquired: 'info' };

export function StateBadge({ state }: { state: string }): VNode {
  return <Badge tone={TONES[state] ?? 'plain'}>{state}</Badge>;
}

/** The node reports it for a parent, and no attempt has made it. */
function isWaitError({ name, worker }: Api<'AttemptErrors'>[number]): boolean {
  return worker === null && (name === 'ChildFailed' || name === 'WaitTimedOut');
}

export function errorText({ name, message }: { name: string; message: string }): string {
  return message === '' ? name : `${name}: ${message}`;
}

/** A job's name is its tag, or else that of its schedule. Its sender's own id is below it. */
export function JobName({
  headers,
  label,
}: Pick<Api<'StoredRecord'>, 'headers'> & { label?: Pick<Api<'Job'>, 'jobId' | 'tag'> }): VNode {
  const header = (name: string) => headers.findLast(({ key }) => key === name)?.value;
  const [name, jobId] = [
    label?.tag ?? header('flotilla-tag') ?? header('flotilla-schedule'),
    label?.jobId ?? header('x-flotilla-job-id'),
  ];
  return (
    <>
      {name != null && <Preview value={name} length={20} />}
      {jobId != null && (
        <small title="Job id">
          <Preview value={jobId} length={20} />
        </small>
      )}
    </>
  );
}

export function Stack({ of }: { of: { name: string; message: string; stack: string | null } }): VNode {
  const { stack, message } = of;
  // Stacks of other languages do not start with the message.
  const text = stack?.includes(message) === true ? stack : `${errorText(of)}\n${stack ?? ''}`;
  return <pre tabIndex={0}>{visible(text.trimEnd())}</pre>;
}

const titleOf = (error: Api<'AttemptErrors'>[number]): string =>
  isWaitError(error) ? 'Its wait' : `Attempt ${error.attempt}`;

export function AttemptErrors({ errors }: { errors: Api<'AttemptErrors'> }): VNode {
  return (
    <>
      {errors.toReversed().map((error, at) => (
        <section key={at} class="payload" aria-label={titleOf(error)}>
          <header>
            <h3>{titleOf(error)}</h3>
            <span class="muted">
              failed at {time(error.time)}
              {error.worker !== null && <bdi> on {visible(error.worker)}</bdi>}
            </span>
          </header>
          <Stack of={error} />
          {error.child !== undefined && (
            <p>
              The child: <JobLink id={error.child} />
            </p>
          )}
        </section>
      ))}
    </>
  );
}

export function Reported({ label, value }: { label: string; value: unknown }): VNode | null {
  return value === null ? null : <Payload label={label} value={JSON.stringify(value)} />;
}

export function Progress({ topic, id }: { topic: string; id: Query }): VNode | null {
  const { data } = useLive<Api<'Job'>>(apiUrl(['queues', topic, 'job'], id));
  return data && <Reported label="Progress" value={data.progress} />;
}
