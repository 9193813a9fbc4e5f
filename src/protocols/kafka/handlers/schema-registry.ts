/** SchemaRegistry: lets the CLI reach the registry with the address and the login that it already has. */
import { Buffer } from 'node:buffer';
import { API_TABLE } from '../../../kafka-wire/index.ts';
import type { SchemaService } from '../../../schema/client/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler } from '../server/index.ts';

export function schemaRegistryHandler(schemas: SchemaService): ApiHandler {
  return apiHandler(API_TABLE.schemaRegistry, async (request, { caller }) => {
    const { status, body } = await schemas.serve(caller, request);
    return respond({ errorCode: 0, status, body: Buffer.from(body) });
  });
}
