/** Turns two samples of all nodes into the rows of `flotilla top`. A figure that lacks a leader's share is null, never a partial sum. */
import { byQueueName } from '../../operations/index.ts';
import type { QueueNames } from '../../operations/index.ts';
import type { ActivityView, BrokerStatus, ClusterStatusView } from '../../protocols/http/index.ts';
import { brokerState } from './cluster.ts';

type TopicActivity = ActivityView['topics'][number];
type QueueActivity = ActivityView['queues'][number];
type ClientLoad = NonNullable<ActivityView['load']>['clients'][number];
type Counters = ActivityView['otherTraffic'];
type Figures<Name extends string> = Readonly<Record<Name, number | null>>;
/** Per second. */
export type Rates = Figures<'recordsIn' | 'bytesIn' | 'bytesOut'>;

export interface Sample {
  readonly status: ClusterStatusView;
  readonly views: readonly ActivityView[];
}

export interface TopSelection {
  readonly sort: 'rate' | 'lag' | 'name';
  readonly limit?: number;
  readonly internal?: boolean;
}

interface NodeRow extends Rates, Figures<'replicaLag' | 'cpuPercent' | 'schedulerWaitMs' | 'coreWaitPercent'> {
  readonly node: number;
  readonly state: string;
  readonly leaders: number;
}

export type Placed = QueueNames & Pick<TopicActivity, 'topic' | 'partitions' | 'leaders'>;
type TopicRow = Placed & Rates & Figures<'consumerLag' | 'replicaLag'>;
type QueueRow = Placed &
  Figures<'messagesIn' | 'acks' | 'ready' | 'acquired' | 'delayed' | 'consumers' | 'oldestMs'> & {
    readonly group: string | null;
  };

type ClientRow = ClientLoad & { readonly node: number };

export interface TopReport extends Pick<ClusterStatusView, 'controller' | 'metadataTerm' | 'verdict'> {
  readonly time: number;
  readonly nodes: readonly NodeRow[];
  readonly topics: readonly TopicRow[];
  readonly queues: readonly QueueRow[];
  /** The busiest of each node. */
  readonly clients: readonly ClientRow[];
  /** Rows beyond the limit. */
  readonly omitted: { readonly topics: number; readonly queues: number; readonly clients: number };
  /** Nodes that gave no figures. */
  readonly missingNodes: readonly number[];
}

type TopicShare = TopicActivity & { readonly node: number; readonly rates: Rates };
type QueueShare = QueueActivity & Figures<'messagesIn' | 'acks'>;

interface NodeShare {
  readonly view: ActivityView;
  readonly rates: Rates;
  readonly cpuPercent: number | null;
  readonly topics: readonly TopicShare[];
  readonly queues: readonly QueueShare[];
}

const UNKNOWN: Rates = { recordsIn: null, bytesIn: null, bytesOut: null };

function sum<Name extends string>(rows: readonly Figures<NoInfer<Name>>[], name: Name): number | null {
  if (rows.some((row) => row[name] === null)) return null;
  return Math.round(10 * rows.reduce((total, row) => total + (row[name] ?? 0), 0)) / 10;
}

function largest(values: readonly (number | null)[]): number | null {
  const known = values.filter((value) => value !== null);
  return known.length === 0 ? null : Math.max(...known);
}

function sumRates(rates: readonly Rates[]): Rates {
  return { recordsIn: sum(rates, 'recordsIn'), bytesIn: sum(rates, 'bytesIn'), bytesOut: sum(rates, 'bytesOut') };
}

function grouped<Row>(rows: readonly Row[], keyOf: (row: Row) => string): ReadonlyMap<string, [Row, ...Row[]]> {
  const groups = new Map<string, [Row, ...Row[]]>();
  for (const row of rows) {
    const group = groups.get(keyOf(row));
    if (group === undefined) groups.set(keyOf(row), [row]);
    else group.push(row);
  }
  return groups;
}

/** @param before the previous sample of the same process */
function nodeShare(view: ActivityView, before: ActivityView | undefined): NodeShare {
  const seconds = (view.sampledAt - (before ?? view).sampledAt) / 1000;
  const rate = (now: number, then: number | undefined): number | null =>
    seconds > 0 && then !== undefined ? Math.max(0, now - then) / seconds : null;
  const ratesOf = (now: Counters | null, then: Counters | null | undefined): Rates => ({
    recordsIn: rate(now?.producedRecords ?? 0, then?.producedRecords ?? 0),
    bytesIn: rate(now?.producedBytes ?? 0, then?.producedBytes ?? 0),
    bytesOut: rate(now?.fetchedBytes ?? 0, then?.fetchedBytes ?? 0),
  });
  const oldTraffic = new Map(before?.topics.map(({ topicId, traffic }) => [topicId, traffic]));
  const topics = view.topics.map((topic) => ({
    ...topic,
    node: view.node,
    rates: ratesOf(topic.traffic, oldTraffic.get(topic.topicId)),
  }));
  const keyOf = ({ topicId, partitions, group }: QueueActivity): string => `${topicId} ${partitions.join()} ${group}`;
  const oldQueues = new Map(before?.queues.map((queue) => [keyOf(queue), queue]));
  const queues = view.queues.map((queue) => {
    const old = oldQueues.get(keyOf(queue));
    return {
      ...queue,
      messagesIn: rate(queue.published, old?.published),
      acks: rate(queue.acknowledged, old?.acknowledged),
    };
  });
  const cpu = rate(view.cpuSeconds, before?.cpuSeconds);
  const rates = sumRates([ratesOf(view.otherTraffic, before?.otherTraffic), ...topics.map((topic) => topic.rates)]);
  return { view, rates, cpuPercent: cpu === null ? null : Math.round(100 * cpu), topics, queues };
}

