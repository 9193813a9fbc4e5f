/**
 * Profiles: which faults a swarm is drawn from, and what of a run's shape is fixed for it.
 *
 * | profile      | what it is for                                                                                       |
 * |--------------|------------------------------------------------------------------------------------------------------|
 * | default      | everything that keeps the promise, some of it in each run; queues or adapters in five runs of eight  |
 * | basic        | three nodes, one topic, crashes and network partitions: a short run with a readable timeline         |
 * | network      | partitions, slow and lossy links only: elections and replication                                     |
 * | disk         | slow, full, failing and damaged disks, deaths in the middle of disk operations                       |
 * | clock        | clocks that run wrong, and pauses                                                                    |
 * | membership   | voters changed, disks replaced, nodes away for long, more brokers than voters                        |
 * | transactions | transactions, consume-transform-produce, producers that must not repeat themselves, groups           |
 * | powerloss    | machines without power, one or all, under both flush modes                                           |
 * | upgrade      | rolling restarts, kills and slow links while the feature level is raised from the floor              |
 * | queues       | the default faults, always with the queue workload                                                   |
 * | adapters     | always with the adapter workload; faults of processes, networks, disks and clocks                    |
 * | jobs         | like adapters, with only the scenarios of the job features                                           |
 * | tiered       | the default faults and those of the store, always with tiered topics                                 |
 * | machines     | three machines of two workers: power losses take a machine, replicas move between its workers        |
 * | beyond       | more damage at once than the promise bears: nothing is lost in silence, and nobody is given wrong records |
 */
import type { WorkloadShape } from '../workload/index.ts';
import { namesOf } from './faults.ts';
import type { FaultName } from './faults.ts';

export interface Profile {
  readonly faults: readonly FaultName[];
  /** In every run, whatever else is drawn. */
  readonly always: readonly FaultName[];
  readonly workload: Partial<WorkloadShape>;
  /** The budget is no limit; only what must hold even then is checked. */
  readonly beyond?: true;
}

const ALL: readonly FaultName[] = [
  ...namesOf('process'),
  ...namesOf('life'),
  ...namesOf('network'),
  ...namesOf('disk'),
  ...namesOf('damage'),
  ...namesOf('clock'),
  ...namesOf('recipes'),
  ...namesOf('voters'),
];

/** Faults of processes, connections, working disks and one clock. Damage to logs is below the adapters, and other seeds cover it. */
const ADAPTER_FAULTS: readonly FaultName[] = [
  ...namesOf('process'),
  ...namesOf('network').filter((name) => name !== 'bit-flips'),
  'kill-at-event',
  'kill-in-shutdown',
  'power-at-disk',
  'replace-disk',
  'slow-disk',
  'stall-disk',
  'failed-sync',
  'full-disk',
  'wrong-clock',
];

const BASIC_FAULTS: readonly FaultName[] = ['kill-leader', 'isolate-controller'];

export const PROFILES = {
  default: { faults: ALL, always: [], workload: {} },
  basic: {
    faults: BASIC_FAULTS,
    always: BASIC_FAULTS,
    workload: {
      phases: { kind: 'always-busy' },
      segmentBytes: null,
      main: { partitions: 2, replicas: 3, minInsync: null, denseIndex: false },
      writers: 2,
      everyMs: 50,
      restMs: 40,
      padding: 0,
      quorumTopic: false,
      sparse: false,
      fragile: null,
      trimmed: null,
      bursts: false,
      wanderers: 0,
      watchers: false,
      members: 0,
      admins: 0,
      sequenced: 0,
      rude: false,
    },
  },
  network: { faults: [...namesOf('network'), 'pause', 'slow-leader', 'double-failover'], always: [], workload: {} },
  disk: {
    faults: [...namesOf('disk'), ...namesOf('damage'), 'kill-at-disk', 'exit-in-recovery', 'power-loss', 'kill'],
    always: [],
    workload: {},
  },
  clock: { faults: [...namesOf('clock'), 'pause', 'kill-leader', 'isolate'], always: ['clock-rate'], workload: {} },
  membership: {
    faults: [
      ...namesOf('voters'),
      'replace-disk',
      'twin',
      'damage-journal',
      'kill',
      'kill-controller',
      'stop',
      'isolate',
      'power-loss',
      'stale-join',
    ],
    always: ['damage-journal'],
    workload: {},
  },
  transactions: {
    faults: [...namesOf('process'), ...namesOf('network')],
    always: [],
    workload: { bursts: true, members: 2, transactions: 2, transformers: true, heartbeaters: 3 },
  },
  powerloss: {
    faults: [
      'power-loss',
      'power-loss-all',
      'lose-rack',
      'part-kill',
      'stale-join',
      'kill-at-disk',
      'slow-disk',
      'isolate',
    ],
    always: ['power-loss-all'],
    workload: {},
  },
  beyond: {
    faults: [
      ...namesOf('damage'),
      ...namesOf('deceit'),
      ...namesOf('beyond'),
      'replace-disk',
      'power-loss-all',
      'kill-all',
      'kill',
      'isolate',
    ],
    always: ['damage-several'],
    workload: {
      // What is broken has no long calm: it would try again and again for hours.
      phases: { kind: 'always-busy' },
      members: 0,
      admins: 0,
      racers: 0,
      moves: false,
      sequenced: 0,
      bursts: false,
      fragile: null,
      trimmed: null,
      transactions: 0,
      transformers: false,
      heartbeaters: 0,
      compacted: null,
    },
    beyond: true,
  },
  queues: { faults: ALL, always: [], workload: {} },
  tiered: {
    faults: ALL,
    always: [],
    // These clients never meet a tier. Default seeds with tiering have them.
    workload: {
      quorumTopic: false,
      compacted: null,
      coordinatorLogs: null,
      admins: 0,
      heartbeaters: 0,
      migrants: 0,
      rude: false,
      patient: false,
    },
  },
  adapters: { faults: ADAPTER_FAULTS, always: ['stop'], workload: {} },
  jobs: { faults: ADAPTER_FAULTS, always: ['stop'], workload: {} },
  machines: {
    faults: [...ADAPTER_FAULTS, ...namesOf('machines'), 'change-voters', 'crash-loop', 'out-of-memory'],
    always: ['power-loss', 'kill'],
    workload: { moves: true, phases: { kind: 'always-busy' } },
  },
  upgrade: { faults: ['stop', 'rolling-restart', 'kill', 'slow-network'], always: ['rolling-restart'], workload: {} },
} as const satisfies Readonly<Record<string, Profile>>;

/** Whether runs of this profile damage more than the promise bears. */
export function isBeyond(name: ProfileName): boolean {
  const profile: Profile = PROFILES[name];
  return profile.beyond === true;
}

export type ProfileName = keyof typeof PROFILES;
export const PROFILE_NAMES = Object.keys(PROFILES) as readonly ProfileName[];
