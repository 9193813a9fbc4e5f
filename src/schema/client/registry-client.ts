/** Calls a schema registry, Flotilla's or another, over any transport, and turns its error responses into exceptions. */
import { Buffer } from 'node:buffer';
import { refuseUnlessOk } from '../../client/index.ts';
import type { KafkaClient } from '../../client/index.ts';
import { API_TABLE } from '../../kafka-wire/index.ts';
import { RegistryError } from './messages.ts';
import type { RegistryTransport } from './messages.ts';

/** Longer than a node works on one request. */
const TIMEOUT_MS = 40_000;
const QUOTED_LENGTH_MAX = 200;

/** Reaches the registry through the Kafka port, whether or not its HTTP port is open. Only reads are retried. */
export function overKafka(client: KafkaClient): RegistryTransport {
  return async (request) => {
    const send = async (): ReturnType<RegistryTransport> => {
      const response = await client.any(
        API_TABLE.schemaRegistry.schema,
        { ...request, body: Buffer.from(request.body) },
        TIMEOUT_MS,
      );
      refuseUnlessOk(response.errorCode, 'schema registry', response.errorMessage);
      return { status: response.status, body: response.body.toString() };
    };
    return request.method === 'GET' ? client.retry(send) : send();
  };
}

/** The path of a subject, or of the whole registry: `subjectPath('config', null)`. */
export function subjectPath(root: 'subjects' | 'config' | 'mode', subject: string | null): string {
  return subject === null ? `/${root}` : `/${root}/${encodeURIComponent(subject)}`;
}

/** Resolves to the response's JSON. Rejects with {@link RegistryError}, or with the transport's error. */
export async function callRegistry<Result>(
  send: RegistryTransport,
  method: string,
  target: string,
  body?: object,
): Promise<Result> {
  const { status, body: text } = await send({ method, target, body: Buffer.from(JSON.stringify(body) ?? '') });
  const value = parseResponse(text);
  if (status === 200 && value !== undefined) return value as Result;
  const { error_code: code, message } = (value ?? {}) as { readonly error_code?: unknown; readonly message?: unknown };
  if (typeof code === 'number' && typeof message === 'string') throw new RegistryError(code, message);
  const quoted = JSON.stringify(text.slice(0, QUOTED_LENGTH_MAX));
  throw new RegistryError(status === 200 ? 502 : status, `${method} ${target} returned status ${status} and ${quoted}`);
}

function parseResponse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
