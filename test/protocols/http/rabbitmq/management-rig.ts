/** RabbitMQ's management API on the nodes of a simulated cluster. */
import { expect } from 'vitest';
import { httpAnswerers } from '../../../../chaos/wire/index.ts';
import { preloadProtocols } from '../../../../src/node/protocol-servers.ts';

await preloadProtocols([{ name: 'rabbitmq-management' }]);

export function basic(user, password) {
  return { headers: { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` } };
}

/**
 * `send('PUT /queues/%2F/jobs', body, { node, headers, remote })` resolves to the status, the headers and the parsed body.
 * `ok` expects a status below 300, and resolves to the body.
 */
export function serveManagement(cluster, defaults = {}) {
  const ports = new Map(cluster.nodes().map(({ node }) => [node.options.config.node, httpAnswerers(node).management]));
  const begin = async (line, body?, options = {}) => {
    const { node = 1, headers = {}, remote = '127.0.0.1:5' } = { ...defaults, ...options };
    const [method, path] = line.split(' ');
    const bytes = Buffer.isBuffer(body) ? body : Buffer.from(JSON.stringify(body) ?? '');
    const readBody = async (bytesMax) => (bytes.length > bytesMax ? null : bytes);
    const answer = await ports.get(node)({ method, target: `/api${path}`, remote, headers, readBody });
    let text = '';
    if (typeof answer.body === 'function') await answer.body(async (part) => ((text += part), true));
    else text = answer.body.toString();
    return { status: answer.status, headers: answer.headers, body: text === '' ? null : JSON.parse(text) };
  };
  const send = (line, body?, options?) => cluster.wait(begin(line, body, options));
  const ok = async (line, body?, options?) => {
    const response = await send(line, body, options);
    expect(response.status, `${line}: ${JSON.stringify(response.body)}`).toBeLessThan(300);
    return response.body;
  };
  return { begin, send, ok };
}
