/** Policies and partition counts have no AMQP methods, so the AMQP scenarios change them through the HTTP API. */
import { HttpClient } from '../../wire/index.ts';
import type { Operation } from '../ledger/index.ts';
import { untilClosed } from '../user.ts';
import type { User } from '../user.ts';

const TIMEOUT_MS = 35_000;

/** Sends one request. Any error leaves the operation's outcome unknown. */
export async function post(user: User, operation: Operation | null, path: string, json: object): Promise<void> {
  const client = await user.connect(() => new HttpClient(), 'http');
  const response = await Promise.race([untilClosed(client.request('POST', path, json)), user.sleep(TIMEOUT_MS)]);
  client.destroy();
  if (response?.status === 200) operation?.done();
}
