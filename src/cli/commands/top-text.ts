/** Lays out a report of `flotilla top`. On a small screen it drops the last columns and rows. */
import { queueLabel } from '../../operations/index.ts';
import type { Screen } from '../context.ts';
import { bytesText, fittedTable, printable, wideHint } from '../output.ts';
import type { Cell } from '../output.ts';
import { clockText } from '../refresh.ts';
import type { Layout } from '../table-layout.ts';
import { shortened, wrapProse } from '../terminal-text.ts';
import { durationText } from './queue-output.ts';
import type { Placed, Rates, TopReport } from './top-report.ts';

interface Section {
  readonly headers: readonly string[];
  readonly rows: readonly (readonly Cell[])[];
  readonly omitted: number;
}

/** Beside the longest name, there is room for one figure. */
const FIGURE_WIDTH = 12;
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

function sectionsOf({ nodes, topics, queues, clients, omitted }: TopReport): readonly Section[] {
  return [
    {
      headers: ['node', 'state', 'leaders', ...RATE_HEADERS, 'replica lag', 'cpu %', 'wait ms', 'core wait %'],
      rows: nodes.map((row) => [
        row.node,
        row.state,
        row.leaders,
        ...rateCells(row),
        row.replicaLag,
        row.cpuPercent,
        whole(row.schedulerWaitMs),
        whole(row.coreWaitPercent),
      ]),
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
    {
      headers: ['client', 'node', 'loop %', 'wait %', 'connections', 'protocol', 'user'],
      rows: clients.map((row) => [
        row.clientName || row.address,
        row.node,
        whole(row.loopPercent),
        whole(row.waitPercent),
        row.connections,
        row.protocol,
        row.user,
      ]),
      omitted: omitted.clients,
    },
  ].filter(({ rows }) => rows.length > 0);
}

/** Only a name that would fill the screen's width is shortened. It keeps both ends, since names often differ in a suffix. */
function nameCell(name: Cell, columns: number): Cell {
  const width = Math.max(FIGURE_WIDTH, columns - FIGURE_WIDTH);
  return typeof name === 'string' ? shortened(printable(name), width, Math.floor(width / 2)) : name;
}

function sectionLayout({ headers, rows, omitted }: Section, lines: number, columns: number | null): Layout {
  const fit = { drop: headers.slice(1).reverse() };
  for (let count = Math.min(rows.length, Math.max(1, lines)); ; count--) {
    const cells = rows.slice(0, count).map(([name = null, ...rest]) => [nameCell(name, columns ?? Infinity), ...rest]);
    const { text, hidden } = fittedTable(headers, cells, fit, columns);
    const more = omitted + rows.length - count;
    const whole = more === 0 ? text : `${text}\nand ${more} more`;
    // The header takes a line, and a long name can take a second one.
    if (count === 1 || whole.split('\n').length <= 1 + lines) return { text: whole, hidden };
  }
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

/** Leaves the screen's last line to the cursor. Without a screen, nothing is left out. */
export function topText(report: TopReport, screen?: Screen, heading = ''): string {
  const { time, verdict, controller, metadataTerm } = report;
  const [columns, rows] = [screen?.columns ?? null, (screen?.rows ?? Infinity) - 1];
  const head = wrapProse(
    `${heading}${verdict}, controller ${controller ?? 'none'}, term ${metadataTerm}, ${clockText(time)}`,
    columns,
  );
  const sections = sectionsOf(report);
  // Each section has a blank line and a header, and the hint at the end takes one line.
  const available = rows - head.split('\n').length - 2 * sections.length - 1;
  const shares = shareLines(sections, available);
  const spare = Math.floor([...shares.values()].reduce((left, share) => left - share, available) / sections.length);
  const layouts = sections.map((section) => sectionLayout(section, (shares.get(section) ?? 0) + spare, columns));
  const hidden = layouts.flatMap((layout) => layout.hidden);
  const body = [head, ...layouts.map(({ text }) => text)].join('\n\n');
  const lines = [...body.split('\n'), ...(hidden.length === 0 ? [] : [wideHint(hidden)])];
  return lines
    .slice(0, Math.max(1, rows))
    .map((line) => shortened(line, columns ?? Infinity))
    .join('\n');
}
