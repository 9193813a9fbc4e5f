/** `flotilla/log`: three voters in this process, called on a follower, and a remote client. Their links have no delay. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { present } from '../../../raft/index.ts';
import { connectLog, openLog } from '../../../src/log/index.ts';
import { freePorts, nodeRandom } from '../../../src/platform/runtime/index.ts';
import { BODY, forEach, times } from './operation.ts';
import type { Call, Interface, Operation, Site } from './operation.ts';

const ENTRY = Buffer.from(BODY);

export async function logCalls({ items }: Site): Promise<Interface> {
  const directory = mkdtempSync(join(tmpdir(), 'flotilla-calls-'));
  const servers = (await freePorts(3, '127.0.0.1', nodeRandom())).map((port) => `127.0.0.1:${port}`);
  const voters = servers.map((address, at) => `${at + 1}@${address}`);
  const node = (at: number): Parameters<typeof openLog>[0] => ({
    id: at + 1,
    directory: join(directory, `n${at}`),
    voters,
  });
  const machine = {
    initial: () => new Map<number, string>(),
    apply: (state: Map<number, string>, key: number): number => state.set(key % (100 * items), BODY).size,
    queries: { size: (state: Map<number, string>): number => state.size },
  };
  const logs = await times(3, (at) => openLog({ ...node(at), name: 'entries' }));
  const machines = await times(3, (at) => openLog({ ...node(at), name: 'state', machine }));
  const remote = await connectLog({ servers, name: 'state' });
  await Promise.all([logs[0]?.append(ENTRY), times(100 * items, (key) => remote.submit(key))]);
  const isFollower = (each: (typeof logs | typeof machines)[number], at: number): boolean =>
    each.leadership().leader !== at + 1;
  const [log, state] = [present(logs.find(isFollower), 'a follower'), present(machines.find(isFollower), 'a follower')];
  const plain = (call: Call): Operation => ({ prepare: () => call });
  const onEntries = (call: (offset: number) => Promise<unknown>): Operation => ({
    prepare: async (_name, count) => forEach(await times(count, () => log.append(ENTRY)), call),
  });
  return {
    send: plain(() => log.append(ENTRY)),
    operations: {
      appendBatch: plain(() => log.appendBatch([ENTRY, ENTRY])),
      get: onEntries((offset) => log.get(offset)),
      read: onEntries(async (from) => {
        for await (const entry of log.read({ from })) return entry;
        return null;
      }),
      bounds: plain(() => log.bounds()),
      trim: { ...onEntries((offset) => log.trim(offset)), atOnce: 100 },
      submit: plain((key) => state.submit(key)),
      query: plain(() => state.query('size')),
      'remote submit': plain((key) => remote.submit(key)),
      'remote query': plain(() => remote.query('size')),
      snapshot: { ...plain(() => state.snapshot()), atOnce: 1 },
    },
    async close() {
      await Promise.all([remote, ...logs, ...machines].map((each) => each.close()));
      rmSync(directory, { recursive: true });
    },
  };
}
