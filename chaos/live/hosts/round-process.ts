/**
 * Both ends of the process that plays a round inside the namespaces. It leads a process group with the nodes.
 * If either it or the command is killed, the other cleans up.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { HostsRound } from './hosts-round.ts';
import type { RoundOutcome, RoundPlan } from './hosts-round.ts';
import { CLIENT_HOST, Namespaces } from './namespaces.ts';

export const ROUND_COMMAND = 'hosts-round';

function killGroup(leader: number | undefined): void {
  try {
    if (leader !== undefined) process.kill(-leader, 'SIGKILL');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

export async function spawnRound(namespaces: Namespaces, plan: RoundPlan, signal: AbortSignal): Promise<RoundOutcome> {
  const [launcher, ...words] = namespaces.launcher(CLIENT_HOST);
  const program = [process.execPath, ...process.execArgv, ...process.argv.slice(1, 2)];
  const child = spawn(launcher, [...words, ...program, ROUND_COMMAND, namespaces.directory, JSON.stringify(plan)], {
    detached: true,
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  });
  const exited = once(child, 'exit');
  try {
    const messages = await Promise.race([once(child, 'message', { signal }), exited.then(() => null)]);
    if (messages === null) throw new Error(`the round exited with ${child.signalCode ?? `code ${child.exitCode}`}`);
    return messages[0] as RoundOutcome;
  } finally {
    killGroup(child.pid);
    await exited;
  }
}

export async function serveRound([directory = '', plan = '']: readonly string[]): Promise<void> {
  const namespaces = new Namespaces(directory);
  const round = new HostsRound(namespaces, JSON.parse(plan) as RoundPlan);
  const abandon = async (): Promise<void> => {
    namespaces.remove();
    await round.cluster.kill();
    namespaces.removeData();
    killGroup(process.pid);
  };
  if (!process.connected) return abandon();
  process.once('disconnect', () => void abandon());
  const outcome = await round.run();
  await round.cluster.kill();
  process.send?.(outcome);
}
