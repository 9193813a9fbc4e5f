/** One queue or subscription: its counts and rates, its actions, and its tabs. */
import type { VNode } from 'preact';
import { Badge, Card, Empty, Heading, Loaded, Notice, Stat, Tabs } from '../parts/basics.tsx';
import { Chart } from '../parts/chart.tsx';
import { Action, Field } from '../parts/dialog.tsx';
import type { Submit } from '../parts/dialog.tsx';
import { Amount, FigureStat } from '../parts/figure.tsx';
import { jobLink } from '../parts/job-link.tsx';
import { PastWrites } from '../parts/past-writes.tsx';
import { labelOf, NameBadges, QueueLink } from '../parts/queue-name.tsx';
import { Subject } from '../parts/subject.tsx';
import { apiUrl } from '../state/api.ts';
import type { Api } from '../state/api.ts';
import { figure, partOf, whole } from '../state/figure.ts';
import { bytes, clipped, count, counted, rate, short, visible } from '../state/format.ts';
import { durationOf, numberOf } from '../state/input.ts';
import { useLive } from '../state/live.ts';
import { queueRates } from '../state/rates.ts';
import { link, usePlace } from '../state/router.ts';
import { ConnectionList } from './connections.tsx';
import { QueueBindings } from './exchanges.tsx';
import { DeadLetters } from './queue-dead-letters.tsx';
import { Failures } from './queue-failures.tsx';
import { FlowBadges, PauseOrResume } from './queue-flow.tsx';
import { History } from './queue-history.tsx';
import { Messages } from './queue-messages.tsx';
import type { QueuePartProps } from './queues.tsx';
import { Schedules } from './queue-schedules.tsx';
import { MessageTrace } from './queue-trace.tsx';
import { ageOf, deadLetterCount, holdsDeadLetters, STATES } from './queues.tsx';
import { Subscribe, SubscriptionConfigs, Unsubscribe } from './subscription.tsx';
import { TopicConfigs } from './topic-configs.tsx';
import { DeleteTopic, headersOf, HoldBadge } from './topic.tsx';

function Publish({ queue }: Pick<QueuePartProps, 'queue'>): VNode {
  const publish: Submit = async (fields, send) => {
    const query = {
      key: fields('key'),
      priority: numberOf(fields('priority')),
      delay: durationOf('Delay', fields('delay')),
      ttl: durationOf('TTL', fields('ttl')),
    };
    const body = { records: [{ value: fields('value'), headers: headersOf(fields) }] };
    const { results } = await send<Api<'Produced'>>(apiUrl(['queues', queue.topic, 'messages'], query), {
      method: 'POST',
      body,
    });
    const { partition = 0, offset = null } = results[0] ?? {};
    if (offset === null) return 'Published';
    const page = { href: jobLink({ topic: queue.topic, partition, offset }), text: 'Open it' };
    return { outcome: 'done', text: `Published as message ${partition}:${offset}.`, link: page };
  };
  return (
    <Action
      label="Publish"
      needs="produce"
      on={queue}
      title={`Publish to ${labelOf(queue)}`}
      primary
      submit="Send"
      onSubmit={publish}
    >
      <Field label="Value" name="value" type="lines" />
      <div class="row">
        <Field label="Key" name="key" hint="none" />
        <Field label="Delay" name="delay" hint="10m" />
        <Field label="Priority" name="priority" type="number" hint="1024" />
        <Field label="TTL" name="ttl" hint="1h" />
      </div>
      <Field label="Headers, one key=value per line" name="headers" type="lines" />
    </Action>
  );
}

function Purge({ queue, counts: { group } }: QueuePartProps): VNode {
  const purge: Submit = async (_, send, showProgress) => {
    for (let cursor = 'start'; ;) {
      const url = apiUrl(['queues', queue.topic, 'purge'], { group, cursor });
      const step = await send<{ purged: number; total: number; cursor: string | null }>(url, { method: 'POST' });
      if (step.cursor === null)
        return step.purged === 0
          ? { outcome: 'unchanged', text: 'there was no message to discard' }
          : `Discarded ${counted(step.purged, 'message')}`;
      showProgress(`Discarded ${count(step.purged)} of ${counted(step.total, 'message')}`);
      ({ cursor } = step);
    }
  };
  return (
    <Action
      label="Purge"
      needs="purge"
      on={{ topic: queue.topic, group }}
      effects={{ path: ['queues', queue.topic, 'purge'], query: { group } }}
      title={`Purge ${labelOf(queue)}${group === null ? '' : ` for ${group}`}`}
      danger
      submit="Discard them"
      onSubmit={purge}
    >
      <p>Messages that a consumer holds stay. Unless the queue keeps a history, it cannot be undone.</p>
    </Action>
  );
}

