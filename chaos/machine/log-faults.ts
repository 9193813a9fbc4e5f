/**
 * The faults of embedded logs: those of the broker that need no knowledge of it, and some that aim at leaders, members and files.
 */
import type { GroupRequest } from '../cluster/index.ts';
import { CLOCK_FAULTS } from '../nemesis/clock-faults.ts';
import { DISK_FAULTS } from '../nemesis/disk-faults.ts';
import { duration, isolate, kill, losePower, pick, running } from '../nemesis/harm.ts';
import type { NodeFaultContext } from '../nemesis/index.ts';
import { damagingBit } from '../nemesis/journal-damage.ts';
import { LIFE_FAULTS } from '../nemesis/life-faults.ts';
import { NETWORK_FAULTS } from '../nemesis/network-faults.ts';
import { PROCESS_FAULTS } from '../nemesis/process-faults.ts';
import { ROLLBACK_FAULTS } from '../nemesis/rollback-faults.ts';
import type { Deed } from '../schedule/index.ts';
import type { LogNodes } from './log-nodes.ts';

type Context = NodeFaultContext & { readonly cluster: LogNodes; readonly budget: LogBudget };

/** One node per run may lose data, as long as three voters remain that nobody has asked to remove. */
export class LogBudget {
  readonly #voters: Set<number>;
  #victim: number | null;

  constructor(voters: readonly number[], victim: number | null = null) {
    this.#victim = victim;
    this.#voters = new Set(voters);
  }

  /** Every write is synced before it counts. */
  mayLosePower(): boolean {
    return true;
  }

  mayWipe(node: number): boolean {
    if (this.#voters.size >= 3) this.#victim ??= node;
    return this.#victim === node;
  }

  maySpoil(node: number): boolean {
    return this.mayWipe(node);
  }

  mayFailLog(node: number): boolean {
    return this.mayWipe(node);
  }

  mayReplace(node: number): boolean {
    return this.#victim === node;
  }

  mayRemoveVoter(node: number): boolean {
    if (this.#victim !== null && this.#voters.has(node) && this.#voters.size <= 3) return false;
    this.#voters.delete(node);
    return true;
  }
}

function leader({ cluster, random }: Context): number | null {
  return pick(
    random,
    cluster.numbers().filter((node) => cluster.leaderships(node).length > 0),
  );
}

function pauseLeader(context: Context): void {
  const { act, later, random } = context;
  const node = leader(context);
  if (node !== null && act({ kind: 'pause', node }))
    later(duration(random, 500, 4000), () => act({ kind: 'resume', node }));
}

function ask({ cluster, random, budget, act }: Context, request: GroupRequest['request']): void {
  const node = pick(random, cluster.numbers());
  const via = pick(random, running(cluster));
  const log = pick(
    random,
    cluster.users.filter((user) => request === 'transfer' || user.hasFixedVoters !== true),
  )?.name;
  if (node === null || via === null || log === undefined || (request === 'remove' && !budget.mayRemoveVoter(node)))
    return;
  act({ kind: 'request', request, log, node, via });
}

/** Damages one file or the store of a node that is down. */
function damage(
  { cluster, random, budget, act, restart }: Context,
  place: 'log' | 'snapshot' | 'journal' | 'store',
): void {
  const node = cluster.isWhole() ? pick(random, running(cluster)) : null;
  if (node === null) return;
  const { disk } = cluster.machine(node);
  const paths = disk
    .paths()
    .filter((each) => (place === 'journal' ? each.includes('/journal/') : each.endsWith(`.${place}`)));
  const path = pick(random, paths) ?? '/data/meta';
  const bytes = disk.durableBytes(path) ?? new Uint8Array(0);
  const deeds: Deed[] = [];
  if (place === 'store') {
    deeds.push({ kind: 'damage-store', node, path }, { kind: 'delete-tree', node, path });
  } else if (place === 'journal') {
    // Damage to the journal's last records cannot be told from a torn write.
    const bit = damagingBit(bytes, random);
    if (bit !== null) deeds.push({ kind: 'flip-bit', node, path, bit });
  } else if (bytes.length > 0) {
    deeds.push({ kind: 'flip-bit', node, path, bit: random.below(bytes.length * 8) });
    deeds.push({ kind: 'cut-file', node, path, size: random.below(bytes.length) }, { kind: 'delete-file', node, path });
  }
  const deed = pick(random, deeds);
  if (deed === null || !budget.mayWipe(node) || !act({ kind: 'kill', node })) return;
  act(deed);
  restart(node, duration(random, 20, 1000));
}

const { 'kill-leader': _leader, 'kill-controller': _controller, ...PROCESS } = PROCESS_FAULTS;
const { reconfigure: _reconfigure, twin: _twin, ...LIFE } = LIFE_FAULTS;
const {
  'isolate-controller': _isolate,
  'controller-only': _only,
  'clients-reach-one': _clients,
  ...NETWORK
} = NETWORK_FAULTS;

export const LOG_FAULTS = {
  ...PROCESS,
  ...LIFE,
  ...NETWORK,
  ...DISK_FAULTS,
  ...CLOCK_FAULTS,
  ...ROLLBACK_FAULTS,
  'kill-leader': (context: Context): void => kill(context, leader(context)),
  'isolate-leader': (context: Context): void => isolate(context, leader(context)),
  'pause-leader': pauseLeader,
  'power-loss-leader': (context: Context): void => {
    const node = leader(context);
    if (node !== null) losePower(context, node);
  },
  transfer: (context: Context): void => ask(context, 'transfer'),
  'add-voter': (context: Context): void => ask(context, 'add-voter'),
  'add-learner': (context: Context): void => ask(context, 'add-learner'),
  'remove-voter': (context: Context): void => ask(context, 'remove'),
  'damage-segment': (context: Context): void => damage(context, 'log'),
  'damage-snapshot': (context: Context): void => damage(context, 'snapshot'),
  'damage-journal': (context: Context): void => damage(context, 'journal'),
  'damage-store': (context: Context): void => damage(context, 'store'),
} as const;

export type LogFaultName = keyof typeof LOG_FAULTS;
export const LOG_FAULT_NAMES = Object.keys(LOG_FAULTS) as readonly LogFaultName[];
