/** What each move of `move.ts` does to a world. Every function returns false if the move is not possible. */
import { isDeepStrictEqual } from 'node:util';
import type { NodeId } from '../../raft/index.ts';
import { isFenced, type Request } from './controller.ts';
import { Broken } from './ghost.ts';
import { NODES } from './local-state.ts';
import type { Move } from './move.ts';
import { freshDisk, reportOf } from './node-disk.ts';
import { BEAT, ELECTION, LAG } from './turn-book.ts';
import { BUDGET_MAX, type World, type WorldParts } from './world-parts.ts';

/** Nodes that exchange more messages than this without a timer never stop. */
const EXCHANGE_MAX = 200;
/** The first round starts the comparison wait, and the second ends it. A node with an old term needs one more. */
const ELECTION_ROUNDS = 3;

type Maker = (parts: WorldParts, world: World, move: Move) => boolean;

const MAKERS: Readonly<Record<Move['kind'], Maker>> = {
  deliver: (parts, world, { node, to, at }) => parts.deliver(world, node, to, at),
  drain: (parts, world, { node, to }) => drain(parts, world, node, to),
  exchange: (parts, world, { node, to }) => exchange(parts, world, [node, to]),
  timeout: (parts, world, { node }) => timeOut(parts, world, node),
  campaign,
  election,
  propose,
  reboot: (parts, world, { node }) => reboot(parts, world, node, false),
  'reboot-kept': (parts, world, { node }) =>
    parts.node(world, node).unflushed.length > 0 && reboot(parts, world, node, true),
  stop: (parts, world, { node }) =>
    !parts.node(world, node).down && parts.spend(world, 'crashes') && stop(parts, world, node),
  start: (parts, world, { node }) => parts.node(world, node).down && start(parts, world, node),
  outage,
  'long-outage': (parts, world, move) => outage(parts, world, move) && expireWait(parts, world, move),
  copy,
  rollback,
  part,
  release: (parts, world, { node }) => parts.node(world, node).stalled && parts.turn(world, node, { kind: 'release' }),
  appoint: (parts, world, { node }) => intervene(parts, world, { kind: 'appoint', node }),
  fence: (parts, world, { node }) => intervene(parts, world, { kind: 'fence', nodes: [node] }),
  unfence,
  adopt: (parts, world) => parts.decide(world, { kind: 'adopt' }),
  expire: (parts, world) => parts.decide(world, { kind: 'expire' }),
  apply: (parts, world, { node }) => parts.apply(world, node),
  lag: (parts, world, { node }) =>
    leads(parts, world, node) && parts.spend(world, 'lags') && pass(parts, world, node, LAG, false),
  beat: (parts, world, { node }) =>
    leads(parts, world, node) && parts.node(world, node).timeouts > 0 && pass(parts, world, node, BEAT, true),
};

/** Changes `world` in place, even if it returns false. Throws {@link Broken}. */
export function makeMove(parts: WorldParts, world: World, move: Move): boolean {
  const make = MAKERS[move.kind];
  if (!move.stalled) return make(parts, world, move);
  const node = move.kind === 'deliver' || move.kind === 'drain' ? move.to : move.node;
  if (parts.node(world, node).stalled || !parts.spend(world, 'stalls')) return false;
  parts.turn(world, node, { kind: 'stall' });
  return make(parts, world, move) && parts.node(world, node).unflushed.length > 0;
}

function leads(parts: WorldParts, world: World, node: NodeId): boolean {
  return parts.node(world, node).core.role.kind === 'leader';
}

function without(node: NodeId): readonly NodeId[] {
  return NODES.filter((other) => other !== node);
}

/** Delivers what is in flight now, but not what it causes. */
function drain(parts: WorldParts, world: World, from: NodeId, to: NodeId): boolean {
  const count = parts.queue(world, from, to).length;
  for (let done = 0; done < count; done += 1) parts.deliver(world, from, to);
  return count > 0;
}

/** Delivers messages among `nodes` until none is left, or until `isOver`. */
function exchange(parts: WorldParts, world: World, nodes: readonly NodeId[], isOver?: () => boolean): boolean {
  const deliverOne = (): boolean =>
    nodes.some((from) => nodes.some((to) => from !== to && parts.deliver(world, from, to)));
  let delivered = 0;
  while (isOver?.() !== true && deliverOne()) {
    delivered += 1;
    if (delivered > EXCHANGE_MAX) throw new Broken(`nodes ${nodes.join(', ')} exchange messages without end`);
  }
  return delivered > 0;
}

/** Time passes everywhere, and `node` looks at its clock. `timeout`: it is charged one of its timeouts. */
function pass(parts: WorldParts, world: World, node: NodeId, jump: number, timeout: boolean): true {
  for (const other of NODES) if (other !== node) parts.turn(world, other, { kind: 'pass', jump });
  return parts.turn(world, node, { kind: 'tick', jump, timeout });
}

function timeOut(parts: WorldParts, world: World, node: NodeId): boolean {
  const { timeouts, down } = parts.node(world, node);
  return timeouts > 0 && !down && !leads(parts, world, node) && pass(parts, world, node, ELECTION, true);
}

function campaign(parts: WorldParts, world: World, { node, to }: Move): boolean {
  if (!timeOut(parts, world, node)) return false;
  exchange(parts, world, [node, to], () => leads(parts, world, node));
  return true;
}

function election(parts: WorldParts, world: World, { node, to }: Move): boolean {
  const voters = node === to ? [node, ...without(node)] : [node, to];
  if (voters.some((voter) => parts.node(world, voter).down || leads(parts, world, voter))) return false;
  return timeOut(parts, world, node) && elect(parts, world, voters);
}

