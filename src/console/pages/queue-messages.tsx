/** The messages of a queue, with paging, search and the actions on each. Looking changes no message. */
import type { ComponentChildren, VNode } from 'preact';
import { Badge, Card, Choice, Loaded } from '../parts/basics.tsx';
import { Action } from '../parts/dialog.tsx';
import { amountText } from '../parts/figure.tsx';
import { JobLink, jobLink } from '../parts/job-link.tsx';
import { Preview, RecordDetail } from '../parts/payload.tsx';
import { labelOf } from '../parts/queue-name.tsx';
import { Subject } from '../parts/subject.tsx';
import { CursorPager, SearchForm, Table, useOpened } from '../parts/table.tsx';
import type { Column } from '../parts/table.tsx';
import { useMay } from '../state/abilities.ts';
import { apiUrl } from '../state/api.ts';
import type { Api } from '../state/api.ts';
import { figure } from '../state/figure.ts';
import { clipped, count, duration, time } from '../state/format.ts';
import { useLive } from '../state/live.ts';
import { setQuery, usePlace } from '../state/router.ts';
import { Cancel, Kick } from './job-actions.tsx';
import { useParents } from './job-relatives.tsx';
import { Completed } from './queue-completed.tsx';
import { AttemptErrors, errorText, JobName, Progress } from './queue-job.tsx';
import { redrive } from './queue-redrive.ts';
import type { QueuePartProps } from './queues.tsx';
import { STATES } from './queues.tsx';
import { recordKey } from './topic-records.tsx';

type Message = Api<'Peeked'>['messages'][number];

/** A search reads the log, so it is repeated rarely. */
export const SCAN_EVERY_MS = 15_000;

const errorsOf = ({ deadLetter, errors }: Message): Api<'AttemptErrors'> => [...(deadLetter?.errors ?? []), ...errors];

function Name({ message, parent }: { message: Message; parent: string | null }): VNode {
  return (
    <>
      <JobName headers={message.headers} />
      {parent !== null && (
        <small>
          child of <JobLink id={parent} />
        </small>
      )}
    </>
  );
}

function LastError({ message }: { message: Message }): VNode | null {
  const error = errorsOf(message).at(-1);
  return error === undefined ? null : (
    <small title={clipped(errorText(error), 500)}>
      <bdi>{clipped(errorText(error), 48)}</bdi>
    </small>
  );
}

const SHOWN_STATES = [...STATES, 'waiting'] as const;

function Status({ message: { state, dueAt, lockLeftMs, runMs, deadLetter, cause } }: { message: Message }): VNode {
  if (state === 'forwarding') return <Badge tone="warn">forwarding</Badge>;
  if (dueAt !== null)
    return (
      <>
        {state === 'waiting' ? 'times out' : 'due'} in <b>{duration(Math.max(0, dueAt - Date.now()))}</b>{' '}
        <span class="muted">{time(dueAt)}</span>
      </>
    );
  if (runMs !== null)
    return (
      <>
        running for <b>{duration(runMs)}</b>
        <small>locked for {duration(lockLeftMs)}</small>
      </>
    );
  if (lockLeftMs !== null) return <>locked for {duration(lockLeftMs)}</>;
  return <Badge tone={deadLetter === null ? 'plain' : 'bad'}>{clipped(deadLetter?.reason ?? cause, 30)}</Badge>;
}

function Actions({ group, message }: { group: string | null; message: Message }): VNode {
  const { topic, partition, offset, state, deadLetter } = message;
  const job = { topic, partition, offset, state, group };
  const page = <a href={jobLink(message, group, deadLetter !== null)}>Job page</a>;
  if (state === 'forwarding') return page;
  return (
    <div class="actions">
      {page}
      {deadLetter !== null && state !== 'acquired' && (
        <Action
          label="Redrive"
          title={`Redrive message ${recordKey(message)}`}
          needs="redrive"
          on={job}
          submit="Redrive it"
          onSubmit={(_, send, showProgress) =>
            redrive(send, new Map([[topic, { ids: [{ partition, offset }] }]]), showProgress)
          }
        >
          <p>It moves back to {clipped(labelOf(deadLetter.origin), 250)}.</p>
        </Action>
      )}
      {(state === 'delayed' || state === 'buried') && <Kick {...job} />}
      <Cancel {...job} isDeadLetter={deadLetter !== null} />
    </div>
  );
}

