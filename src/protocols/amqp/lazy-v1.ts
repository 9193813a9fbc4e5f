/** Loads the AMQP 1.0 adapter when the first client asks for that version, and hands the connection over to it. */
import type { ClientConnection, Session } from '../../server/index.ts';
import type { Server } from './channel-context.ts';

interface Version1 {
  readonly openSession: (server: Server, connection: ClientConnection, header: Buffer) => Session;
}

// oxlint-disable-next-line flotilla/no-dynamic-import -- the simulator preloads it
const importVersion1 = (): Promise<Version1> => import('./v1/connection.ts');

const preloaded = new Map<'v1', Version1>();

/** For the simulator, in which a node cannot wait for an import. */
export async function preload(): Promise<void> {
  if (!preloaded.has('v1')) preloaded.set('v1', await importVersion1());
}

/** With any protocol id. The adapter answers one that it does not serve. */
export const isVersion1 = (header: Buffer): boolean => /^AMQP.\x01\0\0$/s.test(header.toString('latin1'));

export async function switchToVersion1(server: Server, connection: ClientConnection, header: Buffer): Promise<void> {
  const [loaded] = await Promise.allSettled([preloaded.get('v1') ?? importVersion1()]);
  if (connection.isClosed) return;
  if (loaded.status === 'rejected') connection.fail(`cannot load the AMQP 1.0 adapter: ${String(loaded.reason)}`);
  else connection.replace(loaded.value.openSession(server, connection, header));
}