/** The first of `voters` has timed out. They go on timing out in turn until one leads. */
function elect(parts: WorldParts, world: World, voters: readonly NodeId[]): true {
  const isOver = (): boolean => voters.some((voter) => leads(parts, world, voter));
  for (let round = 0; round < ELECTION_ROUNDS; round += 1) {
    for (const [at, voter] of voters.entries()) {
      if (round + at > 0) pass(parts, world, voter, ELECTION, false);
      exchange(parts, world, voters, isOver);
      if (isOver()) return true;
    }
  }
  return true;
}

function propose(parts: WorldParts, world: World, { node }: Move): boolean {
  if (!leads(parts, world, node)) return false;
  const value = BUDGET_MAX + 1 - parts.left(world, 'proposals');
  return parts.spend(world, 'proposals') && parts.turn(world, node, { kind: 'propose', value });
}

function intervene(parts: WorldParts, world: World, request: Request): boolean {
  return parts.spend(world, 'appointments') && parts.decide(world, request);
}

function unfence(parts: WorldParts, world: World, { node }: Move): boolean {
  const controller = parts.controller(world);
  if (controller === null || !isFenced(controller.image, node) || parts.node(world, node).down) return false;
  return parts.decide(world, { kind: 'unfence', node });
}

function part(parts: WorldParts, world: World, { node }: Move): boolean {
  const isBusy = (peer: NodeId): boolean =>
    parts.queue(world, node, peer).length + parts.queue(world, peer, node).length > 0;
  if (!without(node).some(isBusy) || !parts.spend(world, 'cuts')) return false;
  parts.disconnect(world, node);
  connect(parts, world, node);
  return true;
}

function connect(parts: WorldParts, world: World, node: NodeId): void {
  parts.connectToPeers(world, node);
  const { life } = parts.node(world, node);
  for (const peer of without(node)) parts.turn(world, peer, { kind: 'connect', peer: node, life });
}

function crash(parts: WorldParts, world: World, node: NodeId, kept: boolean): void {
  parts.turn(world, node, { kind: 'crash', kept });
  parts.disconnect(world, node);
}

/** Nobody notices the crash before the node is back. */
function reboot(parts: WorldParts, world: World, node: NodeId, kept: boolean): boolean {
  if (!parts.spend(world, 'crashes')) return false;
  crash(parts, world, node, kept);
  return start(parts, world, node);
}

/** The process exits. Its peers and the controller notice. */
function stop(parts: WorldParts, world: World, node: NodeId): true {
  crash(parts, world, node, false);
  if (parts.setup.policy === 'isr') parts.decide(world, { kind: 'fence', nodes: [node] });
  else for (const peer of without(node)) parts.turn(world, peer, { kind: 'suspect', peer: node });
  return true;
}

function start(parts: WorldParts, world: World, node: NodeId): true {
  const { life, knownLife, disk } = parts.node(world, node);
  parts.turn(world, node, { kind: 'start' });
  connect(parts, world, node);
  if (parts.setup.policy === 'isr')
    parts.decide(world, { kind: 'register', node, life, knownLife, log: reportOf(disk) });
  return true;
}

/** All nodes crash, and all but `late` start. The controller notices `first` before the others, unless that is the late one. */
function outage(parts: WorldParts, world: World, { node: late, to: first }: Move): boolean {
  // Before the first commit, an outage has nothing to lose.
  if (parts.ghost(world).committed.length === 0 || !parts.spend(world, 'outages')) return false;
  for (const node of NODES) parts.turn(world, node, { kind: 'crash', kept: false });
  for (const node of without(late)) parts.disconnect(world, node);
  if (first !== late) parts.decide(world, { kind: 'fence', nodes: [first] });
  parts.decide(world, { kind: 'fence', nodes: NODES });
  for (const node of without(late)) start(parts, world, node);
  return true;
}

function expireWait(parts: WorldParts, world: World, { node: late, to: first }: Move): boolean {
  if (parts.setup.policy === 'isr') return parts.decide(world, { kind: 'expire' });
  pass(parts, world, first, ELECTION, false);
  return elect(parts, world, [first, ...without(late).filter((node) => node !== first)]);
}

function copy(parts: WorldParts, world: World, { node }: Move): boolean {
  const ghost = parts.ghost(world);
  if (ghost.copy !== null || parts.left(world, 'rollbacks') === 0) return false;
  const { disk, knownLife } = parts.node(world, node);
  if (isDeepStrictEqual(disk, freshDisk(parts.setup.policy))) return false;
  parts.setGhost(world, { ...ghost, copy: { node, disk, knownLife } });
  return true;
}

/** Without a copy, the disk goes back to its first moment. Only one node's disk is ever rolled back. */
function rollback(parts: WorldParts, world: World, { node }: Move): boolean {
  const ghost = parts.ghost(world);
  if ((ghost.copy ?? { node }).node !== node || !parts.spend(world, 'rollbacks')) return false;
  const { disk, knownLife } = ghost.copy ?? { disk: freshDisk(parts.setup.policy), knownLife: 1 };
  const before = parts.node(world, node);
  if (isDeepStrictEqual(disk, before.disk)) return false;
  if (!before.down) stop(parts, world, node);
  parts.setGhost(world, { ...parts.ghost(world), copy: null, rolledBack: { node, batches: before.disk.batches } });
  return parts.turn(world, node, { kind: 'restore', disk, knownLife });
}
