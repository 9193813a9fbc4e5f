/** One topic: its figures, actions and tabs. */
import type { VNode } from 'preact';
import { Badge, Card, Heading, Loaded, NameLink, Notice, Stat, Tabs } from '../parts/basics.tsx';
import { Action, Field } from '../parts/dialog.tsx';
import type { Fields, Submit } from '../parts/dialog.tsx';
import { amountText, FigureStat } from '../parts/figure.tsx';
import { HealthBadge, HealthNotice } from '../parts/health.tsx';
import { PastWrites } from '../parts/past-writes.tsx';
import { labelOf, NameBadges } from '../parts/queue-name.tsx';
import type { Named } from '../parts/queue-name.tsx';
import { Subject } from '../parts/subject.tsx';
import { ClusterEvents } from '../parts/timeline.tsx';
import { recordTraffic, Traffic } from '../parts/traffic.tsx';
import { apiUrl } from '../state/api.ts';
import type { Api } from '../state/api.ts';
import { figure, partOf } from '../state/figure.ts';
import { byteRate, bytes, count, rate } from '../state/format.ts';
import { numberOf, pairsOf } from '../state/input.ts';
import { useLive } from '../state/live.ts';
import { go, link } from '../state/router.ts';
import { TopicConfigs } from './topic-configs.tsx';
import { TopicConsumers } from './topic-consumers.tsx';
import { TopicPartitions } from './topic-partitions.tsx';
import { TopicRecords } from './topic-records.tsx';
import { TierBadge, TierFigures, TierNotice } from './topic-tiers.tsx';
import { ReadOnly, skewText } from './topics.tsx';

const TABS = ['partitions', 'records', 'consumers', 'configs', 'history'];

export function headersOf(fields: Fields): Api<'Headers'> {
  return pairsOf('Headers', fields('headers')).map(([key, value]) => ({ key, value }));
}

function Produce({ of }: { of: Named }): VNode {
  const produce: Submit = async (fields, send) => {
    const value = fields('tombstone') === '' ? fields('value') : null;
    const record = {
      key: fields('key') || null,
      value,
      partition: numberOf(fields('partition')),
      headers: headersOf(fields),
    };
    const schemas = { valueSchema: fields('valueSchema') || undefined, keySchema: fields('keySchema') || undefined };
    const { results } = await send<Api<'Produced'>>(apiUrl(['topics', of.topic, 'records'], schemas), {
      method: 'POST',
      body: { records: [record] },
    });
    return `Committed to partition ${results[0]?.partition} at offset ${results[0]?.offset}`;
  };
  return (
    <Action
      label="Produce"
      needs="produce"
      on={of}
      title={`Produce to ${labelOf(of)}`}
      primary
      submit="Send"
      onSubmit={produce}
    >
      <Field label="Value" name="value" type="lines" />
      <div class="row">
        <Field label="Key" name="key" hint="none" />
        <Field label="Partition" name="partition" type="number" hint="by key" />
      </div>
      <div class="row">
        <Field label="Value schema" name="valueSchema" hint="none, or a subject or id" />
        <Field label="Key schema" name="keySchema" hint="none" />
      </div>
      <Field label="Headers, one key=value per line" name="headers" type="lines" />
      <label class="toggle">
        <input type="checkbox" name="tombstone" />
        Send a null value (tombstone)
      </label>
    </Action>
  );
}

export function DeleteTopic({ of, list }: { of: Named; list: string }): VNode {
  const remove: Submit = async (_, send) => {
    await send(apiUrl(['topics', of.topic]), { method: 'DELETE' });
    go([list]);
    return `Deleted ${labelOf(of)}`;
  };
  return (
    <Action
      label="Delete"
      needs="delete-topic"
      on={of}
      effects={{ path: ['topics', of.topic, 'delete'] }}
      title={`Delete ${labelOf(of)}`}
      danger
      submit="Delete for good"
      typedName={[of.displayName, of.topic]}
      onSubmit={remove}
    >
      <p>It is deleted on every node. That cannot be undone.</p>
    </Action>
  );
}

