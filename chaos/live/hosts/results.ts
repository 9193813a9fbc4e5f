/** What a round of `--hosts` measured, its verdict, and the table. A long pause is marked but fails nothing: it depends on the load. */
import { LASTING_FAULTS } from '../../lasting/faults.ts';
import type { LastingFaultName } from '../../lasting/faults.ts';

export interface ClientResult {
  readonly client: string;
  /** Whether it worked while the fault held. */
  readonly served: boolean;
  readonly producerPauseMs: number;
  readonly consumerPauseMs: number;
  readonly acknowledged: number;
  readonly lost: number;
}

export interface HostsResult {
  readonly fault: LastingFaultName;
  readonly target: string;
  readonly clients: readonly ClientResult[];
  /** The verdict and reasons of `cluster status` during the fault. */
  readonly status: string;
  /** Null: the status need not name this fault. */
  readonly named: boolean | null;
  readonly exits: readonly string[];
  /** Over the last minute of the fault. */
  readonly loadAverage: number;
}

export function violationsOf({ clients, named, status, exits }: HostsResult): readonly string[] {
  return [
    ...clients.flatMap(({ client, lost }) => (lost > 0 ? [`${client} lost ${lost} acknowledged messages`] : [])),
    ...clients.flatMap(({ client, served }) => (served ? [] : [`${client} was not served while the fault held`])),
    ...(named === false ? [`cluster status does not name the fault: ${status}`] : []),
    ...exits,
  ];
}

const HEADERS = ['FAULT', 'CLIENT', 'SERVED', 'SEND PAUSE', 'RECEIVE PAUSE', 'ACKNOWLEDGED', 'LOST', 'IN STATUS'];
const LATE = '*';

const yesOrNo = (value: boolean): string => (value ? 'yes' : 'NO');

function rowsOf({ fault, clients, named }: HostsResult): readonly (readonly string[])[] {
  const targetMs = LASTING_FAULTS[fault].servedAfterMs ?? Infinity;
  const pause = (ms: number): string => `${ms > targetMs ? LATE : ''}${(ms / 1000).toFixed(1)} s`;
  return clients.map(({ client, served, producerPauseMs, consumerPauseMs, acknowledged, lost }) => [
    fault,
    client,
    yesOrNo(served),
    pause(producerPauseMs),
    pause(consumerPauseMs),
    String(acknowledged),
    String(lost),
    named === null ? '-' : yesOrNo(named),
  ]);
}

export function tableOf(results: readonly HostsResult[]): string {
  const rows = [HEADERS, ...results.flatMap(rowsOf)];
  const align = (cell: string, column: number): string => {
    const width = Math.max(...rows.map((row) => row[column]?.length ?? 0));
    return column < 2 ? cell.padEnd(width) : cell.padStart(width);
  };
  const table = rows.map((row) => row.map(align).join('  ')).join('\n');
  return table.includes(LATE) ? `${table}\n${LATE} longer than the target for this fault` : table;
}
