/** A member or the remote client of a benchmarked `flotilla/log` group. It runs the tasks that its parent sends. */
import { connectLog, openLog } from '../../../src/log/index.ts';
import type { RemoteLog } from '../../../src/log/index.ts';
import type { Speed } from './speed.ts';

const WINDOW = 2000;
const TEXT = 'x'.repeat(200);

interface Command {
  readonly from: number;
  readonly text: string;
}

export async function runMember(id: number, directory: string, voters: readonly string[]): Promise<void> {
  const log = await openLog({
    id,
    directory,
    voters,
    machine: {
      initial: (): Record<number, number> => ({}),
      apply: (counts, { from }: Command) => (counts[from] = (counts[from] ?? 0) + 1),
    },
  });
  serveTasks(id, log, await log.query((counts) => counts[id] ?? 0), () => log.query(() => log.leadership().leader));
}

export async function runClient(id: number, voters: readonly string[]): Promise<void> {
  const log = await connectLog<Command, number>({ servers: voters.map((voter) => voter.replace(/^\d+@/, '')) });
  serveTasks(id, log, 0, () => Promise.resolve(null));
}

function serveTasks(
  id: number,
  log: Pick<RemoteLog<Command, number>, 'submit'>,
  applied: number,
  leader: Tasks['leader'],
): void {
  let sent = applied;
  const submit = async (): Promise<void> => {
    const expected = (sent += 1);
    const count = await log.submit({ from: id, text: TEXT });
    if (count !== expected) throw new Error(`command ${expected} of node ${id} was applied as number ${count}`);
  };
  const pipelined = async (seconds: number): Promise<number> => {
    const [started, before] = [performance.now(), sent];
    const lane = async (): Promise<void> => {
      while (performance.now() - started < seconds * 1000) await submit();
    };
    await Promise.all(Array.from({ length: WINDOW }, lane));
    return ((sent - before) * 1000) / (performance.now() - started);
  };
  const oneByOne = async (seconds: number): Promise<number[]> => {
    const latencies: number[] = [];
    for (const started = performance.now(); performance.now() - started < seconds * 1000;) {
      const before = performance.now();
      await submit();
      latencies.push(performance.now() - before);
    }
    return latencies;
  };
  const round = async (seconds: number): Promise<Speed> => ({
    rate: await pipelined(seconds),
    latencies: await oneByOne(seconds),
  });
  const tasks: Tasks = {
    leader,
    speed: (seconds) => round(seconds).then(() => round(seconds)),
  };
  process.on('message', ([task, seconds]: [keyof Tasks, number]) => {
    void tasks[task](seconds).then((result) => process.send?.({ result }));
  });
  process.on('disconnect', () => process.exit(0));
  process.send?.({ result: null });
}

export interface Tasks {
  readonly leader: (seconds: number) => Promise<number | null>;
  readonly speed: (seconds: number) => Promise<Speed>;
}
