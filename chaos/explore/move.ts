/**
 * Everything that can happen in a small world, numbered: schedules are lists of these.
 *
 * | move        | what happens                                                                    | bounded by   |
 * |-------------|---------------------------------------------------------------------------------|--------------|
 * | deliver     | the next message from one node to another arrives                               |              |
 * | drain       | all messages in flight from one node to another arrive                          |              |
 * | exchange    | two nodes exchange messages until none is left                                  |              |
 * | propose     | a leader is given a record                                                      | proposals    |
 * | timeout     | quorum: an election timeout passes, and one node looks at its clock             | its timeouts |
 * | campaign    | quorum: a timeout, then an exchange with one voter until the candidate leads    | its timeouts |
 * | election    | quorum: two or all voters time out in turn until one leads                      | its timeouts |
 * | reboot      | a node crashes, loses what was not durable, and starts                          | crashes      |
 * | reboot-kept | the same, after its writes and before anybody heard of them                     | crashes      |
 * | stop, start | a node crashes, which its peers and the controller notice; it starts            | crashes      |
 * | outage      | all nodes crash, and two start                                                  | outages      |
 * | long-outage | an outage, and the comparison wait for the late node expires                    | outages      |
 * | copy        | a node's data directory is copied                                               | rollbacks    |
 * | rollback    | that node stops, and the copy replaces its data directory                       | rollbacks    |
 * | part        | a node's connections break, lose their messages, and are made again             | cuts         |
 * | release     | the stalled disk of a node answers                                              |              |
 * | appoint     | isr: the controller moves the leadership to a member of the ISR                 | appointments |
 * | fence       | isr: the controller fences a running node                                       | appointments |
 * | unfence     | isr: the controller hears from that node again                                  |              |
 * | apply       | isr: a node applies the controller's next decision                              |              |
 * | adopt       | isr: the controller decides the oldest ISR proposal                             |              |
 * | expire      | isr: the controller's comparison wait expires                                   |              |
 * | lag         | the leader's lag timeout expires                                                | lags         |
 * | beat        | isr: the leader's heartbeat is due                                              | its timeouts |
 *
 * `stalled`: just before, the disk of the node whose turn it is stopped answering (bounded by stalls); where that changes
 * nothing, it is no move.
 *
 * A node that is cut off is one to which nothing is delivered, so there is no move for a cut's beginning.
 */
import type { NodeId, Policy } from '../../raft/index.ts';
import { NODES } from './local-state.ts';

export type MoveKind =
  | 'deliver'
  | 'timeout'
  | 'propose'
  | 'reboot'
  | 'reboot-kept'
  | 'part'
  | 'release'
  | 'appoint'
  | 'fence'
  | 'apply'
  | 'adopt'
  | 'lag'
  | 'beat'
  | 'campaign'
  | 'drain'
  | 'exchange'
  | 'election'
  | 'stop'
  | 'start'
  | 'outage'
  | 'long-outage'
  | 'copy'
  | 'rollback'
  | 'unfence'
  | 'expire';

export interface Move {
  readonly kind: MoveKind;
  readonly node: NodeId;
  /** The receiver, the voter, the first node of an outage; the node itself where nobody else is concerned. */
  readonly to: NodeId;
  /** Which message of those under way, from the oldest. */
  readonly at: number;
  readonly stalled: boolean;
  /** Replaces the usual weight of its kind. */
  readonly weight?: number;
}

/**
 * Each goes deeper than the one before, and leaves out more orders. fine: one message at a time. coarse: all messages of a connection.
 * exchange: whole exchanges, elections and outages, with prompt disks and metadata.
 */
export type Grain = 'fine' | 'coarse' | 'exchange';

export function pairs(): readonly (readonly [NodeId, NodeId])[] {
  return NODES.flatMap((from) => NODES.filter((to) => to !== from).map((to) => [from, to] as const));
}

function alone(kinds: readonly MoveKind[]): readonly Move[] {
  return kinds.flatMap((kind) => NODES.map((node) => ({ kind, node, to: node, at: 0, stalled: false })));
}

function stalled(moves: readonly Move[]): readonly Move[] {
  return moves.map((move) => ({ ...move, stalled: true }));
}

function pairwise(kind: MoveKind, reach = 1): readonly Move[] {
  return pairs().flatMap(([node, to]) =>
    Array.from({ length: reach }, (_, at) => ({ kind, node, to, at, stalled: false })),
  );
}

