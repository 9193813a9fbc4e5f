/** Responses that grow with the cluster. They are made in slices. */
import { inSlices, mapRows } from '../../../storage/index.ts';
import type { Steps, WorkBudget } from '../../../storage/index.ts';
import type { HttpAnswer, HttpWrite } from '../../platform/ports/index.ts';
import { json } from './route.ts';

const CHUNK_CHARACTERS = 64 << 10;
const PIECES_PER_STEP = 16;
const LONG_LIST_ROWS = 200;

/** Empty at the end. */
function* nextChunk(pieces: Iterator<string>): Steps<string> {
  let chunk = '';
  for (let count = 1; chunk.length < CHUNK_CHARACTERS; count += 1) {
    const piece = pieces.next();
    if (piece.done === true) break;
    chunk += piece.value;
    if (count % PIECES_PER_STEP === 0) yield;
  }
  return chunk;
}

/** Sends a text while it is made. As one buffer, a long one would cause a full garbage collection every few requests. */
export function streamedBody(budget: WorkBudget, text: Iterable<string>): (write: HttpWrite) => Promise<void> {
  const pieces = text[Symbol.iterator]();
  return async (write) => {
    for (;;) {
      const chunk = await inSlices(budget, nextChunk(pieces));
      if (chunk === '' || !(await write(chunk))) return;
    }
  };
}

export async function wholeBody(budget: WorkBudget, text: Iterable<string>): Promise<string> {
  return (
    await inSlices(
      budget,
      mapRows(text, (piece) => piece),
    )
  ).join('');
}

/** Like `JSON.stringify`, with steps for the rows of a list, and of the lists that are fields of an object. */
function* jsonText(value: unknown): Steps<string> {
  if (Array.isArray(value)) return `[${(yield* mapRows(value, (row) => JSON.stringify(row) ?? 'null')).join(',')}]`;
  if (!hasLongList(value)) return JSON.stringify(value);
  const fields: string[] = [];
  for (const [name, field] of Object.entries(value))
    if (field !== undefined) fields.push(`${JSON.stringify(name)}:${yield* jsonText(field)}`);
  return `{${fields.join(',')}}`;
}

function hasLongList(value: unknown): value is object {
  const isLong = (field: unknown): boolean => Array.isArray(field) && field.length > LONG_LIST_ROWS;
  return typeof value === 'object' && value !== null && Object.values(value).some(isLong);
}

/** `json` of `route.ts`, for a value that may have long lists. Only then does it wait for the budget. */
export async function longJson(budget: WorkBudget, value: unknown): Promise<HttpAnswer> {
  if (!hasLongList({ value }) && !hasLongList(value)) return json(value);
  return { ...json(null), body: `${await inSlices(budget, jsonText(value))}\n` };
}
