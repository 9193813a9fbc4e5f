/** Random calls of the key-value example: puts, compare-and-set on the revisions seen last, and leases that are renewed or expire. */
import { keyValueMachine } from '../../examples/key-value/machine.js';
import type { Command, Result, State } from '../../examples/key-value/machine.js';
import type { Random } from '../../raft/index.ts';
import type { MachineSettings } from '../../src/log/machine/index.ts';
import type { LogNodes } from './log-nodes.ts';
import { MachineWorkload } from './machine-workload.ts';

const KEYS = 4;
const invariant = ({ entries, leases }: State): boolean =>
  [...entries.values()].every(({ lease }) => lease === null || leases.has(lease));

export class KeyValueWorkload extends MachineWorkload<State, Command, Result> {
  readonly #padding: number;
  readonly #revisions = new Map<string, number>();
  #lease = 0;

  constructor(nodes: LogNodes, name: string, settings: MachineSettings, padding: number) {
    super(nodes, name, { machine: keyValueMachine, invariant }, settings);
    this.#padding = padding;
  }

  /** Makes one random call. */
  act(node: number, random: Random, abortMs: number | undefined): Promise<unknown> {
    const roll = random.below(40);
    if (roll === 0) return this.snapshot(node);
    if (roll < 14) return this.query(node, roll < 4);
    const command = this.#draw(random);
    return this.submit(node, { command }, abortMs, ({ lease, revision }) => {
      if (command.op === 'grant') this.#lease = lease ?? 0;
      if ('key' in command) this.#revisions.set(command.key, revision ?? 0);
    });
  }

  #draw(random: Random): Command {
    const key = `k${random.below(KEYS)}`;
    const value = `${this.calls.length}${'.'.repeat(key === 'k0' ? this.#padding : 0)}`;
    const ifRevision = this.#revisions.get(key) ?? 0;
    const lease = this.#lease;
    const commands: readonly Command[] = [
      { op: 'put', key, value },
      { op: 'put', key, value, ifRevision },
      { op: 'put', key, value, ifRevision },
      { op: 'put', key, value, lease },
      { op: 'delete', key, ifRevision },
      { op: 'grant', ttl: 50 + random.below(2000) },
      { op: random.below(4) === 0 ? 'revoke' : 'renew', lease },
    ];
    return commands[random.below(commands.length)] ?? { op: 'tick' };
  }
}
