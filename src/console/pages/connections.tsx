/** The client connections of all nodes, and the consumers of one queue. */
import type { VNode } from 'preact';
import { Badge, Card, Heading, Loaded, NodeLink } from '../parts/basics.tsx';
import { Action, Field } from '../parts/dialog.tsx';
import type { Submit } from '../parts/dialog.tsx';
import { Pager, SearchBox, Table, useOffset } from '../parts/table.tsx';
import type { Column } from '../parts/table.tsx';
import { apiUrl } from '../state/api.ts';
import type { Api, Query } from '../state/api.ts';
import { byteRate, clipped, count, short, time } from '../state/format.ts';
import { useLive } from '../state/live.ts';
import { usePlace } from '../state/router.ts';

type Connection = Api<'Connection'>;

const text = (value: string | null): VNode => <bdi>{clipped(value || '–', 48)}</bdi>;

const traffic = (messages: number, bytes: number): VNode => (
  <div>
    {short(messages)} msg/s<small>{byteRate(bytes)}</small>
  </div>
);

function Close({ id, address, node }: Connection): VNode {
  const close: Submit = async (fields, send) => {
    const body = { ids: [id], reason: fields('reason') || undefined };
    const { closed, missingNodes } = await send<Api<'ClosedConnections'>>(apiUrl(['connections', 'close']), {
      method: 'POST',
      body,
    });
    if (closed.length > 0) return `Closed the connection from ${address}`;
    if (missingNodes.includes(node))
      throw new Error(`Node ${node} did not respond. Try again, or see the Cluster page.`);
    return { outcome: 'unchanged', text: `the connection from ${address} was already closed` };
  };
  return (
    <Action
      label="Close"
      needs="administer"
      title={`Close the connection from ${address}`}
      danger
      submit="Close it"
      effects={{ path: ['connections', 'close'], body: { ids: [id] } }}
      onSubmit={close}
    >
      <Field label="Reason" name="reason" hint="none" />
    </Action>
  );
}

function Consumers({ consumers, consumerCount }: Connection): VNode {
  const shown = consumers.slice(0, 10);
  return (
    <>
      {shown.map(({ queue, tag, prefetch, unacknowledged }, at) => (
        <div key={at} class="wrap" title={clipped(tag, 200)}>
          {text(queue)}: {count(unacknowledged)} unacknowledged, prefetch{' '}
          {prefetch === null ? 'unlimited' : count(prefetch)}
        </div>
      ))}
      {consumerCount > shown.length && `+${count(consumerCount - shown.length)}`}
    </>
  );
}

const COLUMNS: readonly Column<Connection>[] = [
  {
    title: 'Client',
    cell: ({ id, address, clientName }) => (
      <div>
        {text(clientName)}
        <small title={id}>{address}</small>
      </div>
    ),
  },
  { title: 'Protocol', cell: ({ protocol }) => <Badge>{protocol}</Badge> },
  { title: 'Node', cell: ({ node }) => <NodeLink node={node} /> },
  { title: 'User', cell: ({ user }) => text(user) },
  { title: 'Consumers', kind: 'wide', cell: (row) => <Consumers {...row} /> },
  { title: 'In', kind: 'number', cell: ({ rates }) => traffic(rates.published, rates.bytesIn) },
  { title: 'Out', kind: 'number', cell: ({ rates }) => traffic(rates.delivered, rates.bytesOut) },
  { title: 'Since', cell: ({ connectedAt }) => time(connectedAt) },
  { title: '', cell: (row) => <Close {...row} /> },
];

export function ConnectionList({ query, empty }: { query: Query; empty: string }): VNode {
  const live = useLive<Api<'Connections'>>(apiUrl(['connections'], { ...query, offset: useOffset() }), 2000);
  return (
    <Loaded live={live}>
      {({ connections, total, missingNodes }) => (
        <>
          <Table
            rows={connections}
            columns={COLUMNS}
            keyOf={({ id }) => id}
            empty={missingNodes.length === 0 ? empty : 'None on the nodes that responded.'}
          />
          <Pager total={total} />
        </>
      )}
    </Loaded>
  );
}

export function ConnectionsPage(): VNode {
  const { search } = usePlace().query;
  return (
    <>
      <Heading title="Connections" />
      <Card actions={<SearchBox label="Filter by user, address or client" />}>
        <ConnectionList query={{ search }} empty={search ? 'No connection matches.' : 'No client is connected.'} />
      </Card>
    </>
  );
}
