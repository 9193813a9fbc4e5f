/** What workers have reported about one message: the error of each attempt, its progress and its result. */
import type { VNode } from 'preact';
import { Badge, Card, Empty, Loaded } from '../parts/basics.tsx';
import type { Tone } from '../parts/basics.tsx';
import { Payload, Preview } from '../parts/payload.tsx';
import { apiUrl } from '../state/api.ts';
import type { Api, Query } from '../state/api.ts';
import { counted, time, visible } from '../state/format.ts';
import { useLive } from '../state/live.ts';
import { JobTree } from './queue-tree.tsx';

const TONES: Readonly<Record<string, Tone>> = { completed: 'ok', failed: 'bad', buried: 'bad', acquired: 'info' };

export function errorText({ name, message }: { name: string; message: string }): string {
  return message === '' ? name : `${name}: ${message}`;
}

/** A job's name is its tag, or else that of its schedule. Its sender's own id is below it. */
export function JobName({ headers }: Pick<Api<'StoredRecord'>, 'headers'>): VNode {
  const header = (name: string) => headers.findLast(({ key }) => key === name)?.value;
  const [name, jobId] = [header('flotilla-tag') ?? header('flotilla-schedule'), header('x-flotilla-job-id')];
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

export function AttemptErrors({ errors }: { errors: Api<'AttemptErrors'> }): VNode {
  return (
    <>
      {errors.toReversed().map((error, at) => (
        <section key={at} class="payload" aria-label={`Attempt ${error.attempt}`}>
          <header>
            <h3>Attempt {error.attempt}</h3>
            <span class="muted">
              failed at {time(error.time)}
              {error.worker !== null && <bdi> on {visible(error.worker)}</bdi>}
            </span>
          </header>
          <Stack of={error} />
        </section>
      ))}
    </>
  );
}

function Reported({ label, value }: { label: string; value: unknown }): VNode | null {
  return value === null ? null : <Payload label={label} value={JSON.stringify(value)} />;
}

export function Progress({ topic, id }: { topic: string; id: Query }): VNode | null {
  const { data } = useLive<Api<'Job'>>(apiUrl(['queues', topic, 'job'], id));
  return data && <Reported label="Progress" value={data.progress} />;
}

export function JobState({ topic, id }: { topic: string; id: Query }): VNode {
  const live = useLive<Api<'Job'>>(apiUrl(['queues', topic, 'job'], id));
  const job = live.data;
  const facts = job && (
    <span class="list">
      <Badge tone={TONES[job.state] ?? 'plain'}>{job.state}</Badge>
      <span class="muted">
        {job.cause}, {counted(job.attempts, 'attempt')}
        {job.dueAt !== null && job.state !== 'waiting' && `, due at ${time(job.dueAt)}`}
        {job.finishedAt !== null && `, finished at ${time(job.finishedAt)}`}
      </span>
    </span>
  );
  return (
    <Card title={`Message ${id['partition']}:${id['offset']}`} actions={facts}>
      {live.error?.status === 404 ? (
        <Empty>{visible(live.error.message)}</Empty>
      ) : (
        <Loaded live={live}>
          {({ result, resultDropped, progress, errors, inTree }) => (
            <div class="reports">
              {resultDropped !== null && <p>Its result was not stored: {visible(resultDropped)}</p>}
              <Reported label="Result" value={result} />
              <Reported label="Progress" value={progress} />
              {inTree && <JobTree topic={topic} id={id} />}
              <AttemptErrors errors={errors} />
            </div>
          )}
        </Loaded>
      )}
    </Card>
  );
}
