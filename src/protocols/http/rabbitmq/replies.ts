/** Responses of the management API, with RabbitMQ's query parameters for them: `columns`, `sort`, paging and name filters. */
import { inSlices, mapRows, sortRows } from '../../../../storage/index.ts';
import type { Steps } from '../../../../storage/index.ts';
import type { HttpAnswer } from '../../../platform/ports/index.ts';
import { streamedBody, wholeBody } from '../long-bodies.ts';
import { isObject } from './fields.ts';
import { badRequest, ManagementError, notFound } from './errors.ts';
import type { ManagementCall } from './route.ts';

const CONTENT_TYPE = 'application/json';
const PAGE_SIZE = 100;
const PAGE_SIZE_MAX = 500;

export function reply(value: unknown, status = 200, headers: HttpAnswer['headers'] = {}): HttpAnswer {
  return { status, contentType: CONTENT_TYPE, headers, body: JSON.stringify(value) };
}

export const NO_CONTENT: HttpAnswer = { status: 204, contentType: CONTENT_TYPE, body: '' };
export const CREATED: HttpAnswer = { ...NO_CONTENT, status: 201 };

/** The response to a PUT. */
export function stored(existed: boolean): HttpAnswer {
  return existed ? NO_CONTENT : CREATED;
}

/** By field; null stands for the whole value. */
type Columns = Map<string, Columns | null>;

/** Null: all. */
export function columnsOf({ query }: ManagementCall): Columns | null {
  const given = query.get('columns');
  if (given === null) return null;
  const root: Columns = new Map();
  for (const column of given.split(',')) {
    const path = column.split('.');
    let level: Columns | null = root;
    for (const [depth, name] of path.entries()) {
      if (level === null) break;
      if (depth === path.length - 1) level.set(name, null);
      else if (!level.has(name)) level.set(name, new Map());
      level = level.get(name) ?? null;
    }
  }
  return root;
}

function project(value: unknown, columns: Columns | null): unknown {
  if (columns === null) return value;
  if (Array.isArray(value)) return value.map((each) => project(each, columns));
  if (!isObject(value)) return value;
  const kept = Object.keys(value).filter((name) => columns.has(name));
  return Object.fromEntries(kept.map((name) => [name, project(value[name], columns.get(name) ?? null)]));
}

/** One object, or 404 if there is none. */
export function item(call: ManagementCall, value: object | null | undefined): HttpAnswer {
  if (value == null) throw notFound();
  return reply(project(value, columnsOf(call)));
}

/** Maps many rows without holding up the node's other work. */
export function mapInSlices<Row, Result>(
  { view }: Pick<ManagementCall, 'view'>,
  rows: readonly Row[],
  map: (row: Row, index: number) => Result,
): Promise<Result[]> {
  return inSlices(view.budget, mapRows(rows, map));
}

/** Numbers sort before text, and a missing value counts as 0. */
function sortKey(row: object, path: readonly string[]): number | string {
  const value = path.reduce<unknown>((at, name) => (isObject(at) && Object.hasOwn(at, name) ? at[name] : null), row);
  return typeof value === 'number' || typeof value === 'string' ? value : value === null ? 0 : JSON.stringify(value);
}

/** Rows with equal keys keep their order. */
async function sorted<Row extends object>(call: ManagementCall, rows: readonly Row[]): Promise<readonly Row[]> {
  const path = call.query.get('sort')?.split('.');
  const ascending = path === undefined ? rows : await inSlices(call.view.budget, sortedBy(path, rows));
  return call.query.get('sort_reverse') === 'true' ? ascending.toReversed() : ascending;
}

function* sortedBy<Row extends object>(path: readonly string[], rows: readonly Row[]): Steps<readonly Row[]> {
  const keyed = yield* mapRows(rows, (row) => ({ row, key: sortKey(row, path) }));
  const ascending = yield* sortRows(keyed, ({ key: left }, { key: right }) => {
    if (typeof left !== typeof right) return typeof left === 'number' ? -1 : 1;
    return Number(left > right) - Number(left < right);
  });
  return ascending.map(({ row }) => row);
}

