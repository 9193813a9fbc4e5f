/**
 * A node's start, once its store is open and its parts are built.
 *
 * ```
 *  peer listener ─▶ client listeners ─▶ open the metadata log ─▶ run: partitions' logs, metadata group, services
 *                                          damaged │   ▲
 *                                                  ▼   │
 *                                          repair from the peers
 * ```
 *
 * The services then register the node. It is ready once the controller has unfenced it.
 */
import { describeFailure } from '../../storage/index.ts';
import type { LogFailure } from '../../storage/index.ts';
import type { MetadataGroup } from '../cluster/metadata-log/index.ts';
import type { NodeServices } from '../protocols/index.ts';
import { clockPeers } from './clock-wiring.ts';
import { openMetadata, voterIds } from './metadata-wiring.ts';
import type { NodeParts } from './node-parts.ts';
import { connectPeers } from './peer-events.ts';
import { loadProtocol } from './protocol-servers.ts';

/** A start ends if the metadata log is unreadable again after each of so many repairs. */
const REPAIR_ROUNDS = 5;

export async function startSequence(parts: NodeParts & NodeServices): Promise<void> {
  await parts.security.start();
  parts.options.ports.clock.start(clockPeers(parts));
  await parts.transport.start();
  for (const each of parts.options.config.protocols) {
    const server = await loadProtocol(parts, each);
    if (server !== null) parts.protocols[each.name] = server;
  }
  for (const [name, server] of Object.entries(parts.protocols)) parts.boundPorts.set(name, await server.start());
  const opened = await openMetadata(parts);
  if ('failed' in opened) parts.repairing = repairAndRun(parts, opened.failed);
  else await run(parts, opened);
}

async function repairAndRun(parts: NodeParts, damage: LogFailure, rounds = REPAIR_ROUNDS): Promise<void> {
  parts.discovery.start(parts);
  const failed = rounds > 0 && damage.transient === undefined ? await parts.startupRepair.run(damage) : damage;
  if (parts.stopped) return;
  if (failed !== null) {
    const isReplaceable = failed.kind === 'damaged' && parts.hasHeardLeader;
    return parts.options.onEnd({ kind: 'damaged', reason: describeFailure(failed), isReplaceable });
  }
  const opened = await openMetadata(parts);
  if ('failed' in opened) return repairAndRun(parts, opened.failed, rounds - 1);
  parts.options.ports.log.log('warn', 'the metadata log is repaired');
  await run(parts, opened);
}

async function run(parts: NodeParts, opened: MetadataGroup): Promise<void> {
  parts.options.store.onLogFailure((group, failure) => parts.failed.onLogFailure(group, failure));
  parts.options.store.onHoles((group) => parts.hosting.refreshStage(group));
  parts.options.store.onHeldUp((group, reason) => parts.hosting.refuseWaiting(group, reason));
  await parts.found.openAll();
  parts.metadata = opened;
  parts.replicas.add(opened.replica);
  opened.start();
  parts.bootstrap.start(voterIds(parts).length > 0);
  // Others may have connected, and the voters been found, while the log was being opened.
  const { voters } = parts.bootstrap;
  if (voters !== null) opened.replica.input({ kind: 'bootstrap', voters });
  connectPeers(parts);
  parts.discovery.start(parts);
  parts.health.start();
  parts.services.start();
}
