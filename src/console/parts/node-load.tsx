/** A node's waits for the scheduler and for a core, and its busiest clients. */
import type { VNode } from 'preact';
import type { Api } from '../state/api.ts';
import { count, visible } from '../state/format.ts';
import { Card, Stat } from './basics.tsx';
import { Table } from './table.tsx';

type Load = NonNullable<NonNullable<Api<'Cluster'>['nodes'][number]['live']>['load']>;

const percent = (value: number | null): string => (value === null ? '–' : `${Math.round(value)}%`);

export function NodeLoad({ load }: { load: Load }): VNode {
  const { schedulerWaitMs, coreWaitPercent, overloadRefusals, clients } = load;
  return (
    <>
      <div class="stats">
        <Stat label="Wait for the scheduler" value={`${schedulerWaitMs} ms`} note="mean, of clients that waited" />
        <Stat
          label="Wait for a core"
          value={percent(coreWaitPercent)}
          note={coreWaitPercent === null ? 'not reported by this system' : 'of the time'}
        />
        <Stat label="Refused for overload" value={count(overloadRefusals)} note="sends in the last 5 s" />
      </div>
      <Card title="Busiest clients">
        <Table
          rows={clients}
          keyOf={({ protocol, user, clientName }) => JSON.stringify([protocol, user, clientName])}
          empty="No client used 1% of the event loop in the last 5 s."
          columns={[
            { title: 'Client', kind: 'wide', cell: ({ clientName, address }) => visible(clientName || address) },
            { title: 'Protocol', cell: ({ protocol }) => protocol },
            { title: 'User', cell: ({ user }) => visible(user ?? '–') },
            { title: 'Connections', kind: 'number', cell: ({ connections }) => count(connections) },
            { title: 'Event loop', kind: 'number', cell: ({ loopPercent }) => percent(loopPercent) },
            { title: 'Waiting', kind: 'number', cell: ({ waitPercent }) => percent(waitPercent) },
          ]}
        />
      </Card>
    </>
  );
}
