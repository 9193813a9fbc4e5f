/** The page of one job: its state, what its workers have reported, its parent and children, its trace and its actions. */
import type { ComponentChildren, VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { Badge, Card, Empty, Heading, Loaded, Notice, Stat } from '../parts/basics.tsx';
import { JobLink, placeOfId } from '../parts/job-link.tsx';
import type { JobPlace } from '../parts/job-link.tsx';
import { RecordDetail } from '../parts/payload.tsx';
import { QueueLink } from '../parts/queue-name.tsx';
import { Subject } from '../parts/subject.tsx';
import { PAGE_ROWS, useOffset } from '../parts/table.tsx';
import { apiUrl } from '../state/api.ts';
import type { Api } from '../state/api.ts';
import { clipped, count, time, visible } from '../state/format.ts';
import { useLive } from '../state/live.ts';
import { link, usePlace } from '../state/router.ts';
import { Cancel, Kick, Remove, Retry } from './job-actions.tsx';
import { Children } from './job-relatives.tsx';
import { AttemptErrors, Reported, StateBadge } from './queue-job.tsx';
import { JobTrace } from './queue-trace.tsx';

type Job = Api<'Job'>;

interface Shown {
  readonly place: JobPlace & { readonly group: string | null };
  readonly job: Job;
  readonly relatives: Api<'Relatives'> | null;
}

const FINISHED = ['completed', 'failed', 'removed'];
const CAUSES: Readonly<Record<string, string>> = { deleted: 'cancelled', acked: 'acknowledged' };

function Actions({ place, job, relatives }: Shown): VNode {
  const { state } = job;
  const mayHaveLetter = job.hasDeadLetter !== false;
  const target = { ...place, state };
  const isHeldByParent = job.inTree && (relatives === null || relatives.parent !== null);
  // The children are listed with the buried and waiting ones first.
  const mayRepair =
    relatives?.wait?.onFailure === 'bury' &&
    relatives.children.some((child) => ['buried', 'waiting'].includes(child.state));
  return (
    <>
      {state !== 'forwarding' && !FINISHED.includes(state) && <Cancel {...target} isDeadLetter={job.origin !== null} />}
      {FINISHED.includes(state) && !isHeldByParent && <Remove {...target} hasDeadLetter={mayHaveLetter} />}
      {(state === 'delayed' || state === 'buried') && <Kick {...target} />}
      {(mayHaveLetter || (state === 'waiting' && mayRepair)) && <Retry {...target} />}
    </>
  );
}

/** A tile has no room for a date beside the time. */
function Moment({ label, at }: { label: string; at: number | null }): VNode {
  const [clock, day] = time(at).split(' ').reverse();
  return <Stat label={label} value={clock} note={day} />;
}

function Figures({ job }: Pick<Shown, 'job'>): VNode {
  const { state, cause, dueAt, finishedAt, message } = job;
  const isOwnLetter =
    job.origin === null && message?.headers.some(({ key }) => key === 'flotilla-dead-letter-reason') === true;
  const note = state === 'waiting' ? 'for its children' : (CAUSES[cause] ?? cause);
  return (
    <div class="stats">
      <Stat label="State" value={state} note={note} tone={state === 'failed' || state === 'buried' ? 'bad' : 'plain'} />
      {state === 'waiting' ? (
        <Stat label="Attempts" value="–" note="it has run; each stage counts anew" />
      ) : (
        <Stat label="Attempts" value={count(job.attempts)} note="deliveries" />
      )}
      {message !== null && !isOwnLetter && <Moment label="Sent" at={message.timestamp} />}
      {dueAt !== null && <Moment label={state === 'waiting' ? 'Times out' : 'Due'} at={dueAt} />}
      {finishedAt !== null && <Moment label="Finished" at={finishedAt} />}
    </div>
  );
}

function Section({ title, children }: { title: string; children: ComponentChildren }): VNode {
  return (
    <Card title={title}>
      <div class="reports">{children}</div>
    </Card>
  );
}

function Details({ job, relatives }: Omit<Shown, 'place'>): VNode {
  const { result, resultDropped, progress, errors, message, origin } = job;
  return (
    <>
      <Figures job={job} />
      {relatives?.parent != null && (
        <Notice tone="info">
          A child of <JobLink id={relatives.parent} />
        </Notice>
      )}
      {origin !== null && (
        <Notice tone="info">
          The dead letter of{' '}
          {origin.deleted === true ? (
            <bdi>{visible(origin.id)}, whose queue has been deleted</bdi>
          ) : (
            <JobLink {...origin} />
          )}
        </Notice>
      )}
      {relatives !== null && <Children {...relatives} />}
      {(result ?? resultDropped ?? progress) !== null && (
        <Section title="Reported by its worker">
          {resultDropped !== null && <p>Its result was not stored: {visible(resultDropped)}</p>}
          <Reported label="Result" value={result} />
          <Reported label="Progress" value={progress} />
        </Section>
      )}
      {errors.length > 0 && (
        <Section title="Errors">
          <AttemptErrors errors={errors} />
        </Section>
      )}
      {message !== null && (
        <Section title="Message">
          <RecordDetail record={message} />
        </Section>
      )}
    </>
  );
}

/** A list links a dead letter here with `?origin`, because only this request tells whether its job's id still means that job. */
function useOriginInstead(job: Job | null): void {
  const origin = usePlace().query['origin'] === undefined ? null : job?.origin;
  const target = origin == null || origin.deleted === true ? null : link(['jobs', origin.id], { group: origin.group });
  useEffect(() => {
    if (target !== null) location.replace(target);
  }, [target]);
}

function PlacedJob({ id, at }: { id: string; at: JobPlace }): VNode {
  const { topic, partition, offset } = at;
  const queue = useLive<Api<'Queue'>>(apiUrl(['queues', topic]), 5000);
  const wanted = usePlace().query['group'] ?? null;
  const counts = queue.data?.subscriptions.find(({ group }) => wanted === null || group === wanted);
  const group = wanted ?? counts?.group ?? null;
  const isKnown = (queue.data ?? queue.error) !== null;
  const live = useLive<Job>(isKnown ? apiUrl(['queues', topic, 'job'], { partition, offset, group }) : null);
  const job = live.data;
  useOriginInstead(job);
  const page = { partition, offset, skip: useOffset(), limit: PAGE_ROWS };
  const tree = useLive<Api<'Relatives'>>(
    job?.inTree === true ? apiUrl(['jobs', topic, 'relatives'], page) : null,
    2000,
  );
  const badges = (
    <>
      {job && <StateBadge state={job.state} />}
      {job?.tag != null && <Badge title="Tag">{clipped(job.tag, 60)}</Badge>}
      {job?.jobId != null && <Badge title="Job id">job id {clipped(job.jobId, 60)}</Badge>}
      {queue.data && (
        <span>
          in <QueueLink of={queue.data} query={{ group }} />
          {group !== null && <bdi>for {clipped(group, 40)}</bdi>}
        </span>
      )}
      {counts?.paused === true && <Badge tone="warn">paused</Badge>}
    </>
  );
  return (
    <Subject of={queue.data}>
      <Heading parent="Queues" title={id} badges={badges}>
        {job && (
          <Subject of={counts}>
            <Actions place={{ ...at, group }} job={job} relatives={tree.data} />
          </Subject>
        )}
      </Heading>
      {tree.error !== null && <Notice tone="warn">Its parent and children: {visible(tree.error.message)}</Notice>}
      {live.error?.status === 404 ? (
        <Card>
          <Empty>
            {visible(live.error.message)}.{' '}
            {queue.data && (
              <a href={link(['queues', topic, 'policy'], { group, search: 'results' })}>Open the policy</a>
            )}
          </Empty>
        </Card>
      ) : (
        <Loaded live={live}>{(loaded) => <Details job={loaded} relatives={tree.data} />}</Loaded>
      )}
      {queue.data?.traced === true && <JobTrace {...at} />}
    </Subject>
  );
}

export function JobPage({ id }: { id: string }): VNode {
  const at = placeOfId(id);
  return at === null ? <Empty>A job's page is named QUEUE:PARTITION:OFFSET.</Empty> : <PlacedJob id={id} at={at} />;
}
