/** A node's controlled shutdown. `service-order.ts` has the order of the services within it. */
import { tellLeaderless } from '../cluster/controller/index.ts';
import type { NodeParts } from './node-parts.ts';

export async function stopSequence(parts: NodeParts): Promise<void> {
  if (parts.stopped) return;
  parts.stopped = true;
  parts.startupRepair.stop();
  if (parts.repairing !== null) await parts.repairing;
  const { config, ports } = parts.options;
  const served = parts.lifecycle.state === 'serving';
  parts.serving.leave();
  parts.bootstrap.stop();
  parts.floor.stop();
  parts.transport.stopDelaying();
  parts.queueEngine.stopDelaying();
  parts.health.stop();
  const commits = parts.queues.committer.stop();
  if (commits !== null) await commits;
  await parts.lifecycle.shutdown(config.timing.controlledShutdown);
  if (served) tellLeaderless(parts.image(), config.node, ports.log);
  for (const server of Object.values(parts.protocols)) await server.stop();
  await parts.services.stop();
  parts.discovery.stop();
  ports.clock.stop();
  parts.rpc.close();
  await parts.transport.stop();
  parts.replicas.close();
  await parts.queueEngine.close();
  parts.forwarding.close();
  await parts.operations.close();
}
