/** Restores a backup that was made under faults into a new group of two nodes, and has its workload check that group (S11). */
import { restoreLogOn } from '../../src/log/backup/index.ts';
import { openLogOn } from '../../src/log/open-log.ts';
import { violated } from '../workload/index.ts';
import type { LogNodes } from './log-nodes.ts';
import { messageOf } from './machine-history.ts';
import type { Workload } from './workload.ts';

const IDS = [11, 12];

export async function checkRestore(nodes: LogNodes, workload: Workload): Promise<void> {
  const { world } = nodes;
  const { name, backups } = workload;
  if (backups.length === 0) return;
  const random = world.random.fork(`restore ${name}`);
  const backup = backups[random.below(backups.length)];
  if (backup === undefined) return;
  const voters = IDS.map((id) => `${id}@${name}-${id}:7000`);
  const restored = IDS.slice(random.below(2));
  const run = async (id: number): Promise<void> => {
    const ports = { ...world.machine(`${name}-${id}`).ports(), sizes: nodes.sizes };
    const place = { id, directory: '/data', voters };
    if (restored.includes(id)) {
      const file = await ports.disk.open('/backup', 'create');
      await file.write([backup.bytes], 0);
      await file.close();
      await restoreLogOn(ports, { ...place, from: '/backup' });
    }
    const { options, check } = workload.restoredNode(id, backup.floor);
    const log = await openLogOn(ports, { ...place, name, ...options });
    await check(log);
    const { term, members } = log.status();
    if (term <= nodes.highestTerm) throw new Error(`it uses term ${term} again`);
    if (members.some((member) => !IDS.includes(member.id))) throw new Error('it has members of the old group');
  };
  const failed = (error: unknown): never => violated('S11', `the restored group of ${name}: ${messageOf(error)}`);
  await world.complete(Promise.all(IDS.map(run)).catch(failed), { milliseconds: 120_000 });
  nodes.granted.add('restore');
}