function Accounting({ queue, counts }: QueuePartProps): VNode {
  const totals = figure(counts, 'accounting');
  const { moved = 0, droppedByCause = {}, pending } = totals.value ?? {};
  const rates = queueRates(queue.topic, counts);
  const causes = Object.entries(droppedByCause).map(([cause, each]) => `${count(each)} ${cause}`);
  return (
    <div class="stats" role="group" aria-label="Accounting">
      <Stat
        label="Confirmed"
        value={<Amount of={partOf(totals, 'confirmed')} />}
        note={`in total, now ${rate(rates.in)}`}
      />
      <Stat
        label="= Acknowledged"
        value={<Amount of={partOf(totals, 'acknowledged')} />}
        note={`${moved === 0 ? 'by consumers' : `${count(moved)} moved on`}, now ${rate(rates.acked)}`}
      />
      <Stat
        label="+ Dead-lettered"
        value={<Amount of={partOf(totals, 'deadLettered')} />}
        note={`now ${rate(rates.dead)}`}
      />
      <Stat label="+ Dropped" value={<Amount of={partOf(totals, 'dropped')} />} note={causes.join(', ') || 'none'} />
      <Stat label="+ Pending" value={count(pending)} note="unfinished" />
      <Stat label="Oldest" value={ageOf(counts)} note={`${bytes(counts.bytes)} unfinished`} />
    </div>
  );
}

function Charts({ queue, counts }: QueuePartProps): VNode {
  const id = `${queue.instance} ${counts.instance ?? counts.group}`;
  return (
    <>
      <div class="columns">
        <Card title="Unfinished">
          <Chart
            id={`states ${id}`}
            sample={counts}
            format={short}
            values={Object.fromEntries(STATES.map((each) => [each, whole(figure(counts, each))]))}
          />
        </Card>
        <Card title="Per second">
          <Chart id={`rates ${id}`} sample={counts} format={short} values={queueRates(queue.topic, counts)} />
        </Card>
      </div>
      <PastWrites topic={queue.topic} />
    </>
  );
}

const TABS: Readonly<Record<string, (props: QueuePartProps) => VNode | null>> = {
  messages: (props) => <Messages title="Messages" {...props} />,
  charts: Charts,
  consumers: ({ queue: { topic } }) => (
    <Card>
      <ConnectionList query={{ topic }} empty="No connection consumes from it." />
    </Card>
  ),
  timers: (props) => <Messages title="Upcoming timers" only="delayed" {...props} />,
  failures: Failures,
  'dead-letters': DeadLetters,
  schedules: Schedules,
  history: History,
  bindings: QueueBindings,
  trace: MessageTrace,
  policy: ({ queue: { topic, mode }, counts: { group, configs } }) => (
    <>
      {group !== null && <SubscriptionConfigs topic={topic} group={group} configs={configs} />}
      <TopicConfigs topic={topic} mode={mode} prefix="queue." />
    </>
  ),
};

function Subscription({ queue, counts, tab }: QueuePartProps & { tab: string }): VNode {
  const { group } = counts;
  const deadLetters = deadLetterCount(queue, counts);
  const Tab = Object.hasOwn(TABS, tab) ? TABS[tab] : undefined;
  return (
    <>
      <div class="stats">
        <FigureStat label="Ready" of={figure(counts, 'ready')} note="for a consumer" />
        <Stat label="Acquired" value={count(counts.acquired)} note={counted(counts.consumers, 'consumer')} />
        <Stat label="Delayed" value={count(counts.delayed)} note="timers and retries" />
        <Stat
          label="Buried"
          value={count(counts.buried)}
          tone={counts.buried > 0 ? 'warn' : 'plain'}
          note="until kicked"
        />
        {queue.mode === 'queue' && <Stat label="Waiting" value={count(counts.waiting)} note="for their children" />}
        <Stat
          label="Forwarding"
          value={count(counts.forwarding)}
          tone={counts.forwarding > 0 ? 'warn' : 'plain'}
          note="to another queue"
        />
        <FigureStat
          label="Dead letters"
          of={deadLetters}
          tone={deadLetters.value ? 'bad' : 'plain'}
          note={holdsDeadLetters(queue, counts) ? 'held here' : 'waiting'}
        />
      </div>
      <Accounting queue={queue} counts={counts} />
      <Tabs base={['queues', queue.topic]} query={{ group }} tabs={Object.keys(TABS)} current={tab} />
      {Tab && <Tab queue={queue} counts={counts} />}
    </>
  );
}

