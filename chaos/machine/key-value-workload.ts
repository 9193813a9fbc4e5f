/** Random calls of the key-value example: puts, compare-and-set on the revisions seen last, and leases that are renewed or expire. */
import { keyValueMachine } from '../../examples/key-value/machine.js';
import type { Command, Result, State } from '../../examples/key-value/machine.js';
import { millis, present } from '../../raft/index.ts';
import type { Random } from '../../raft/index.ts';
import type { Machine, MachineSettings } from '../../src/log/machine/index.ts';
import type { RemoteLog } from '../../src/log/remote/index.ts';
import type { Handle, LogNodes, Process } from './log-nodes.ts';
import { MachineWorkload } from './machine-workload.ts';
import { Watcher } from './watcher.ts';

const KEYS = 4;
const invariant = ({ entries, leases }: State): boolean =>
  [...entries.values()].every(({ lease }) => lease === null || leases.has(lease));

/** Version 2 renames the keys and doubles the time of a lease. */
const SECOND_VERSION: Machine<State, Command, Result> = {
  version: 2,
  minVersion: 1,
  initial: () => keyValueMachine.initial(),
  migrate: (state) => {
    const { entries, leases } = state as State;
    return { leases, entries: new Map([...entries].map(([key, entry]) => [`/${key}`, entry])) };
  },
  apply(state, command, context) {
    if (context.version === 1) return keyValueMachine.apply(state, command, context);
    const changes = {
      ...('key' in command && { key: `/${command.key}` }),
      ...('ttl' in command && { ttl: 2 * command.ttl }),
    };
    return keyValueMachine.apply(state, { ...command, ...changes }, context);
  },
};

export interface KeyValueShape {
  /** Bytes added to some values and entries. */
  readonly padding: number;
  /** 1: the first store is deployed and upgraded to a second version. */
  readonly upgrades: number;
  /** One `apply` in 50 takes this long. */
  readonly stallMs: number;
  /** One snapshot in 4 blocks its node's event loop for this long. */
  readonly blockMs: number;
}

export class KeyValueWorkload extends MachineWorkload<State, Command, Result> {
  readonly #padding: number;
  readonly #stallMs: number;
  readonly #blockMs: number;
  readonly #revisions = new Map<string, number>();
  readonly #watchers = new Map<number, Watcher>();
  #lease = 0;
  #probes = 0;

  constructor(
    nodes: LogNodes,
    name: string,
    settings: MachineSettings,
    { padding, upgrades, stallMs, blockMs }: KeyValueShape,
  ) {
    const code = upgrades > 0 ? { machine: SECOND_VERSION, previous: keyValueMachine } : { machine: keyValueMachine };
    super(nodes, name, { ...code, invariant }, { ...settings, acceptChangedOutcomes: false });
    this.#padding = padding;
    this.#stallMs = stallMs;
    this.#blockMs = blockMs;
  }

  override options(process: Process): ReturnType<MachineWorkload<State, Command, Result>['options']> {
    const { machine, ...settings } = super.options(process);
    const random = this.nodes.world.random.fork(`${this.name} ${process.name}`);
    const stall = (): Promise<void> =>
      new Promise((resume) => process.ports.clock.setTimer(millis(this.#stallMs), resume));
    const apply: typeof machine.apply = (...call) =>
      this.#stallMs > 0 && random.below(50) === 0 ? stall().then(() => machine.apply(...call)) : machine.apply(...call);
    const capture = async (state: State): Promise<State> => {
      // A block is a fault that can outlast a call's timeout, and a probe checks the group without faults.
      if (random.below(4) === 0 && this.#probes === 0) await this.nodes.machine(process.node).block(this.#blockMs);
      return state;
    };
    return { ...settings, machine: { ...machine, apply, ...(this.#blockMs > 0 && { capture }) } };
  }

  override opened(process: Process, log: Handle): void {
    if (process.isRemote === true || process.node === 1)
      this.#watchers.set(
        process.node,
        new Watcher(this.nodes, process, log as Handle & RemoteLog, () => this.newest()),
      );
  }

  override async probe(node: number): Promise<boolean> {
    this.#probes += 1;
    if (!(await super.probe(node).finally(() => (this.#probes -= 1)))) return false;
    await this.#watchers.get(node)?.reaches(this.newest());
    return true;
  }

  /** Makes one random call. */
  act(node: number, random: Random, abortMs: number | undefined): Promise<unknown> {
    const roll = random.below(40);
    if (roll >= 38 && this.nodes.clients.has(node)) this.#loseResponses(node, random);
    if (roll < 14 && this.nodes.clients.has(node)) return this.query(node, false);
    if (roll === 0) return this.snapshot(node);
    if (roll === 13) return this.backup(node, { kind: 'backup' });
    if (roll < 14) return this.query(node, roll < 4);
    const command = this.#draw(random);
    const write = this.submit(node, { command }, abortMs, ({ lease, revision }) => {
      if (command.op === 'grant') this.#lease = lease ?? 0;
      if ('key' in command) this.#revisions.set(command.key, revision ?? 0);
    });
    return roll < 26 ? this.readAround(write, random, (reader) => this.query(reader, false, roll < 18)) : write;
  }

  /** Resets the client's connections within their next response. Random faults rarely hit the moment between a commit and its reply. */
  #loseResponses(client: number, random: Random): void {
    const { nodes } = this;
    const machine = nodes.clientMachine(present(nodes.clients.get(client), 'a client').name);
    for (const node of nodes.numbers())
      nodes.world.network.cut(nodes.machine(node), machine, 'reset', 1 + random.below(8), null);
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