function AddPartitions({ topic }: { topic: Api<'TopicSummary'> }): VNode {
  const grow: Submit = async (fields, send) => {
    await send(apiUrl(['topics', topic.topic, 'partitions']), {
      method: 'POST',
      body: { partitions: numberOf(fields('partitions')) },
    });
    return `${labelOf(topic)} now has ${fields('partitions')} partitions`;
  };
  return (
    <Action label="Add partitions" needs="add-partitions" on={topic} submit="Add" onSubmit={grow}>
      <p>The count can only increase, and keys will map to other partitions.</p>
      <Field
        label="New partition count"
        name="partitions"
        type="number"
        initial={String(topic.partitions + 1)}
        required
      />
    </Action>
  );
}

export function HoldBadge({ heldBytes }: { heldBytes: number }): VNode | null {
  return heldBytes === 0 ? null : (
    <Badge tone="warn" title="Unfinished messages or dead letters stay until they take a tenth of the free disk space.">
      retention hold: {bytes(heldBytes)}
    </Badge>
  );
}

function Figures({ topic }: { topic: Api<'TopicSummary'> }): VNode {
  const rates = figure(topic, 'rates');
  return (
    <div class="stats">
      <FigureStat label="Offsets" of={figure(topic, 'records')} note="records and internal markers" />
      <FigureStat
        label={topic.tier === null ? 'Size' : 'Size on disk'}
        of={figure(topic, 'bytes')}
        format={bytes}
        note="without replicas"
      />
      {topic.tier !== null && <TierFigures tier={topic.tier} />}
      <Stat
        label="Partitions"
        value={count(topic.partitions)}
        note={`${topic.replicationFactor} replicas, ${topic.replication}`}
      />
      <Stat label="Skew" value={skewText(topic)} note="largest ÷ mean" />
      <FigureStat
        label="In"
        of={partOf(rates, 'recordsIn')}
        format={rate}
        note={amountText({ of: partOf(rates, 'bytesIn'), format: byteRate })}
      />
      <FigureStat label="Out" of={partOf(rates, 'bytesOut')} format={byteRate} note="to consumers" />
    </div>
  );
}

export function TopicPage({ name, tab = 'partitions' }: { name: string; tab: string | undefined }): VNode {
  const live = useLive<Api<'Topic'>>(apiUrl(['topics', name]));
  const { data } = live;
  if (data !== null) recordTraffic(data.instance, figure(data, 'rates'), data);
  const badges = data && (
    <>
      <NameBadges of={data} />
      <HealthBadge of={data.health} />
      <ReadOnly topic={data} />
      <TierBadge tier={data.tier} />
      <HoldBadge heldBytes={data.heldBytes} />
      {data.queueMode !== 'none' && (
        <a href={link(['queues', name])}>
          <Badge tone="info">{data.queueMode}</Badge>
        </a>
      )}
    </>
  );
  return (
    <Subject of={data}>
      <Heading parent="Topics" title={data?.displayName ?? name} badges={badges}>
        {data?.internal === false && (
          <>
            <DeleteTopic of={data} list="topics" />
            {data.importing === null && <AddPartitions topic={data} />}
            {data.importing === null && <Produce of={data} />}
          </>
        )}
      </Heading>
      <Loaded live={live}>
        {(topic) => (
          <>
            <HealthNotice of={topic.health} />
            <TierNotice tier={topic.tier} />
            <Figures topic={topic} />
            <Tabs base={['topics', name]} tabs={TABS} current={tab} />
            {tab === 'partitions' && (
              <>
                <Traffic id={topic.instance} rates={figure(topic, 'rates')} sample={topic} />
                <PastWrites topic={name} />
                <TopicPartitions topic={name} />
              </>
            )}
            {tab === 'records' && <TopicRecords topic={topic} />}
            {tab === 'consumers' && <TopicConsumers topic={topic} />}
            {tab === 'configs' && topic.importing?.kind === 'mirror' && (
              <Notice tone="info">
                Mirror <NameLink to="mirrors" name={topic.importing.name} /> copies most configs. Change those at the
                source.
              </Notice>
            )}
            {tab === 'configs' && <TopicConfigs topic={name} mode={topic.queueMode} />}
            {tab === 'history' && (
              <Card title="Leader and ISR changes">
                <ClusterEvents topic={name} />
              </Card>
            )}
          </>
        )}
      </Loaded>
    </Subject>
  );
}
