/** Finds the application's own `@opentelemetry/api`, an optional peer dependency, and what an SDK has registered with it. */
import { createRequire } from 'node:module';

/** Where every 1.x copy of the API keeps its globals. */
const REGISTRY = Symbol.for('opentelemetry.js.api.1');

export const nodeOpenTelemetry = {
  tracerProvider: (): unknown => (globalThis as { [REGISTRY]?: { trace?: unknown } })[REGISTRY]?.trace,
  load: (): unknown => createRequire(import.meta.url)('@opentelemetry/api'),
};
