/** The exhaustive exploration: what it leaves out must lose nothing, what it checks must be able to fail. */
import { describe, expect, it } from 'vitest';
import { isFenced, partitionOf } from '../../chaos/explore/controller.ts';
import { documentedLoss } from '../../chaos/explore/documented-loss.ts';
import { explore, BUDGET, DEFAULTS } from '../../chaos/explore/explore.ts';
import { afterHappening, Broken, NO_GHOST } from '../../chaos/explore/ghost.ts';
import { NODES } from '../../chaos/explore/local-state.ts';
import { type Move, type MoveKind, movesOf } from '../../chaos/explore/move.ts';
import { Search } from '../../chaos/explore/search.ts';
import { SmallWorld } from '../../chaos/explore/small-world.ts';
import type { Budget, World } from '../../chaos/explore/world-parts.ts';
import { present } from '../../raft/index.ts';

const QUORUM = { policy: 'quorum', level: 9, inOrder: true, prompt: false } as const;
const FAULTLESS: Budget = { ...BUDGET, crashes: 0, cuts: 0, stalls: 0 };
const SEARCHES = 9 * (1 + DEFAULTS.levels.length);

function moveOf(kind: MoveKind, node: number, to = node): Move {
  return { kind, node: present(NODES[node - 1], 'node'), to: present(NODES[to - 1], 'node'), at: 0, stalled: false };
}

function hashAfter(moves: readonly Move[]): readonly number[] {
  const small = new SmallWorld(QUORUM);
  const world = small.parts.first(BUDGET);
  for (const move of moves) expect(small.make(world, move)).toBe(true);
  const hash = new Uint32Array(2);
  small.parts.hash(world, hash);
  return [...hash];
}

function statesAt(weight: number, reduced: boolean): number {
  const small = new SmallWorld(QUORUM);
  const moves = movesOf('quorum', 'fine', 1);
  const orders = reduced ? undefined : moves.map(() => moves.map(() => false));
  const search = new Search(small, small.parts.first(FAULTLESS), moves, orders);
  while (search.advance(weight));
  expect(search.state).toMatchObject({ depth: weight, found: null });
  return search.state.states;
}

describe('the exploration of the core', () => {
  it('finds nothing in all schedules up to a small weight, of both policies and all grains', async () => {
    const lines: string[] = [];
    // Never out of time: the clock of this test stands.
    const options = { ...DEFAULTS, depth: 3, seconds: 1, now: () => 0, say: (line: string) => void lines.push(line) };
    expect(await explore(options)).toBe(0);
    expect(await explore({ ...options, depth: 8, policies: ['quorum'], grains: ['fine'], beginnings: ['start'] })).toBe(
      0,
    );
    expect(lines.at(-1)).toBe('nothing found');
    expect(lines.filter((line) => line.includes('all schedules of weight 3'))).toHaveLength(SEARCHES);
  });

  it('tells how far it is once at the end, even when that was due for its progress', async () => {
    const lines: string[] = [];
    let now = 0;
    const clock = (): number => (now += 500);
    await explore({ ...DEFAULTS, seconds: 5, now: clock, say: (line) => void lines.push(line) });
    expect(lines).toHaveLength(SEARCHES + 1);
  });

  it('stops with its results when the heap is nearly full', async () => {
    const lines: string[] = [];
    const say = (line: string) => void lines.push(line);
    expect(await explore({ ...DEFAULTS, policies: ['quorum'], now: () => 0, isHeapFull: () => true, say })).toBe(0);
    expect(lines[0]).toContain('stopped early');
    expect(lines.at(-1)).toBe('nothing found');
  });

  it('sees one state in schedules that differ in the names of the nodes', () => {
    const one = hashAfter([moveOf('timeout', 1), moveOf('deliver', 1, 2), moveOf('deliver', 2, 1)]);
    expect(hashAfter([moveOf('timeout', 3), moveOf('deliver', 3, 1), moveOf('deliver', 1, 3)])).toEqual(one);
    expect(hashAfter([moveOf('timeout', 1), moveOf('timeout', 2)])).not.toEqual(one);
  });

  it('reaches as many states when it leaves out one of two orders that end alike', () => {
    expect(statesAt(10, true)).toBe(statesAt(10, false));
  });

  it('leads, replicates and commits in its worlds', () => {
    const small = new SmallWorld(QUORUM);
    const world: World = small.parts.first(BUDGET);
    const moves = [moveOf('campaign', 1, 2), moveOf('propose', 1)];
    for (const move of moves) expect(small.make(world, move)).toBe(true);
    for (let round = 0; round < 4; round += 1)
      for (const to of [2, 3]) {
        small.make(world, moveOf('drain', 1, to));
        small.make(world, moveOf('drain', to, 1));
      }
    expect(small.parts.ghost(world)).toMatchObject({ leaders: [{ node: 1 }], committed: [{ value: 0 }, { term: 2 }] });
    expect(small.make(world, moveOf('reboot', 1))).toBe(true);
    expect(small.parts.node(world, moveOf('reboot', 1).node)).toMatchObject({
      life: 2,
      disk: { batches: { length: 2 } },
    });
  });

  it('is told of a second leader of a term, and of a vote that was not durable', () => {
    const small = new SmallWorld(QUORUM);
    const world = small.parts.first(BUDGET);
    const nodes = NODES.map((node) => small.parts.node(world, node));
    const [one, two] = nodes;
    const led = afterHappening(NO_GHOST, present(one, 'node'), { kind: 'leads', term: 2 }, nodes);
    expect(() => afterHappening(led, present(two, 'node'), { kind: 'leads', term: 2 }, nodes)).toThrow(Broken);
    const vote = { kind: 'voted', term: 2, candidate: present(NODES[1], 'node'), durable: false } as const;
    expect(() => afterHappening(led, present(one, 'node'), vote, nodes)).toThrow('durable vote');
  });
});

