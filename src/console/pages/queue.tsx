/** One queue or subscription: counts by state, messages, timers, dead letters, traces and policy. */
import type { VNode } from 'preact';
import { Badge, Card, Choice, Empty, Heading, Loaded, Notice, Stat, Tabs } from '../parts/basics.tsx';
import { Chart } from '../parts/chart.tsx';
import { Action, Field } from '../parts/dialog.tsx';
import type { Fields } from '../parts/dialog.tsx';
import { apiUrl, request } from '../state/api.ts';
import type { Api } from '../state/api.ts';
import { bytes, clipped, count, counted, short } from '../state/format.ts';
import { useLive } from '../state/live.ts';
import { link, setQuery, usePlace } from '../state/router.ts';
import { ConnectionList } from './connections.tsx';
import { DeadLetters, Messages } from './queue-messages.tsx';
import type { Source } from './queue-messages.tsx';
import { MessageTrace } from './queue-trace.tsx';
import { ageOf, STATES } from './queues.tsx';
import { Subscribe, SubscriptionConfigs, Unsubscribe } from './subscription.tsx';
import { TopicConfigs } from './topic-configs.tsx';
import { DeleteTopic, headersOf } from './topic.tsx';

const TABS = ['messages', 'consumers', 'timers', 'dead-letters', 'trace', 'policy'];

