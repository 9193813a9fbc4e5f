/** Runs an operation whose name and JSON input come from a client. */
import { mapResult, ok, queueError } from '../service/index.ts';
import type { Result, Source } from '../service/index.ts';
import type { Operations } from './node-operations.ts';
import type { AnyOperation } from './operation.ts';
import { OPERATIONS } from './table.ts';
import type { InputOf, OperationName } from './table.ts';

const INPUT_BYTES_MAX = 64 << 10;
const NOT_AN_OBJECT = queueError('invalid', 'input must be a JSON object');

const quoted = (name: string): string => JSON.stringify(name.slice(0, 64));

function parse(json: Uint8Array): Result<object> {
  if (json.length > INPUT_BYTES_MAX) return queueError('too-large', `input must have at most ${INPUT_BYTES_MAX} bytes`);
  try {
    const input: unknown = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(json));
    return typeof input === 'object' && input !== null && !Array.isArray(input) ? ok(input) : NOT_AN_OBJECT;
  } catch {
    return NOT_AN_OBJECT;
  }
}

/** A newer client's operation or field is refused as `unsupported`, never ignored. */
export async function runGeneric(
  operations: Operations,
  name: string,
  source: Source,
  json: Uint8Array,
): Promise<Result<Uint8Array>> {
  const fields = Object.hasOwn(OPERATIONS, name) ? OPERATIONS[name as OperationName].fields : undefined;
  if (fields === undefined)
    return queueError('unsupported', `this node has no queue operation ${quoted(name)}: upgrade the cluster`);
  const input = parse(json);
  if (input.kind === 'error') return input;
  const unknown = Object.keys(input.value).find((field) => !Object.hasOwn(fields, field));
  if (unknown !== undefined)
    return queueError('unsupported', `this node knows no field ${quoted(unknown)} of ${name}: upgrade the cluster`);
  for (const [field, isValid] of Object.entries(fields))
    if (!isValid(Reflect.get(input.value, field)))
      return queueError('invalid', `${field} is missing or has the wrong type`);
  const result = await operations.run(name as OperationName, source, ...([input.value] as InputOf<OperationName>));
  const operation: AnyOperation = OPERATIONS[name as OperationName];
  return mapResult(result, (output) => Buffer.from(JSON.stringify(operation.toJson?.(output) ?? output)));
}
