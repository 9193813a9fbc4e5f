/** Three processes with one `flotilla/log` state machine: its rate and its latency. */
import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { present } from '../../../raft/index.ts';
import type { Tasks } from './member.ts';
import type { Rig, Speed } from './speed.ts';

const IDS = [1, 2, 3];
const CLIENT = 0;

function response<Result>(child: ChildProcess): Promise<Result> {
  return new Promise((resolve, reject) => {
    const onExit = (): void => reject(new Error('a member has exited'));
    child.once('exit', onExit);
    child.once('message', ({ result }: { result: Result }) => {
      child.off('exit', onExit);
      resolve(result);
    });
  });
}

class Group {
  readonly #rig: Rig;
  readonly #members = new Map<number, ChildProcess>();

  constructor(rig: Rig) {
    this.#rig = rig;
  }

  async start(ids: readonly number[]): Promise<void> {
    const { directory, ports, processes } = this.#rig;
    const voters = IDS.map((id) => `${id}@127.0.0.1:${ports[id]}`);
    const start = (id: number): Promise<null> => {
      const args = [
        present(process.argv[1], 'this program'),
        id === CLIENT ? 'client' : 'member',
        String(id),
        join(directory, `n${id}`),
      ];
      const child = processes.start(process.execPath, [...args, ...voters], ['ignore', 'inherit', 'inherit', 'ipc']);
      this.#members.set(id, child);
      return response(child);
    };
    await Promise.all(ids.map(start));
  }

  run<Task extends keyof Tasks>(id: number, task: Task, seconds = 0): Promise<Awaited<ReturnType<Tasks[Task]>>> {
    const child = present(this.#members.get(id), 'a member');
    child.send([task, seconds]);
    return response(child);
  }

  async leader(): Promise<number> {
    return present(await this.run(1, 'leader'), 'a leader');
  }
}

export async function flotilla(rig: Rig): Promise<Speed> {
  const group = new Group(rig);
  await group.start(IDS);
  return group.run(await group.leader(), 'speed', rig.seconds);
}

export async function flotillaRemote(rig: Rig): Promise<Speed> {
  const group = new Group(rig);
  await group.start(IDS);
  await group.start([CLIENT]);
  return group.run(CLIENT, 'speed', rig.seconds);
}
