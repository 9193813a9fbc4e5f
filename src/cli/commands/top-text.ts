/** Lays out a report of `flotilla top`. On a small screen it shortens names, then drops the last columns and rows. */
import { queueLabel } from '../../operations/index.ts';
import type { Screen } from '../context.ts';
import { bytesText, printable, table } from '../output.ts';
import type { Cell } from '../output.ts';
import { durationText } from './queue-output.ts';
import type { Placed, Rates, TopReport } from './top-report.ts';

interface Section {
  readonly headers: readonly string[];
  readonly rows: readonly (readonly Cell[])[];
  readonly omitted: number;
}

const UNLIMITED: Screen = { columns: Infinity, rows: Infinity };
const NAME_WIDTH_MIN = 16;
const LEADERS_NAMED = 5;
const RATE_HEADERS = ['records/s', 'in/s', 'out/s'];

/** A slow trickle must not look like no traffic. */
function whole(rate: number | null): number | null {
  return rate === null || rate < 1 ? rate : Math.round(rate);
}

function rateCells({ recordsIn, bytesIn, bytesOut }: Rates): readonly Cell[] {
  return [whole(recordsIn), bytesText(whole(bytesIn)), bytesText(whole(bytesOut))];
}

/** `1:4 2:3 none:1`: partitions by leader. */
function leadersText({ leaders, partitions }: Placed): string {
  const counts = Object.entries(leaders);
  const leaderless = counts.reduce((rest, [, count]) => rest - count, partitions);
  const named = counts.length > LEADERS_NAMED ? [`${counts.length} nodes`] : counts.map((pair) => pair.join(':'));
  return [...named, ...(leaderless > 0 ? [`none:${leaderless}`] : [])].join(' ');
}

function sectionsOf({ nodes, topics, queues, omitted }: TopReport): readonly Section[] {
  return [
    {
      headers: ['node', 'state', 'leaders', ...RATE_HEADERS, 'replica lag', 'cpu %'],
      rows: nodes.map((row) => [row.node, row.state, row.leaders, ...rateCells(row), row.replicaLag, row.cpuPercent]),
      omitted: 0,
    },
    {
      headers: ['topic', ...RATE_HEADERS, 'group lag', 'leaders', 'replica lag'],
      rows: topics.map((row) => [
        queueLabel(row),
        ...rateCells(row),
        row.consumerLag,
        leadersText(row),
        row.replicaLag,
      ]),
      omitted: omitted.topics,
    },
    {
      headers: ['queue', 'in/s', 'acks/s', 'ready', 'oldest', 'leaders', 'consumers', 'acquired', 'delayed'],
      rows: queues.map((row) => [
        row.group === null ? queueLabel(row) : `${queueLabel(row)} (${row.group})`,
        whole(row.messagesIn),
        whole(row.acks),
        row.ready,
        durationText(row.oldestMs || null),
        leadersText(row),
        row.consumers,
        row.acquired,
        row.delayed,
      ]),
      omitted: omitted.queues,
    },
  ].filter(({ rows }) => rows.length > 0);
}

/** Keeps both ends, since names often differ only in a suffix. */
function shortened(name: string, width: number): string {
  const characters = Array.from(printable(name));
  if (characters.length <= width) return name;
  const tail = Math.floor((width - 2) / 2);
  return `${characters.slice(0, width - 2 - tail).join('')}..${characters.slice(-tail).join('')}`;
}

function widthOf(text: string): number {
  return text.split('\n').reduce((width, line) => Math.max(width, line.length), 0);
}

function fittedTable(headers: readonly string[], rows: Section['rows'], columns: number): string {
  const figures = rows.map((row) => row.slice(1, headers.length));
  const nameWidth = Math.max(NAME_WIDTH_MIN, columns - widthOf(table(headers.slice(1), figures)) - 2);
  const cells = rows.map(([name = null], at) => [
    typeof name === 'string' ? shortened(name, nameWidth) : name,
    ...(figures[at] ?? []),
  ]);
  const text = table(headers, cells);
  return widthOf(text) <= columns || headers.length <= 2 ? text : fittedTable(headers.slice(0, -1), rows, columns);
}

function sectionText({ headers, rows, omitted }: Section, lines: number, columns: number): string {
  const shown = rows.length + Math.sign(omitted) <= lines ? rows : rows.slice(0, Math.max(1, lines - 1));
  const more = omitted + rows.length - shown.length;
  return fittedTable(headers, shown, columns) + (more === 0 ? '' : `\nand ${more} more`);
}

/** Shares the lines evenly. What a short section does not need goes to the longer ones. */
function shareLines(sections: readonly Section[], lines: number): ReadonlyMap<Section, number> {
  const shares = new Map<Section, number>();
  let left = lines;
  for (const section of sections.toSorted((one, other) => one.rows.length - other.rows.length)) {
    const needed = section.rows.length + Math.sign(section.omitted);
    const share = Math.min(needed, Math.floor(left / (sections.length - shares.size)));
    shares.set(section, share);
    left -= share;
  }
  return shares;
}

/** Leaves the screen's last line to the cursor. */
export function topText(report: TopReport, { columns, rows }: Screen = UNLIMITED, heading = ''): string {
  const { time, verdict, controller, metadataTerm } = report;
  const clock = `${new Date(time).toISOString().slice(0, 19)}Z`;
  const head = `${heading}${verdict}, controller ${controller ?? 'none'}, term ${metadataTerm}, ${clock}`;
  const sections = sectionsOf(report);
  const shares = shareLines(sections, rows - 1 - head.split('\n').length - 2 * sections.length);
  const text = [head, ...sections.map((section) => sectionText(section, shares.get(section) ?? 0, columns))].join(
    '\n\n',
  );
  const lines = text.split('\n').slice(0, Math.max(1, rows - 1));
  return lines.map((line) => line.slice(0, columns)).join('\n');
}