/** The controller's own moves, which concern no node. */
const DECISIONS = alone(['adopt', 'expire']).filter(({ node }) => node === NODES[0]);

/** Crashes and restarts come first. What the other grains cover well weighs more here. */
function exchangeMoves(policy: Policy): readonly Move[] {
  const rare = (moves: readonly Move[]): readonly Move[] => moves.map((move) => ({ ...move, weight: 3 }));
  const common = [
    ...pairwise('exchange').filter(({ node, to }) => node < to),
    ...alone(['propose', 'stop', 'start', 'outage', 'copy', 'rollback']),
    ...pairwise('long-outage'),
    ...rare([...pairwise('drain'), ...alone(['lag'])]),
  ];
  if (policy === 'quorum') return [...common, ...pairwise('election'), ...alone(['election'])];
  return [...common, ...DECISIONS, ...alone(['long-outage', 'unfence']), ...rare(alone(['appoint', 'fence', 'beat']))];
}

/**
 * All moves of a grain, most telling first; `reach`: how many messages under way from one node to another may be the
 * next.
 */
export function movesOf(policy: Policy, grain: Grain, reach: number): readonly Move[] {
  if (grain === 'exchange') return exchangeMoves(policy);
  const messages = grain === 'fine' ? pairwise('deliver', reach) : pairwise('drain');
  const faults = alone(['reboot', 'reboot-kept', 'part', 'release']);
  const propose = alone(['propose']);
  if (policy === 'quorum') {
    const elections = grain === 'fine' ? alone(['timeout']) : [...pairwise('campaign'), ...alone(['timeout'])];
    return [...messages, ...elections, ...propose, ...stalled([...messages, ...elections, ...propose]), ...faults];
  }
  const own = alone(['apply', 'propose']);
  const control = [...DECISIONS, ...alone(['appoint', 'fence', 'unfence', 'lag', 'beat'])];
  return [...messages, ...own, ...control, ...stalled([...messages, ...own]), ...faults];
}

function outageText({ node, to }: Move): string {
  return `all nodes crash${node === to ? '' : ` (${to} first)`}, all but ${node} start`;
}

const TEXTS: Readonly<Record<MoveKind, (move: Move) => string>> = {
  deliver: ({ node, to, at }) => `${node} → ${to} arrives${at === 0 ? '' : ` (overtaking ${at} in flight)`}`,
  timeout: ({ node }) => `the election timeout of ${node} expires`,
  propose: ({ node }) => `${node} receives a record`,
  reboot: ({ node }) => `${node} crashes, loses unsynced writes and restarts`,
  'reboot-kept': ({ node }) => `${node} crashes after syncing but before sending, and restarts`,
  part: ({ node }) => `${node} is disconnected and reconnects`,
  release: ({ node }) => `the disk of ${node} resumes`,
  appoint: ({ node }) => `the controller appoints ${node}`,
  fence: ({ node }) => `the controller fences ${node}`,
  apply: ({ node }) => `${node} applies the next controller decision`,
  adopt: () => 'the controller decides the oldest ISR proposal',
  lag: ({ node }) => `the follower lag timeout of ${node} expires`,
  beat: ({ node }) => `a heartbeat of ${node} is due`,
  campaign: ({ node, to }) => `${node} times out and campaigns with ${to}`,
  drain: ({ node, to }) => `all messages from ${node} to ${to} arrive`,
  exchange: ({ node, to }) => `${node} and ${to} exchange messages until none is left`,
  election: ({ node, to }) => `${node} and ${node === to ? 'both others' : to} time out in turn until one leads`,
  stop: ({ node }) => `${node} crashes and stays down`,
  start: ({ node }) => `${node} starts`,
  outage: outageText,
  'long-outage': (move) => `${outageText(move)}, and the comparison wait expires`,
  copy: ({ node }) => `the data directory of ${node} is copied`,
  rollback: ({ node }) => `${node} is down, and its data directory is rolled back`,
  unfence: ({ node }) => `the controller unfences ${node}`,
  expire: () => 'the comparison wait expires',
};

export function describeMove(move: Move): string {
  const text = TEXTS[move.kind](move);
  return move.stalled ? `${text}, and the disk stalls` : text;
}
