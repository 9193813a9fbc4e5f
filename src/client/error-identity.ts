/**
 * Makes `instanceof` work across copies of the client. One process may load several: `flotilla-client`, `flotilla/client`
 * by `import` and by `require`, and the one inside `flotilla/testing`.
 */
export function shareIdentity(type: { readonly prototype: Error }, name: string): void {
  const brand = Symbol.for(`flotilla.${name}`);
  Object.defineProperty(type.prototype, brand, { value: true });
  // Bundlers rename classes, and Node prints this name.
  Object.defineProperty(type, 'name', { value: name });
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      // A subclass inherits this method.
      if (this !== type) return Function.prototype[Symbol.hasInstance].call(this, value);
      return typeof value === 'object' && value !== null && brand in value;
    },
  });
}
