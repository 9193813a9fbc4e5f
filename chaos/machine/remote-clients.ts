/** Processes on machines of their own that use every log through `connectLog`. Workloads address them like nodes, from 101 on. */
import { connectLogOn } from '../../src/log/remote/index.ts';
import type { Handle, LogNodes, LogUser, Process } from './log-nodes.ts';

export async function connectClients(
  nodes: LogNodes,
  users: readonly LogUser[],
  count: number,
  timeoutMs: number,
): Promise<void> {
  const { world } = nodes;
  const random = world.random.fork('clients');
  for (let number = 1; number <= count; number += 1) {
    const name = `client${number}`;
    const ports = nodes.clientMachine(name).ports();
    const process: Process = { node: 100 + number, name, ports, logs: new Map(), isRemote: true, isStopping: false };
    nodes.clients.set(process.node, process);
    for (const user of users) {
      // A client that does not know the leader uses a follower or a learner.
      const unknown = number % 2 === 0 && nodes.numbers().length > 1 ? 1 + random.below(2) : 0;
      const servers = nodes.numbers().flatMap((node) => (node === unknown ? [] : `node${node}:7000`));
      const log = await world.complete(connectLogOn(ports, { servers, name: user.name, timeoutMs }), {
        milliseconds: 60_000,
      });
      process.logs.set(user.name, log as unknown as Handle);
      user.opened(process, log as unknown as Handle);
    }
  }
}

export async function closeClients(nodes: LogNodes): Promise<void> {
  const logs = [...nodes.clients.values()].flatMap((process) => [...process.logs.values()]);
  nodes.clients.clear();
  await nodes.world.complete(Promise.all(logs.map((log) => log.close())), { milliseconds: 1000 });
}
