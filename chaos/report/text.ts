/**
 * A small picture as text, for the message of a failed test: one column per node and one row per event.
 *
 * ```
 *  seconds  1 2 3
 *    0.310  L | |  node1 leads in term 1
 *    0.420  L * |  submit { add: 1 } → 1
 *    1.000  L x |  kill node2
 * ```
 */
import type { Picture, Span } from './picture.ts';

interface Row {
  readonly at: number;
  /** Starts with the name of the node that gets the mark. */
  readonly place: string;
  readonly mark: string;
  readonly text: string;
}

const ROWS_MAX = 40;
const TEXT_MAX = 160;
const LEGEND = '(| runs, L leads, z paused, blank down, * call, x fault)';

export function textOf(picture: Picture): string {
  const nodes = Array.from({ length: picture.nodes }, (_, index) => index + 1);
  const rows = rowsOf(picture).sort((left, right) => left.at - right.at);
  const lines = rows.slice(-ROWS_MAX).map(({ at, place, mark, text }) => {
    const marked = Number(/\d+/.exec(place)?.[0]);
    const lanes = nodes.map((node) => (node === marked ? mark : laneOf(picture, node, at)));
    return `${(at / 1000).toFixed(3).padStart(7)}  ${lanes.join(' ')}  ${text.length > TEXT_MAX ? `${text.slice(0, TEXT_MAX)}…` : text}`;
  });
  const omitted = rows.length > ROWS_MAX ? [`… ${rows.length - ROWS_MAX} earlier events`] : [];
  return [`seconds  ${nodes.join(' ')}  ${LEGEND}`, ...omitted, ...lines].join('\n');
}

function rowsOf({ leads, operations, decisions, lives, healedAt, failure }: Picture): Row[] {
  const restarts = lives.filter(({ node, from }) => lives.some((other) => other.node === node && other.from < from));
  return [
    ...leads.map(({ node, from, term }) => ({
      at: from,
      place: `node${node}`,
      mark: 'L',
      text: `node${node} leads in term ${term}`,
    })),
    ...operations.map(({ who, from, what }) => ({ at: from, place: who, mark: '*', text: what })),
    ...decisions.filter(({ kind }) => kind !== 'start').map(({ at, place, text }) => ({ at, place, mark: 'x', text })),
    ...(healedAt === null || decisions.length === 0 ? [] : [{ at: healedAt, place: '', mark: '', text: 'faults end' }]),
    ...restarts.map(({ node, from }) => ({ at: from, place: `node${node}`, mark: '|', text: `node${node} restarts` })),
    ...(failure === null ? [] : [{ at: failure.at, place: '', mark: '', text: 'the check fails' }]),
  ];
}

function laneOf({ lives, pauses, leads }: Picture, node: number, at: number): string {
  const covers = (span: Span): boolean => span.node === node && span.from <= at && at <= span.until;
  if (pauses.some(covers)) return 'z';
  if (leads.some(covers)) return 'L';
  return lives.some(covers) ? '|' : ' ';
}
