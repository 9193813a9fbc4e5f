/** Finds the content of a value that its JSON text lacks. `thread-script.ts` has a copy of `findLoss`, and test/pairs compares the two. */

export interface Loss {
  /** Such as `.items[].tags`; empty for the value itself. */
  readonly path: string;
  /** Such as `Map` or `NaN`. */
  readonly type: string;
  /** The value is a collection or a promise, and its text is `{}`. */
  readonly isTotal: boolean;
}

/** Stands in for a value that was encoded earlier or in another thread. */
export class JsonCopy {
  readonly value: unknown;
  readonly loss: Loss | null;

  constructor(json: string, loss: Loss | null) {
    this.value = JSON.parse(json);
    this.loss = loss;
  }

  toJSON(): unknown {
    return this.value;
  }
}

/** Their JSON has their content. */
const WHOLE_TYPES = /^(\w+Array|String|Number|Boolean)$/;

const lost = (type: string, isTotal = false): Loss => ({ path: '', type, isTotal });

/** The first loss, in a value that `JSON.stringify` has accepted. `toJSON` is trusted, and methods and `undefined` are no content. */
export function findLoss(value: unknown): Loss | null {
  if (typeof value === 'number') return Number.isFinite(value) ? null : lost(String(value));
  if (typeof value !== 'object' || value === null) return null;
  if (value instanceof JsonCopy) return value.loss;
  const fields = value as Readonly<Record<string, unknown>>;
  // Not `instanceof`: under Jest, a value may come from another realm.
  const isOrdinary = fields.constructor === Object || Array.isArray(value);
  const type = isOrdinary ? 'Object' : Object.prototype.toString.call(value).slice(8, -1);
  if (type === 'Date' && Number.isNaN(Number(value))) return lost('invalid Date');
  if (typeof fields['toJSON'] === 'function') return null;
  if (type !== 'Object') {
    if (WHOLE_TYPES.test(type) || fields['size'] === 0) return null;
    const keys = Object.keys(value);
    if (keys.length === 0) return lost(type, type === 'Promise' || Number(fields['size']) > 0);
    if (type === 'Map' || type === 'Set' || (type === 'Error' && !keys.includes('message'))) return lost(type);
  }
  for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
    const loss = findLoss(fields[key]);
    if (loss !== null) return { ...lost(loss.type), path: (typeof key === 'number' ? '[]' : `.${key}`) + loss.path };
  }
  return null;
}
