/** Bounds on the work that a user's schema or record can cause. They count steps, not time, so every node decides alike. */

export const FORMAT_LIMITS = {
  schemaBytes: 1024 * 1024,
  /** A schema together with all that it refers to. */
  closureBytes: 2 * 1024 * 1024,
  /** Nesting of a schema's text, and of a value. */
  depth: 100,
  /** Types and fields of an Avro or Protobuf schema, or subschemas of a JSON Schema, with its references. */
  elements: 10_000,
  /** Characters of an Avro or Protobuf name. */
  nameLength: 1000,
  /** Fields of one Protobuf message: protobufjs takes quadratic time to add them. */
  messageFields: 1000,
  /** Types that lead to one another in a comparison. */
  comparisonDepth: 300,
  /** Of one comparison, encoding or decoding. */
  steps: 1_000_000,
  /** Characters of a decoded record. */
  decodedLength: 16 * 1024 * 1024,
  reasons: 20,
  reasonLength: 500,
} as const;

export class Budget {
  readonly #limit: number;
  readonly #message: string;
  #spent = 0;

  constructor(limit: number, message: string) {
    this.#limit = limit;
    this.#message = message;
  }

  spend(amount = 1): void {
    this.#spent += amount;
    if (this.#spent > this.#limit) throw new Error(`${this.#message} (the limit is ${this.#limit})`);
  }
}

export const elementBudget = (): Budget => new Budget(FORMAT_LIMITS.elements, 'the schema has too many elements');

export const stepBudget = (work: string): Budget => new Budget(FORMAT_LIMITS.steps, `${work} takes too many steps`);

export function checkDepth(depth: number, limit: number = FORMAT_LIMITS.depth): void {
  if (depth > limit) throw new Error(`nested more than ${limit} levels deep`);
}
