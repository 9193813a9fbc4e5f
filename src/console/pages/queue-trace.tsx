/** Finds a message by its key or id, and shows its state and everything that happened to it. */
import type { VNode } from 'preact';
import { Card, Loaded } from '../parts/basics.tsx';
import type { Tone } from '../parts/basics.tsx';
import { QueryForm, Table } from '../parts/table.tsx';
import { Moments } from '../parts/timeline.tsx';
import type { Moment } from '../parts/timeline.tsx';
import { apiUrl } from '../state/api.ts';
import type { Api } from '../state/api.ts';
import { time } from '../state/format.ts';
import { useLive } from '../state/live.ts';
import { link, usePlace } from '../state/router.ts';
import { JobState } from './queue-job.tsx';
import type { QueuePartProps } from './queues.tsx';
import { recordKey } from './topic-records.tsx';

const TONES: Readonly<Record<string, Tone>> = { acquired: 'info', delayed: 'warn', buried: 'bad', forwarding: 'bad' };

function momentOf({ cause, state, group, holder, dueAt, ...event }: Api<'Trace'>['events'][number]): Moment {
  const notes = [group && `group ${group}`, holder && `consumer ${holder}`, dueAt && `due at ${time(dueAt)}`];
  return {
    time: event.time,
    tone: cause === 'acked' ? 'ok' : (TONES[state] ?? 'plain'),
    text: cause,
    cause: state,
    note: notes.filter(Boolean).join(', '),
  };
}

function Finder({ traced }: { traced: boolean }): VNode {
  return (
    <QueryForm>
      {traced && <input type="search" name="key" aria-label="Key" placeholder="Record key or lookup key" />}
      <input
        name="message"
        aria-label="Message"
        placeholder={traced ? 'or partition:offset' : 'partition:offset'}
        pattern="(.+:)?\d+:\d+"
      />
      <button type="submit">Find</button>
    </QueryForm>
  );
}

export function MessageTrace({ queue: { topic, traced }, counts: { group } }: QueuePartProps): VNode {
  const { segments, query } = usePlace();
  const { key = '', message = '' } = query;
  const [partition, offset] = message.split(':').slice(-2);
  const found = useLive<Api<'Found'>>(traced && key !== '' ? apiUrl(['queues', topic, 'find'], { key }) : null, 5000);
  const trace = useLive<Api<'Trace'>>(
    traced && message !== '' ? apiUrl(['queues', topic, 'trace'], { partition, offset }) : null,
  );
  return (
    <>
      <Card actions={<Finder traced={traced} />}>
        {!traced && (
          <footer>
            <span>
              To find messages by key and see each step, set queue.trace to true under{' '}
              <a href={link(['queues', topic, 'policy'], { group })}>Policy</a>; it records from then on.
            </span>
          </footer>
        )}
        {traced && key !== '' && (
          <Loaded live={found}>
            {({ messages }) => (
              <Table
                rows={messages}
                keyOf={recordKey}
                empty="No message has this key."
                columns={[
                  {
                    title: 'Message',
                    cell: (each) => (
                      <a class="mono" href={link(segments, { ...query, message: recordKey(each) })}>
                        {recordKey(each)}
                      </a>
                    ),
                  },
                  { title: 'Appended', kind: 'wide', cell: ({ timestamp }) => time(timestamp, true) },
                ]}
              />
            )}
          </Loaded>
        )}
      </Card>
      {message !== '' && <JobState topic={topic} id={{ partition, offset, group }} />}
      {traced && message !== '' && (
        <Card title="Trace">
          <Loaded live={trace}>
            {({ events }) => <Moments moments={events.map(momentOf)} empty="Nothing was recorded for this message." />}
          </Loaded>
        </Card>
      )}
    </>
  );
}
