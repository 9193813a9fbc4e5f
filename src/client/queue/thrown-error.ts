/** Describes what a handler threw, for storing it with its job. The causes follow the stack, as in Java's stack traces. */
import { errorDetails, errorSummary, REPORT_LIMITS, truncated } from '../../message/index.ts';
import type { ErrorDetails } from '../../message/index.ts';

const CAUSES_MAX = 8;
const CAUSE_BYTES = 320;

interface Thrown extends Partial<Error> {
  readonly code?: unknown;
  readonly errors?: unknown;
}

function read(error: unknown): { readonly details: ErrorDetails; readonly code?: unknown; readonly causes: unknown[] } {
  try {
    if (typeof error !== 'object' || error === null)
      return { details: errorDetails({ message: String(error) }), causes: [] };
    const { name, message, stack, code, cause, errors } = error as Thrown;
    const causes = [cause, ...(Array.isArray(errors) ? (errors.slice(0, CAUSES_MAX) as unknown[]) : [])];
    const details = errorDetails({ name, message: message ?? JSON.stringify(error), stack });
    return { details, code, causes: causes.filter((each) => each !== undefined && each !== null) };
  } catch {
    return { details: errorDetails({ message: 'the thrown value cannot be read' }), causes: [] };
  }
}

/** Takes whatever was thrown. The errors of an `AggregateError` count as its causes. */
export function describeError(error: unknown): ErrorDetails {
  const { details, causes } = read(error);
  const chain = new Set(causes);
  const lines: string[] = [];
  for (const each of chain) {
    if (each === error || lines.length === CAUSES_MAX) continue;
    const cause = read(each);
    const code = typeof cause.code === 'string' ? ` (${cause.code})` : '';
    lines.push(`\nCaused by: ${truncated(errorSummary(cause.details) + code, CAUSE_BYTES)}`);
    for (const next of cause.causes) chain.add(next);
  }
  if (lines.length === 0) return details;
  const tail = lines.join('');
  const head = truncated(details.stack ?? errorSummary(details), REPORT_LIMITS.stack - Buffer.byteLength(tail));
  return { ...details, stack: head + tail };
}
