/** The schema registry's port on the nodes of a simulated cluster. */
import { expect } from 'vitest';
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { httpAnswerers } from '../../../chaos/wire/index.ts';
import { loadSchemaRegistry } from '../../../src/node/lazy-schemas.ts';

await loadSchemaRegistry();

/** An Avro record as a request body. A field whose name ends in `?` has a default. */
export function record(name, ...fields) {
  const field = (text) =>
    text.endsWith('?') ? { name: text.slice(0, -1), type: 'int', default: 0 } : { name: text, type: 'int' };
  return { schema: JSON.stringify({ type: 'record', name, fields: fields.map(field) }) };
}

/** A record with one field of the type `target`, which is a version of `subject`. */
export function referring(name, target, subject, version = 1) {
  const schema = JSON.stringify({ type: 'record', name, fields: [{ name: 'inner', type: target }] });
  return { schema, references: [{ name: target, subject, version }] };
}

/**
 * `send('POST /subjects/s/versions', body, { node, headers })` resolves to the status, the headers and the parsed body.
 * `ok` expects status 200 and resolves to the body, and `code` resolves to the `error_code`.
 */
export function serveRegistry(cluster, defaults = {}) {
  const ports = new WeakMap();
  const begin = async (line, body?, options = {}) => {
    const { node = 1, headers = {} } = { ...defaults, ...options };
    const running = cluster.node(node).node;
    if (!ports.has(running)) ports.set(running, httpAnswerers(running).schemaRegistry);
    const [method, target] = line.split(' ');
    const bytes = Buffer.isBuffer(body) ? body : Buffer.from(JSON.stringify(body) ?? '');
    const readBody = async (bytesMax) => (bytes.length > bytesMax ? null : bytes);
    const answer = await ports.get(running)({ method, target, remote: '127.0.0.1:5', headers, readBody });
    return { status: answer.status, headers: answer.headers, body: JSON.parse(answer.body) };
  };
  const send = (line, body?, options?) => cluster.wait(begin(line, body, options));
  const ok = async (line, body?, options?) => {
    const response = await send(line, body, options);
    expect(response.status, `${line}: ${JSON.stringify(response.body)}`).toBe(200);
    return response.body;
  };
  const code = async (line, body?, options?) => (await send(line, body, options)).body.error_code;
  const register = (subject, body, options?) =>
    ok(`POST /subjects/${encodeURIComponent(subject)}/versions`, body, options);
  return { begin, send, ok, code, register };
}

export async function startRegistry(nodes = 1, ...settings) {
  const cluster = new SimCluster({ seed: 1, nodes, settings: ['protocols=schema-registry', ...settings] });
  await cluster.startAll();
  return { cluster, ...serveRegistry(cluster) };
}
