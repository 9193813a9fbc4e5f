/**
 * One node between two things that happen to it, and how it is set up.
 *
 * Never changed: a turn (node-turn.ts) makes the next one. Random choices are no choices here: every draw is the least, except that
 * progress ids differ by life, and term jumps by node and life.
 */
import type { CoreState, GroupConfig, NodeId, Persist, Policy, Random, Voter } from '../../raft/index.ts';
import { byteCount, createCore, directoryId, incarnation, millis, nodeId } from '../../raft/index.ts';
import { ID_MARGINS } from '../../src/cluster/metadata/index.ts';
import { freshDisk, type NodeDisk, recover } from './node-disk.ts';

export const NODES: readonly NodeId[] = [nodeId(1), nodeId(2), nodeId(3)];

export interface Unflushed {
  readonly persist: Persist;
  readonly values: readonly number[];
}

export interface LocalState {
  readonly policy: Policy;
  readonly node: NodeId;
  readonly core: CoreState;
  /** Number of the process, from 1: its incarnation. */
  readonly life: number;
  /** The last process that its data directory remembers. */
  readonly knownLife: number;
  /** It has crashed. `life` and `core` are those with which it will start. */
  readonly down: boolean;
  readonly memory: NodeDisk;
  readonly disk: NodeDisk;
  readonly unflushed: readonly Unflushed[];
  /** The disk does not answer until it is released. */
  readonly stalled: boolean;
  /** Election timeouts that it may still have. */
  readonly timeouts: number;
}

/** The least number of terms that an election skips after the comparison wait has expired. */
export const TERM_MARGIN = ID_MARGINS.term;

const VOTERS: readonly Voter[] = NODES.map((node) => ({ node, directory: directoryId(`d${node}`) }));

/** The directory of `node`, for ever. */
export function directoryOf(node: NodeId): Voter['directory'] {
  return directoryId(`d${node}`);
}

/** The same for all nodes: an incarnation is only ever compared beside its node. */
export function incarnationOf(life: number): GroupConfig['incarnation'] {
  return incarnation(`life ${life}`);
}

function drawOf(node: NodeId, life: number, bound: number): number {
  if (bound === 2 ** 20) return life;
  // The product draws the jump so that two elections are unlikely to share a term.
  return bound === TERM_MARGIN ? (life * NODES.length + node) * 10 : 0;
}

function fixedRandom(node: NodeId, life: number): Random {
  return {
    below: (bound) => Math.min(bound - 1, drawOf(node, life, bound)),
    fraction: () => 0,
    bytes: (length) => new Uint8Array(length),
    fork: () => fixedRandom(node, life),
  };
}

function configOf(policy: Policy, node: NodeId, life: number): GroupConfig {
  return {
    policy,
    self: { node, directory: directoryOf(node) },
    incarnation: incarnationOf(life),
    random: fixedRandom(node, life),
    heartbeat: millis(200),
    electionTimeoutMin: millis(600),
    electionTimeoutMax: millis(1200),
    // Any timeout outlasts it.
    compareWait: millis(600),
    uncomparedTermMargin: TERM_MARGIN,
    lagMax: millis(10_000),
    appendBytesMax: byteCount(200),
    inflightBytesMax: byteCount(400),
    inflightAppendsMax: 2,
    snapshotChunkBytesMax: byteCount(0),
  };
}

/** A node that starts on `disk`. Time begins at 0 in each life: only ages count. */
export function startLife(state: Omit<LocalState, 'core' | 'memory' | 'unflushed' | 'stalled'>): LocalState {
  const { policy, node, life, disk } = state;
  const recovered = { ...recover(disk, policy === 'quorum' ? VOTERS : []), restarted: life > 1 };
  const core = createCore(configOf(policy, node, life), recovered, millis(0));
  return { ...state, core, memory: disk, unflushed: [], stalled: false };
}

export function firstLife(policy: Policy, node: NodeId, timeouts: number): LocalState {
  return startLife({ policy, node, life: 1, knownLife: 1, down: false, disk: freshDisk(policy), timeouts });
}
