/** Watches the number of applied commands. It must start at the present, only rise, and reach every command in the end (S3). */
import type { RemoteLog } from '../../src/log/remote/index.ts';
import { sleep } from '../../src/platform/ports/index.ts';
import { isTransient } from './log-nodes.ts';
import type { LogNodes, Process } from './log-nodes.ts';

const POLL_MS = 50;

export class Watcher {
  readonly #process: Process;
  #index = -1;

  /** `newest` returns the highest index that any call has returned. */
  constructor(nodes: LogNodes, process: Process, log: Pick<RemoteLog, 'watch'>, newest: () => number) {
    this.#process = process;
    const { clock } = process.ports;
    const watch = async (): Promise<void> => {
      let least = newest();
      for await (const index of log.watch<number>('index')) {
        if (index < least)
          nodes.fail('S3', `a watch on ${process.name} shows command ${index}, but must be at ${least} or later`);
        this.#index = index;
        least = index + 1;
        if (index % 7 === 0) await sleep(clock, 4 * POLL_MS);
      }
    };
    const failed = (error: unknown): void => {
      if (!nodes.isAlive(process) || process.isStopping) return;
      if (!isTransient(error)) return nodes.world.fail(error);
      void sleep(clock, POLL_MS).then(watch).catch(failed);
    };
    watch().catch(failed);
  }

  async reaches(index: number): Promise<void> {
    while (this.#index < index) await sleep(this.#process.ports.clock, POLL_MS);
  }
}
