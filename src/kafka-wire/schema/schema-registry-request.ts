/** Flotilla's own request that carries a call of the schema registry's HTTP API. The notation is explained in `field.ts`. */
import type { ApiSchema } from './field.ts';
import { FIRST, STATUS } from './queue-requests.ts';

/** `target` is the path and the query. The registry's errors are in `status` and `body`, as over HTTP. */
export const schemaRegistry = {
  key: 21_120,
  name: 'SchemaRegistry',
  ...FIRST,
  request: { method: 'string', target: 'string', body: 'bytes' },
  response: { ...STATUS, status: 'int16', body: 'bytes' },
} as const satisfies ApiSchema;