function Publish({ topic }: { topic: string }): VNode {
  const publish = async (fields: Fields): Promise<string> => {
    const query = Object.fromEntries(['key', 'delay', 'priority', 'ttl'].map((name) => [name, fields(name)]));
    const body = { records: [{ value: fields('value'), headers: headersOf(fields) }] };
    const { results } = await request<Api<'Produced'>>(apiUrl(['queues', topic, 'messages'], query), {
      method: 'POST',
      body,
    });
    return `Published as message ${results[0]?.partition}:${results[0]?.offset}`;
  };
  return (
    <Action label="Publish" title={`Publish to ${topic}`} primary submit="Send" onSubmit={publish}>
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

function Purge({ topic, group }: Source): VNode {
  const purge = async (): Promise<string> => {
    const { purged } = await request<{ purged: number }>(apiUrl(['queues', topic, 'purge'], { group }), {
      method: 'POST',
    });
    return `Discarded ${counted(purged, 'message')}`;
  };
  return (
    <Action
      label="Purge"
      title={`Purge ${topic}${group === null ? '' : ` for ${group}`}`}
      danger
      submit="Discard them"
      onSubmit={purge}
    >
      <p>This discards every message that no consumer holds. It cannot be undone.</p>
    </Action>
  );
}

function Accounting(props: Api<'Accounting'>): VNode {
  const { confirmed, acknowledged, moved, deadLettered, dropped, droppedByCause, pending } = props;
  const causes = Object.entries(droppedByCause).map(([cause, each]) => `${count(each)} ${cause}`);
  return (
    <div class="stats" role="group" aria-label="Accounting">
      <Stat label="Confirmed" value={count(confirmed)} note="in total" />
      <Stat
        label="= Acknowledged"
        value={count(acknowledged)}
        note={moved === 0 ? 'by consumers' : `${count(moved)} moved to another topic`}
      />
      <Stat label="+ Dead-lettered" value={count(deadLettered)} note="to the dead-letter queue" />
      <Stat label="+ Dropped" value={count(dropped)} note={causes.join(', ') || 'none'} />
      <Stat label="+ Pending" value={count(pending)} note="unfinished" />
    </div>
  );
}

function Overview({ topic, counts }: { topic: string; counts: Api<'Subscription'> }): VNode {
  const { group, accounting } = counts;
  const wanted = usePlace().query['state'];
  const state = STATES.find((each) => each === wanted) ?? 'ready';
  const id = `${topic} ${group}`;
  const { acknowledged, deadLettered, dropped } = accounting;
  return (
    <>
      <div class="columns">
        <Card title="Unfinished">
          <Chart
            id={`states ${id}`}
            sample={counts}
            format={short}
            values={Object.fromEntries(STATES.map((each) => [each, counts[each]]))}
          />
        </Card>
        <Card title="Finished">
          <Chart
            id={`finished ${id}`}
            sample={counts}
            format={short}
            values={{ acknowledged, 'dead-lettered': deadLettered, dropped }}
          />
        </Card>
      </div>
      <Card
        title="Next messages"
        actions={
          <Choice label="State" values={STATES} value={state} onChange={(chosen) => setQuery({ state: chosen })} />
        }
      >
        <Messages key={state} topic={topic} group={group} state={state} />
      </Card>
    </>
  );
}

function Subscription({
  queue,
  counts,
  tab,
}: {
  queue: Api<'Queue'>;
  counts: Api<'Subscription'>;
  tab: string;
}): VNode {
  const { topic } = queue;
  const { group } = counts;
  return (
    <>
      <div class="stats">
        <Stat label="Ready" value={count(counts.ready)} note="waiting for a consumer" />
        <Stat label="Acquired" value={count(counts.acquired)} note={counted(counts.consumers, 'consumer')} />
        <Stat label="Delayed" value={count(counts.delayed)} note="timers and retries" />
        <Stat
          label="Buried"
          value={count(counts.buried)}
          tone={counts.buried > 0 ? 'warn' : 'plain'}
          note="until kicked"
        />
        <Stat label="Oldest" value={ageOf(counts)} note={`${bytes(counts.bytes)} unfinished`} />
      </div>
      <Accounting {...counts.accounting} />
      <Tabs base={['queues', topic]} query={{ group }} tabs={TABS} current={tab} />
      {tab === 'messages' && <Overview topic={topic} counts={counts} />}
      {tab === 'consumers' && (
        <Card>
          <ConnectionList query={{ topic }} empty="No connection consumes from it." />
        </Card>
      )}
      {tab === 'timers' && (
        <Card title="Upcoming timers">
          <Messages topic={topic} group={group} state="delayed" />
        </Card>
      )}
      {tab === 'dead-letters' && <DeadLetters topic={counts.deadLetterQueue} />}
      {tab === 'trace' && <MessageTrace queue={queue} />}
      {tab === 'policy' && group !== null && (
        <SubscriptionConfigs topic={topic} group={group} configs={counts.configs} />
      )}
      {tab === 'policy' && <TopicConfigs topic={topic} prefix="queue." />}
    </>
  );
}

export function QueuePage({ name, tab = 'messages' }: { name: string; tab: string | undefined }): VNode {
  const live = useLive<Api<'Queue'>>(apiUrl(['queues', name]));
  const wanted = usePlace().query['group'];
  const subscriptions = live.data?.subscriptions ?? [];
  const counts = subscriptions.find(({ group }) => group === wanted) ?? subscriptions[0];
  const groups = subscriptions.map(
    ({ group }) =>
      group !== null && (
        <a key={group} href={link(['queues', name, tab], { group })}>
          <Badge tone={group === counts?.group ? 'info' : 'plain'}>
            <bdi>{clipped(group, 40)}</bdi>
          </Badge>
        </a>
      ),
  );
  return (
    <>
      <Heading parent="Queues" title={name} badges={groups}>
        {live.data && (
          <>
            <a class="button" href={link(['topics', name])}>
              Partitions
            </a>
            <DeleteTopic topic={name} list="queues" />
          </>
        )}
        {counts?.group != null && <Unsubscribe topic={name} group={counts.group} />}
        {live.data?.mode === 'subscriptions' && <Subscribe topic={name} />}
        {counts && <Purge topic={name} group={counts.group} />}
        {live.data && <Publish topic={name} />}
      </Heading>
      <Loaded live={live}>
        {(queue) =>
          queue.error !== null ? (
            <Notice tone="bad">No counts: {queue.error}</Notice>
          ) : counts === undefined ? (
            <Empty>No group has subscribed yet.</Empty>
          ) : (
            <Subscription key={counts.group} queue={queue} counts={counts} tab={tab} />
          )
        }
      </Loaded>
    </>
  );
}
