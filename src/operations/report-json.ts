/** How the CLI and the HTTP API show a job's result or progress: bytes as base64, and a missing value as null. */

export function reportJson(value: unknown): unknown {
  return value instanceof Uint8Array ? { base64: Buffer.from(value).toString('base64') } : (value ?? null);
}