function nodeRow(broker: BrokerStatus, shares: readonly NodeShare[]): NodeRow {
  const { node, leaders } = broker;
  const own = shares.find(({ view }) => view.node === node);
  return {
    node,
    state: brokerState({ ...broker, reachable: own !== undefined }),
    leaders,
    ...(own?.rates ?? UNKNOWN),
    replicaLag: own === undefined ? null : shares.reduce((lag, { view }) => lag + (view.followerLag[node] ?? 0), 0),
    cpuPercent: own?.cpuPercent ?? null,
    schedulerWaitMs: own?.view.load?.schedulerWaitMs ?? null,
    coreWaitPercent: own?.view.load?.coreWaitPercent ?? null,
  };
}

function placed({ topic, displayName, vhost, partitions, leaders }: TopicActivity): Placed {
  return { topic, displayName, vhost, partitions, leaders };
}

function topicRow(shares: readonly [TopicShare, ...TopicShare[]]): TopicRow {
  const leading = Object.keys(shares[0].leaders).map((leader) => shares.find(({ node }) => node === Number(leader)));
  // A node that has just started has no rates, which matters only where it leads.
  const counted = shares.filter((share) => share.rates.recordsIn !== null || leading.includes(share));
  return {
    ...placed(shares[0]),
    ...(leading.every((share) => share?.traffic != null) ? sumRates(counted.map(({ rates }) => rates)) : UNKNOWN),
    consumerLag: largest(shares.map(({ consumerLag }) => consumerLag)),
    replicaLag: leading.includes(undefined) ? null : sum(shares, 'replicaLag'),
  };
}

function queueRow(topic: TopicActivity, shares: readonly QueueShare[]): QueueRow {
  const led = shares.flatMap(({ partitions }) => partitions);
  const isComplete = led.length === topic.partitions && new Set(led).size === led.length;
  const ifComplete = (figure: number | null): number | null => (isComplete ? figure : null);
  return {
    ...placed(topic),
    group: shares[0]?.group || null,
    messagesIn: ifComplete(sum(shares, 'messagesIn')),
    acks: ifComplete(sum(shares, 'acks')),
    ready: ifComplete(sum(shares, 'ready')),
    acquired: ifComplete(sum(shares, 'acquired')),
    delayed: ifComplete(sum(shares, 'delayed')),
    consumers: ifComplete(largest(shares.map(({ consumers }) => consumers))),
    oldestMs: ifComplete(largest(shares.map(({ oldestMs }) => oldestMs))),
  };
}

function selected<Row extends Placed>(
  rows: readonly Row[],
  { sort, limit }: TopSelection,
  weights: Readonly<Record<'rate' | 'lag', (row: Row) => number>>,
): readonly Row[] {
  const byWeight = (left: Row, right: Row): number =>
    sort === 'name' ? 0 : weights[sort](right) - weights[sort](left) || weights.lag(right) - weights.lag(left);
  return rows.toSorted((left, right) => byWeight(left, right) || byQueueName(left, right)).slice(0, limit);
}

function clientRows(views: readonly ActivityView[], { sort }: TopSelection): readonly ClientRow[] {
  const weight = sort === 'lag' ? 'waitPercent' : 'loopPercent';
  return views
    .flatMap(({ node, load }) => (load?.clients ?? []).map((client) => ({ node, ...client })))
    .sort(
      (left, right) =>
        (sort === 'name' ? 0 : right[weight] - left[weight]) || left.clientName.localeCompare(right.clientName),
    );
}

export function topReport(before: Sample, { status, views }: Sample, selection: TopSelection, time: number): TopReport {
  const earlier = new Map(before.views.map((view) => [`${view.node} ${view.incarnation}`, view]));
  // The first share of a topic names its leaders, so the newest metadata comes first.
  const shares = views
    .toSorted((left, right) => right.metadataEnd - left.metadataEnd)
    .map((view) => nodeShare(view, earlier.get(`${view.node} ${view.incarnation}`)));
  const visible = shares.flatMap(({ topics }) => topics).filter(({ internal }) => !internal || selection.internal);
  const byTopic = [...grouped(visible, ({ topicId }) => topicId).values()];
  const queueShares = shares.flatMap(({ queues }) => queues);
  const subscriptions = grouped(queueShares, ({ topicId }) => topicId);
  const allTopics = byTopic.filter(([{ isQueue }]) => !isQueue).map(topicRow);
  const allQueues = byTopic.flatMap(([topic]) => {
    const found = subscriptions.get(topic.topicId) ?? [];
    const groups = topic.isQueue ? [found] : [...grouped(found, ({ group }) => group).values()];
    return groups.map((each) => queueRow(topic, each));
  });
  const topics = selected(allTopics, selection, {
    rate: ({ bytesIn, bytesOut }) => (bytesIn ?? 0) + (bytesOut ?? 0),
    lag: ({ consumerLag, replicaLag }) => (consumerLag ?? 0) + (replicaLag ?? 0),
  });
  const queues = selected(allQueues, selection, {
    rate: ({ messagesIn, acks }) => (messagesIn ?? 0) + (acks ?? 0),
    lag: ({ ready }) => ready ?? 0,
  });
  const allClients = clientRows(views, selection);
  const clients = allClients.slice(0, selection.limit);
  const { controller, metadataTerm, verdict, brokers } = status;
  return {
    time,
    controller,
    metadataTerm,
    verdict,
    nodes: brokers.map((broker) => nodeRow(broker, shares)),
    topics,
    queues,
    clients,
    omitted: {
      topics: allTopics.length - topics.length,
      queues: allQueues.length - queues.length,
      clients: allClients.length - clients.length,
    },
    missingNodes: brokers.map(({ node }) => node).filter((node) => !views.some((view) => view.node === node)),
  };
}