/** Leaves out null rows. A long list is sent while its rows are made. */
export async function unsortedList<Source>(
  call: ManagementCall,
  sources: readonly Source[],
  rowOf: (source: Source, index: number) => object | null,
): Promise<HttpAnswer> {
  const [columns, { budget }] = [columnsOf(call), call.view];
  function* pieces(): Generator<string> {
    let separator = '';
    yield '[';
    for (const [index, source] of sources.entries()) {
      const row = rowOf(source, index);
      yield row === null ? '' : separator + JSON.stringify(project(row, columns));
      if (row !== null) separator = ',';
    }
    yield ']';
  }
  const body = sources.length > PAGE_SIZE_MAX ? streamedBody(budget, pieces()) : await wholeBody(budget, pieces());
  return { status: 200, contentType: CONTENT_TYPE, body };
}

/** A plain array, for the routes that RabbitMQ does not page. Pass the rows in their default order. */
export async function list(call: ManagementCall, rows: readonly object[]): Promise<HttpAnswer> {
  return unsortedList(call, await sorted(call, rows), (row) => row);
}

function pagingOf({ query }: ManagementCall): { readonly page: number; readonly size: number } | null {
  const [page, size = PAGE_SIZE] = ['page', 'page_size'].map((name) => {
    const text = query.get(name);
    if (text !== null && !/^[+-]?\d+$/.test(text)) throw badRequest('Pagination parameters are invalid');
    return text === null ? undefined : Number(text);
  });
  if (page === undefined) return null;
  if (page > 0 && size > 0 && size <= PAGE_SIZE_MAX) return { page, size };
  const reason = `Invalid pagination parameters: page number ${page}, page size ${size}`;
  throw new ManagementError(400, 'invalid_pagination_parameters', reason);
}

/** Both forms ignore case and match anywhere in the name. */
async function filtered<Row extends object>(call: ManagementCall, rows: readonly Row[]): Promise<readonly Row[]> {
  const wanted = call.query.get('name') ?? '';
  if (wanted === '') return rows;
  const matches =
    call.query.get('use_regex') === 'true'
      ? await call.node.options.ports.patterns.compile(`(?is).*(?:${wanted}).*`)
      : (name: string): boolean => name.toLowerCase().includes(wanted.toLowerCase());
  if (matches === null) throw badRequest(`name is not an RE2 regular expression, or is too large: ${wanted}`);
  const isKept = await mapInSlices(call, rows, (row) => matches((row as { readonly name?: string }).name ?? ''));
  return rows.filter((_, at) => isKept[at]);
}

/**
 * An array, or with `page` an object with `items`. As in RabbitMQ, `name` filters only then. Pass the rows in their default order.
 * @param complete adds the fields that are costly to get. It is given only the page's rows, unless `sort` needs such a field.
 */
export async function pagedList<Row extends object>(
  call: ManagementCall,
  rows: readonly Row[],
  complete: (rows: readonly Row[]) => Promise<readonly Row[]> = (same) => Promise.resolve(same),
): Promise<HttpAnswer> {
  const paging = pagingOf(call);
  if (paging === null) return list(call, await complete(rows));
  const { page, size } = paging;
  const matching = await filtered(call, rows);
  const start = (page - 1) * size;
  if (start > matching.length) {
    const reason = `Page out of range, page: ${page} page size: ${size}, len: ${matching.length}`;
    throw new ManagementError(400, 'page_out_of_range', reason);
  }
  const pageOf = async (all: readonly Row[]): Promise<readonly Row[]> =>
    (await sorted(call, all)).slice(start, start + size);
  const sortField = call.query.get('sort')?.split('.', 1)[0];
  const canSortFirst = sortField === undefined || matching.every((row) => sortField in row);
  const items = canSortFirst ? await complete(await pageOf(matching)) : await pageOf(await complete(matching));
  return reply({
    filtered_count: matching.length,
    item_count: items.length,
    items: project(items, columnsOf(call)),
    page,
    page_count: Math.ceil(matching.length / size),
    page_size: size,
    total_count: rows.length,
  });
}
