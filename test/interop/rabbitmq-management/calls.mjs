/** What the JavaScript drivers share. Their arguments are the management URL and an AMQP address. */
import { execFile } from 'node:child_process';
import { connect } from 'amqplib';
import { first, last, run } from '../amqp/steps.mjs';

export { until } from '../amqp/steps.mjs';
export const management = new URL(first);

const HEADERS = { authorization: `Basic ${btoa('guest:guest')}`, 'content-type': 'application/json' };
const connections = [];

export async function api(method, path, body) {
  const request = { method, headers: HEADERS, ...(body !== undefined && { body: JSON.stringify(body) }) };
  const response = await fetch(new URL(`/api/${path}`, management), request);
  const text = await response.text();
  return { status: response.status, body: text === '' ? null : JSON.parse(text) };
}

export const pick = (object, ...keys) => Object.fromEntries(keys.map((key) => [key, object?.[key] ?? null]));

/** It is closed after the step. */
export async function connectTo(vhost, login = 'guest:guest', options = {}) {
  const connection = await connect(`amqp://${login}@${last}/${encodeURIComponent(vhost)}`, options);
  const entry = { connection, isOpen: true };
  const onEnd = () => (entry.isOpen = false);
  connection.on('error', onEnd).on('close', onEnd);
  connections.push(entry);
  return connection;
}

export async function openChannel(vhost) {
  return (await connectTo(vhost)).createConfirmChannel();
}

export async function fill(channel, queue, count) {
  for (let index = 0; index < count; index += 1) channel.sendToQueue(queue, Buffer.from(`message ${index}`));
  await channel.waitForConfirms();
}

/** Resolves to the exit code and the output, also after a failure. */
export function execute(program, args) {
  return new Promise((resolve) => {
    execFile(program, args, (error, stdout, stderr) => resolve({ code: error?.code ?? 0, stdout, stderr }));
  });
}

/** Each step gets a new virtual host that has its name. */
export function runInVhosts(steps) {
  let vhost = '';
  const wrap = (work) => async (name) => {
    vhost = name;
    await api('PUT', `vhosts/${name}`, {});
    return work(name);
  };
  return run(Object.fromEntries(Object.entries(steps).map(([step, work]) => [step, wrap(work)])), async () => {
    for (const { connection, isOpen } of connections.splice(0)) if (isOpen) await connection.close();
    await api('DELETE', `vhosts/${vhost}`);
  });
}