/** Makes moves such as `exchange 1 2`. All but the last must be possible. */
function play(policy: 'isr' | 'quorum', schedule: string, level = 9) {
  const small = new SmallWorld({ policy, level, inOrder: true, prompt: true });
  const world = small.parts.first({ ...BUDGET, crashes: 5 });
  let outcome: boolean | string = true;
  for (const step of schedule.split(', ')) {
    expect(outcome, `the move before ${step}`).toBe(true);
    const [kind, node = '1', to = node] = step.split(' ');
    outcome = small.make(world, moveOf(kind as MoveKind, Number(node), Number(to)));
  }
  const { parts } = small;
  return { outcome, ghost: parts.ghost(world), nodes: parts.nodes(world), controller: parts.controller(world) };
}

describe.each(DEFAULTS.levels)('the exploration of ISR elections at level %i', (level) => {
  const COMMITTED = 'propose 1, exchange 1 2, exchange 1 3';
  /** Only nodes 1 and 2 have the record, and they are the ELR. */
  const THIRD_LAGS = 'stop 3, propose 1, exchange 1 2, stop 2, stop 1';
  const partitionAfter = (schedule: string) => {
    const { outcome, controller } = play('isr', schedule, level);
    expect(outcome).toBe(true);
    const { image } = present(controller, 'controller');
    expect(image.featureLevel).toBe(level);
    return partitionOf(image);
  };

  it('keeps an ELR, waits for a late replica, and elects when the wait expires', () => {
    const waiting = `${THIRD_LAGS}, start 3, start 2`;
    expect(partitionAfter(waiting)).toMatchObject({ leader: null, isr: [], elr: [1, 2] });
    const elected = partitionAfter(`${waiting}, expire`);
    expect(elected).toMatchObject({ leader: 2, uncomparedTerm: elected.leaderTerm });
  });

  it('moves the leadership, and lets a restarted node rejoin', () => {
    expect(partitionAfter(`${COMMITTED}, appoint 3`)).toMatchObject({ leader: 3, isr: [1, 2, 3] });
    expect(partitionAfter(`${COMMITTED}, stop 3, start 3, exchange 1 3, adopt`).isr).toEqual([1, 2, 3]);
  });

  it('leaves the late replica of an outage down', () => {
    const { nodes, controller } = play('isr', `${COMMITTED}, outage 2`, level);
    expect(nodes.map(({ down }) => down)).toEqual([false, true, false]);
    expect(NODES.map((node) => isFenced(present(controller, 'controller').image, node))).toEqual([false, true, false]);
  });

  it('passes over a rolled-back disk, and tolerates its loss only after the wait', () => {
    const rolledBack = `${THIRD_LAGS}, rollback 2, start 2, start 3`;
    expect(partitionAfter(`${rolledBack}, start 1`).leader).toBe(1);
    expect(play('isr', `${rolledBack}, expire`, level).outcome).toBe('wait expired');
  });

  it('keeps a record that a later leader committed without writing in its own term', () => {
    const schedule = 'propose 1, exchange 1 3, stop 1, stop 2, start 1, exchange 1 3, adopt, long-outage 3 1';
    expect(partitionAfter(schedule).leader).toBe(1);
  });

  it('loses nothing by a rollback to an earlier term', () => {
    const twoTerms = `${COMMITTED}, copy 1, appoint 2, propose 2, exchange 1 2, exchange 2 3, stop 3, rollback 1`;
    const { outcome } = play('isr', `${twoTerms}, long-outage 2`, level);
    expect(outcome).toBe(true);
  });

  it('tolerates the loss when both other replicas stay away', () => {
    const { outcome } = play('isr', `${COMMITTED}, stop 3, rollback 2, stop 1, start 2, expire`, level);
    expect(outcome).toBe('wait expired');
  });

  it('elects a complete replica outside the ELR over a rolled-back one', () => {
    const schedule = 'propose 1, exchange 1 3, stop 2, start 2, rollback 1, exchange 2 3, stop 3, start 3';
    // Its matched term shows that the absent replica has no more, so there is no wait.
    expect(partitionAfter(`${schedule}, outage 3 2`).leader).toBe(2);
  });

  it('tolerates no loss without the rollback, the expiry or the absence of the last copy', () => {
    const { ghost, nodes, controller } = play('isr', `${THIRD_LAGS}, rollback 2, start 2, start 3, expire`, level);
    const lost = { move: moveOf('expire', 1), nodes, ghost, controller };
    expect(documentedLoss(lost)).toBe('wait expired');
    expect(documentedLoss({ ...lost, ghost: { ...ghost, rolledBack: null } })).toBeNull();
    expect(documentedLoss({ ...lost, move: moveOf('start', 3) })).toBeNull();
    const { image, proposals } = present(controller, 'controller');
    const brokers = new Map([...image.brokers].map(([node, broker]) => [node, { ...broker, fenced: false }]));
    expect(documentedLoss({ ...lost, controller: { image: { ...image, brokers }, proposals } })).toBeNull();
  });
});

