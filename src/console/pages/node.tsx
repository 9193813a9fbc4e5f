/** One node: its state and figures, its replicas, its links to the other nodes, its clients and its history. */
import type { VNode } from 'preact';
import { Badge, Card, Heading, Loaded, NodeLink, NodeLinks, Notice, Stat, Tabs } from '../parts/basics.tsx';
import { FigureStat } from '../parts/figure.tsx';
import { NodeLoad } from '../parts/node-load.tsx';
import { QueueLink } from '../parts/queue-name.tsx';
import { Pager, SearchBox, Table, useOffset } from '../parts/table.tsx';
import type { Column } from '../parts/table.tsx';
import { ClusterEvents } from '../parts/timeline.tsx';
import { Traffic } from '../parts/traffic.tsx';
import { apiUrl } from '../state/api.ts';
import type { Api } from '../state/api.ts';
import { figure } from '../state/figure.ts';
import { byteRate, bytes, count, counted, roundTrip, visible } from '../state/format.ts';
import { useLive } from '../state/live.ts';
import type { Live } from '../state/live.ts';
import { usePlace } from '../state/router.ts';
import { Integrity, lagOf, stateOf } from './cluster.tsx';
import type { Node } from './cluster.tsx';
import { ConnectionList } from './connections.tsx';

interface NodeProps {
  readonly cluster: Api<'Cluster'>;
  readonly node: Node;
}

const TABS = ['overview', 'replicas', 'connections', 'history'];

function Replicas({ node }: { node: number }): VNode {
  const { search } = usePlace().query;
  const live = useLive<Api<'Replicas'>>(apiUrl(['cluster', 'replicas'], { node, search, offset: useOffset() }), 5000);
  const columns: readonly Column<Api<'Replicas'>['replicas'][number]>[] = [
    { title: 'Topic', kind: 'wide', cell: (row) => <QueueLink to="topics" of={row} /> },
    { title: 'Partition', kind: 'number', cell: ({ partition }) => partition },
    {
      title: 'Role',
      cell: ({ leader, isr }) =>
        isr.includes(node) ? (
          <Badge tone={leader === node ? 'info' : 'ok'}>{leader === node ? 'leader' : 'in sync'}</Badge>
        ) : (
          <Badge tone="warn">out of sync</Badge>
        ),
    },
    {
      title: 'Leader',
      cell: ({ leader }) => (leader === null ? <Badge tone="bad">no leader</Badge> : <NodeLink node={leader} />),
    },
    { title: 'ISR', cell: ({ isr }) => <NodeLinks nodes={isr} /> },
  ];
  return (
    <Card actions={<SearchBox label="Filter topics" />}>
      <Loaded live={live}>
        {({ replicas, total }) => (
          <>
            <Table
              rows={replicas}
              columns={columns}
              keyOf={({ topic, partition }) => `${topic}-${partition}`}
              empty={search ? 'No topic matches.' : 'It has no replica of a topic that you may see.'}
            />
            <Pager total={total} />
          </>
        )}
      </Loaded>
    </Card>
  );
}

function Overview({ node }: Pick<NodeProps, 'node'>): VNode {
  const { live } = node;
  const facts = {
    'Kafka address': node.kafka,
    'Admin address': node.admin,
    Roles: node.roles.join(', '),
    Rack: visible(node.rack ?? 'none'),
    ...(node.machine !== node.node && { Machine: <NodeLink node={node.machine} /> }),
    Version: node.version ?? '–',
    'Scrub age': <Integrity node={node} />,
  };
  return (
    <>
      {live !== null && <Traffic id={`node ${node.node}`} rates={figure(live, 'rates')} sample={live} />}
      <div class="columns">
        <Card title="Details">
          <dl class="facts">
            {Object.entries(facts).map(([name, value]) => (
              <div key={name}>
                <dt>{name}</dt>
                <dd>{value}</dd>
              </div>
            ))}
          </dl>
        </Card>
        <Card title="Links to other nodes">
          <Table
            rows={live?.peers.toSorted((left, right) => left.node - right.node) ?? []}
            keyOf={(peer) => peer.node}
            empty={live === null ? 'Unknown while the node does not respond.' : 'It is the only node.'}
            columns={[
              { title: 'Node', cell: (peer) => <NodeLink node={peer.node} /> },
              {
                title: 'Link',
                cell: ({ connected }) => (
                  <Badge tone={connected ? 'ok' : 'bad'}>{connected ? 'connected' : 'not connected'}</Badge>
                ),
              },
              { title: 'Round trip', kind: 'number', cell: ({ link }) => roundTrip(link?.roundTripMs) },
              {
                title: 'Sending',
                kind: 'number',
                cell: ({ link }) => `${byteRate(link?.sentBytesPerSecond)}${link?.isFull ? ' (full)' : ''}`,
              },
              { title: 'Records behind this node', kind: 'number', cell: ({ lag }) => count(lag) },
            ]}
          />
        </Card>
      </div>
      {live?.load != null && <NodeLoad load={live.load} />}
    </>
  );
}

function Sections({ cluster, node, tab }: NodeProps & { tab: string }): VNode {
  const { node: id, live } = node;
  const problems = [live?.failure ?? [], live?.integrity?.problems ?? []].flat();
  return (
    <>
      {live === null && (
        <Notice tone="warn">It does not respond to node {cluster.node}, so its own figures are missing.</Notice>
      )}
      {problems.length > 0 && <Notice tone="bad">{visible(problems.join(' · '))}</Notice>}
      <div class="stats">
        <Stat label="Metadata quorum" value={live?.role ?? '–'} note={live && `term ${live.term}`} />
        <Stat label="Leads" value={count(node.leaders)} note={`of ${counted(node.replicas, 'replica')}`} />
        <FigureStat label="Replica lag" of={lagOf(cluster, node)} note="records behind leaders" />
        <Stat label="Clients" value={count(live?.connections)} note="connections" />
        <Stat label="Data" value={bytes(live?.bytes)} note={`${bytes(live?.freeBytes)} free`} />
      </div>
      <Tabs base={['nodes', String(id)]} tabs={TABS} current={tab} />
      {tab === 'overview' && <Overview node={node} />}
      {tab === 'replicas' && <Replicas node={id} />}
      {tab === 'connections' && (
        <Card>
          <ConnectionList query={{ node: id }} empty="No client is connected to it." />
        </Card>
      )}
      {tab === 'history' && (
        <Card>
          <ClusterEvents node={id} />
        </Card>
      )}
    </>
  );
}

export function NodePage({
  id,
  tab = 'overview',
  live,
}: {
  id: string;
  tab: string | undefined;
  live: Live<Api<'Cluster'>>;
}): VNode {
  const node = live.data?.nodes.find((each) => String(each.node) === id);
  const badges = node && (
    <>
      <Badge tone={stateOf(node)[1]}>{stateOf(node)[0]}</Badge>
      {live.data?.controller === node.node && <Badge tone="info">controller</Badge>}
    </>
  );
  return (
    <>
      <Heading parent="Cluster" title={`Node ${id}`} badges={badges} />
      <Loaded live={live}>
        {(cluster) =>
          node === undefined ? (
            <Notice tone="bad">
              There is no node {visible(id)}. The cluster has node{' '}
              <NodeLinks nodes={cluster.nodes.map((each) => each.node)} />.
            </Notice>
          ) : (
            <Sections cluster={cluster} node={node} tab={tab} />
          )
        }
      </Loaded>
    </>
  );
}
