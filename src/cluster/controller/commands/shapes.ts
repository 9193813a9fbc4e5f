/**
 * The checks for a command that comes as JSON. A shape is a function that returns null or what is wrong, with the path to it.
 * What the values mean (does the topic exist, is the config known) is for the decisions.
 */

export type Shape = (value: unknown, path: string) => string | null;

export const text: Shape = (value, path) => (typeof value === 'string' ? null : `${path} must be text`);
export const name: Shape = (value, path) =>
  typeof value === 'string' && value.length > 0 ? null : `${path} must be non-empty text`;
export const flag: Shape = (value, path) => (typeof value === 'boolean' ? null : `${path} must be true or false`);
export const whole: Shape = (value, path) => (Number.isSafeInteger(value) ? null : `${path} must be a whole number`);
export const natural: Shape = (value, path) =>
  Number.isSafeInteger(value) && Number(value) >= 0 ? null : `${path} must be a whole number from 0`;
export const numeric: Shape = (value, path) => (typeof value === 'number' ? null : `${path} must be a number`);
/** An object with any fields. */
export const table: Shape = (value, path) => object({})(value, path);

export function nullable(shape: Shape): Shape {
  return (value, path) => (value === null ? null : shape(value, path));
}

export function optional(shape: Shape): Shape {
  return (value, path) => (value === undefined ? null : shape(value, path));
}

export function oneOf(...values: readonly string[]): Shape {
  return (value, path) =>
    typeof value === 'string' && values.includes(value) ? null : `${path} must be one of ${values.join(', ')}`;
}

export function list(shape: Shape): Shape {
  return (value, path) => {
    if (!Array.isArray(value)) return `${path} must be a list`;
    for (const [index, item] of value.entries()) {
      const invalid = shape(item, `${path}[${index}]`);
      if (invalid !== null) return invalid;
    }
    return null;
  };
}

export function object(fields: Readonly<Record<string, Shape>>): Shape {
  return (value, path) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return `${path} must be an object`;
    const given: ReadonlyMap<string, unknown> = new Map(Object.entries(value));
    for (const [key, shape] of Object.entries(fields)) {
      const invalid = shape(given.get(key), `${path}.${key}`);
      if (invalid !== null) return invalid;
    }
    return null;
  };
}

/** The shape is chosen by the value's `kind`; a kind without one does not compile. */
export function union<Value extends { readonly kind: string }>(shapes: Readonly<Record<Value['kind'], Shape>>): Shape {
  const byKind = new Map<string, Shape>(Object.entries<Shape>(shapes));
  return (value, path) => {
    const kind: unknown = typeof value === 'object' && value !== null && 'kind' in value ? value.kind : null;
    const shape = typeof kind === 'string' ? byKind.get(kind) : undefined;
    return shape === undefined ? `${path}.kind must be one of ${[...byKind.keys()].join(', ')}` : shape(value, path);
  };
}
