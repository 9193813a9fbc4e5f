/** A log that is upgraded repeatedly, while its commands decide whether `migrate` throws. No replica may stop or keep a trial (S14). */
import { present } from '../../raft/index.ts';
import type { Random } from '../../raft/index.ts';
import type { LogError } from '../../src/log/errors.ts';
import type { Machine } from '../../src/log/machine/index.ts';
import type { StateMachine } from '../../src/log/open-log.ts';
import { sleep } from '../../src/platform/ports/index.ts';
import { checked } from '../activity.ts';
import { isTransient } from './log-nodes.ts';
import type { LogNodes, LogUser, Process } from './log-nodes.ts';

interface State {
  version: number;
  hasBadRecord: boolean;
}

type Log = StateMachine<State, boolean, void>;

const RETRY_MS = 100;

export class FailingMigrations implements LogUser {
  readonly name = 'migrations';
  readonly #nodes: LogNodes;
  readonly #random: Random;

  constructor(nodes: LogNodes) {
    this.#nodes = nodes;
    this.#random = nodes.world.random.fork('migration times');
    nodes.users.push(this);
  }

  options({ node, ports }: Process): object {
    const machine: Machine<State, boolean, void> = {
      minVersion: 1,
      version: 1000,
      initial: () => ({ version: 1, hasBadRecord: false }),
      apply: (state, hasBadRecord, { version }) => {
        checked('S14');
        if (state.version !== version)
          this.#nodes.fail('S14', `node ${node} has a state of version ${state.version} at version ${version}`);
        state.hasBadRecord = hasBadRecord;
      },
      migrate: async (old) => {
        const state = old as State;
        state.version += 1;
        await sleep(ports.clock, this.#random.below(200));
        if (state.hasBadRecord) throw new Error('bad record');
        return state;
      },
    };
    return { machine, onDivergence: () => this.#nodes.fail('S14', `node ${node} differs from a peer`) };
  }

  opened(): void {}

  act(node: number, random: Random): void {
    const [nodes, roll] = [this.#nodes, random.below(8)];
    const process = nodes.process(node);
    const log = process?.logs.get(this.name) as Log | undefined;
    if (process === null || log === undefined) return;
    const failed = (error: LogError): void => {
      if (roll > 0 || error.code !== 'refused') {
        if (!isTransient(error) && nodes.isAlive(process))
          nodes.fail('S14', `a call failed on node ${node}: ${(error as Error).message}`);
      } else if ('cause' in error) nodes.granted.add('failed migration');
    };
    process.ports.clock.defer(() => {
      (roll === 0 ? log.upgrade(log.machineStatus().version + 1) : log.submit(roll < 4)).catch(failed);
    });
  }

  /** Once the data is corrected, the upgrade succeeds. */
  async check(): Promise<void> {
    const nodes = this.#nodes;
    const logs = nodes.numbers().map((node) => present(nodes.process(node)?.logs.get(this.name), 'a log') as Log);
    const upgrade = async (): Promise<void> => {
      for (const log of logs) await log.submit(false);
      await logs[0]?.upgrade(logs[0].machineStatus().version + 2);
      for (const log of logs) await log.submit(false);
    };
    const { clock } = present(nodes.process(present(nodes.numbers()[0], 'a node')), 'a process').ports;
    // Earlier calls may still be running, and may fill `maxPendingCalls`.
    const attempt = (): Promise<void> =>
      upgrade().catch(async (error: LogError) => {
        if (error.code === 'overloaded') await sleep(clock, RETRY_MS);
        else if (error.code !== 'timeout') throw error;
        return attempt();
      });
    await nodes.world.complete(attempt(), { milliseconds: 90_000 });
  }
}
