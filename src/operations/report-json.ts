/** A job's result or progress in JSON output. */

export function reportJson(value: unknown): unknown {
  return value instanceof Uint8Array ? { base64: Buffer.from(value).toString('base64') } : (value ?? null);
}