/** For a link that has a queue's own name where its stored name belongs. */
function Namesakes({ name }: { name: string }): VNode {
  const queues = useLive<Api<'Queues'>>(apiUrl(['queues'], { name }), null).data?.queues ?? [];
  return (
    <>
      {queues.map((queue) => (
        <p key={queue.topic}>
          Did you mean <QueueLink of={queue} />?
        </p>
      ))}
    </>
  );
}

function NoSubscriptions({ queue }: Pick<QueuePartProps, 'queue'>): VNode {
  return (
    <Empty>
      {queue.unlisted === null ? 'No group has subscribed yet.' : 'You may see none of its subscriptions.'} What was
      published is under <a href={link(['topics', queue.topic, 'records'])}>Records</a>.
    </Empty>
  );
}

function Held({ topic }: { topic: string }): VNode {
  const { data } = useLive<Api<'Topic'>>(apiUrl(['topics', topic]), 5000, { costly: true });
  return <HoldBadge heldBytes={data?.heldBytes ?? 0} />;
}

export function QueuePage({ name, tab = 'messages' }: { name: string; tab: string | undefined }): VNode {
  const live = useLive<Api<'Queue'>>(apiUrl(['queues', name]));
  const queue = live.data;
  const wanted = usePlace().query['group'];
  const subscriptions = queue?.subscriptions ?? [];
  const counts = subscriptions.find(({ group }) => wanted === undefined || group === wanted);
  const badges = queue && (
    <>
      <NameBadges of={queue} />
      {queue.isDeadLetterQueue && <Badge tone="bad">dead-letter queue</Badge>}
      {subscriptions.map(
        ({ group }) =>
          group !== null && (
            <a key={group} href={link(['queues', name, tab], { group })}>
              <Badge tone={group === counts?.group ? 'info' : 'plain'}>
                <bdi>{clipped(group, 40)}</bdi>
              </Badge>
            </a>
          ),
      )}
      {counts && <FlowBadges counts={counts} />}
      {queue.mode === 'subscriptions' && <Held topic={name} />}
    </>
  );
  return (
    <Subject of={queue}>
      <Heading parent="Queues" title={queue?.displayName ?? name} badges={badges}>
        {queue && (
          <>
            <a class="button" href={link(['topics', name])}>
              Partitions
            </a>
            <DeleteTopic of={queue} list="queues" />
            {queue.mode === 'subscriptions' && <Subscribe of={queue} />}
            {counts && (
              <Subject key={counts.group} of={counts}>
                {counts.group !== null && <Unsubscribe of={queue} group={counts.group} />}
                <Purge queue={queue} counts={counts} />
                <PauseOrResume queue={queue} counts={counts} />
              </Subject>
            )}
            <Publish queue={queue} />
          </>
        )}
      </Heading>
      <Loaded live={live}>
        {(loaded) =>
          loaded.error !== null ? (
            <Notice tone="bad">
              No counts: {loaded.error}. They return with its leaders; see the{' '}
              <a href={link(['topics', name])}>partitions</a>.
            </Notice>
          ) : counts === undefined && wanted !== undefined ? (
            <Notice tone="bad">
              There is no such subscription: "{visible(wanted)}" was deleted, never existed, or is hidden from you.{' '}
              <a href={link(['queues', name])}>Open {visible(loaded.displayName)}</a>
            </Notice>
          ) : counts === undefined ? (
            <NoSubscriptions queue={loaded} />
          ) : (
            <Subject key={counts.group} of={counts}>
              <Subscription queue={loaded} counts={counts} tab={tab} />
            </Subject>
          )
        }
      </Loaded>
      {live.error?.status === 404 && <Namesakes name={name} />}
    </Subject>
  );
}
