/** One process of the large-state scenario: a key-value store on `flotilla/log`, driven by calls from its parent. */
import { openLog } from '../../src/log/index.ts';

export const VALUE_BYTES = 1024;
const WRITERS = 16;

export interface ReplicaOptions {
  readonly id: number;
  readonly directory: string;
  readonly voters: readonly string[];
  readonly listen: string;
  readonly capture: boolean;
}

export interface Load {
  readonly commands: number;
  readonly seconds: number;
  readonly longestMs: number;
}

type State = Map<number, string>;
/** `fill` makes the values itself, so that building the state takes seconds. */
type Command = { readonly fill: number } | { readonly key: number; readonly value: string };

function apply(state: State, command: Command): void {
  if ('key' in command) return void state.set(command.key, command.value);
  const value = Buffer.alloc(VALUE_BYTES);
  for (let count = 0; count < command.fill; count += 1)
    state.set(state.size, value.fill(`${state.size},`).toString('latin1'));
}

async function open({ capture, ...options }: ReplicaOptions) {
  const emptyRss = process.memoryUsage.rss();
  const machine = {
    initial: (): State => new Map(),
    apply,
    ...(capture && { capture: (state: State): State => new Map(state) }),
  };
  const log = await openLog({ ...options, machine, timeoutMs: 600_000 });
  let finishLoad = (): Promise<Load> => Promise.reject(new Error('no load is running'));
  return {
    async fill(values: number): Promise<void> {
      for (let left = values; left > 0; left -= 2000) await log.submit({ fill: Math.min(left, 2000) });
    },
    startLoad(): void {
      const started = performance.now();
      let [running, commands, longestMs] = [true, 0, 0];
      const writers = Array.from({ length: WRITERS }, async (_, key) => {
        while (running) {
          const sent = performance.now();
          await log.submit({ key, value: String(commands++).padEnd(200) });
          longestMs = Math.max(longestMs, performance.now() - sent);
        }
      });
      finishLoad = async () => {
        running = false;
        await Promise.all(writers);
        return { commands, longestMs, seconds: (performance.now() - started) / 1000 };
      };
    },
    finishLoad: () => finishLoad(),
    snapshot: () => log.snapshot(),
    addVoter: (member: string) => log.addVoter(member),
    keys: () => log.query((state) => state.size),
    status: () => log.status(),
    /** Above the process before it opened the log. */
    peakBytes: () => process.resourceUsage().maxRSS * 1024 - emptyRss,
    close: () => log.close(),
  };
}

export type Replica = Awaited<ReturnType<typeof open>>;

/** Answers one call at a time. A call that fails ends the process, which the parent reports. */
export function serveReplica(options: ReplicaOptions): void {
  const opened = open(options);
  process.on('disconnect', () => process.exit());
  process.on('message', ([name, argument]: [keyof Replica, never]) => {
    void opened.then(async (replica) => process.send?.({ result: await replica[name](argument) }));
  });
}