describe('the exploration of the restart guard', () => {
  /** Only nodes 1 and 2 have the no-op. */
  const THIRD_LAGS = 'election 1 2, exchange 1 2';

  it('elects the complete log if all voters take part', () => {
    const { outcome, nodes } = play('quorum', `${THIRD_LAGS}, stop 1, rollback 2, start 1, start 2, election 3`);
    expect(outcome).toBe(true);
    expect(nodes.map(({ core }) => core.role.kind === 'leader')).toEqual([true, false, false]);
  });

  it('tolerates the loss after the wait', () => {
    expect(play('quorum', `${THIRD_LAGS}, stop 1, rollback 2, start 2, election 3 2`).outcome).toBe('wait expired');
  });

  it('tolerates the loss with a witness', () => {
    const schedule = `${THIRD_LAGS}, exchange 1 3, propose 1, exchange 1 2, stop 1, rollback 2, start 2, election 3 2`;
    expect(play('quorum', schedule).outcome).toBe('running voter trusted');
  });

  it('tolerates the loss with a deposed leader', () => {
    const schedule = `${THIRD_LAGS}, election 2 3, exchange 2 3, rollback 3, start 3, exchange 1 3`;
    expect(play('quorum', schedule).outcome).toBe('deposed leader trusted');
  });
});