/** A message may be in another queue than the page's: in its dead-letter queue. */
export function MessageTable({
  messages,
  holders = [],
  empty,
  ...props
}: QueuePartProps & {
  messages: readonly Message[];
  holders?: Api<'DeadLetters'>['queues'];
  empty: ComponentChildren;
}): VNode {
  const opened = useOpened();
  // A permission on a virtual host allows neither, and each denied request is audited.
  const mayReadTrees = useMay('cancel', props.queue);
  const parentOf = useParents(mayReadTrees && props.queue.mode === 'queue' ? props.queue.topic : null, messages);
  const keyOf = (message: Message): string => `${message.topic} ${recordKey(message)}`;
  const groupOf = ({ topic }: Message): string | null => (topic === props.queue.topic ? props.counts.group : null);
  const columns: readonly Column<Message>[] = [
    {
      title: 'Message',
      cell: (each) => opened.button(keyOf(each), recordKey(each)),
    },
    { title: 'Name', cell: (message) => <Name message={message} parent={parentOf(message)} /> },
    { title: 'Appended', cell: ({ timestamp }) => time(timestamp) },
    {
      title: 'Status',
      cell: (message) => (
        <>
          <Status message={message} />
          <LastError message={message} />
        </>
      ),
    },
    {
      title: 'Attempts',
      kind: 'number',
      cell: ({ state, attempts, deadLetter }) => (state === 'waiting' ? '–' : (deadLetter?.attempts ?? attempts)),
    },
    { title: 'Key', cell: ({ key }) => <Preview value={key} length={20} /> },
    { title: 'Value', kind: 'wide', cell: ({ value }) => <Preview value={value} /> },
    {
      title: '',
      cell: (message) => (
        <Subject of={holders.find(({ topic }) => topic === message.topic)}>
          <Actions group={groupOf(message)} message={message} />
        </Subject>
      ),
    },
  ];
  const detail = (message: Message): ComponentChildren =>
    opened.key === keyOf(message) && (
      <div class="reports">
        {message.state === 'acquired' && (
          <Progress
            topic={message.topic}
            id={{ partition: message.partition, offset: message.offset, group: groupOf(message) }}
          />
        )}
        <AttemptErrors errors={errorsOf(message)} />
        <RecordDetail record={message} />
      </div>
    );
  return <Table rows={messages} columns={columns} keyOf={keyOf} empty={empty} detail={detail} />;
}

interface Page {
  readonly state: (typeof SHOWN_STATES)[number];
  readonly counts: Api<'Subscription'>;
  readonly shown: number;
  /** Undefined while it shows the messages that are next, which have no pages. */
  readonly next: string | null | undefined;
}

/** Points to where the messages are. */
function NoMessages({ state, counts, next }: Page): VNode {
  const { contains, cursor } = usePlace().query;
  if (next != null) return <>None on this page. Press Next to search on.</>;
  if ((contains ?? cursor) !== undefined)
    return (
      <>
        No {cursor !== undefined && 'further '}
        {state} messages{contains !== undefined && ' match'}.
      </>
    );
  const others = SHOWN_STATES.filter((each) => each !== state && figure(counts, each).value !== 0).map(
    (each) => `${amountText({ of: figure(counts, each) })} ${each}`,
  );
  return (
    <>
      No {state} messages.{others.length > 0 && ` There are ${others.join(', ')}.`}
    </>
  );
}

function Paging({ state, counts, shown, next }: Page): VNode | null {
  const { value, caveat } = figure(counts, state);
  const total = Math.max(shown, value ?? 0);
  const share = `${count(shown)} of ${amountText({ of: { value: total, caveat } })}`;
  if (next !== undefined) return <CursorPager next={next}>{share} shown, by partition and offset</CursorPager>;
  if (shown === 0 || shown >= total) return null;
  return (
    <footer>
      <span>The next {share}</span>
      <button type="button" onClick={() => setQuery({ all: true })}>
        Browse all
      </button>
    </footer>
  );
}

/** First the messages that leave the state next. Paging and search go through all of them by offset instead. */
export function Messages({
  title,
  only,
  ...props
}: QueuePartProps & { title: string; only?: (typeof STATES)[number] }): VNode {
  const { queue, counts } = props;
  const { state: wanted, contains, cursor, all } = usePlace().query;
  const state = only ?? SHOWN_STATES.find((each) => each === wanted) ?? 'ready';
  const isBrowsing = (contains ?? cursor ?? all) !== undefined;
  const isCompleted = only === undefined && wanted === 'completed';
  const live = useLive<Api<'Peeked'> & Partial<Api<'Browsed'>>>(
    isCompleted
      ? null
      : apiUrl(['queues', queue.topic, isBrowsing ? 'browse' : 'messages'], {
          group: counts.group,
          state,
          contains,
          cursor,
        }),
    contains === undefined ? 1000 : SCAN_EVERY_MS,
  );
  const actions = (
    <div class="actions">
      {!isCompleted && <SearchForm onSearch={live.reload} />}
      {only === undefined && (
        <Choice
          label="State"
          values={[...(queue.mode === 'queue' ? SHOWN_STATES : STATES), 'completed']}
          value={isCompleted ? 'completed' : state}
          onChange={(chosen) => setQuery({ state: chosen, cursor: null })}
        />
      )}
    </div>
  );
  if (isCompleted)
    return (
      <Card title={title} actions={actions}>
        <Completed {...props} />
      </Card>
    );
  return (
    <Card title={title} actions={actions}>
      <Loaded live={live}>
        {({ messages, next }) => {
          const page = { state, counts, shown: messages.length, next };
          return (
            <>
              <MessageTable {...props} messages={messages} empty={<NoMessages {...page} />} />
              <Paging {...page} />
            </>
          );
        }}
      </Loaded>
    </Card>
  );
}
