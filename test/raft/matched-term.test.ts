/** When an isr replica stores the term in which it matched its leader, and what waits for that. */
import { describe, expect, it } from 'vitest';
import { nodeId, offset, term } from '../../raft/index.ts';
import { Bench, heldOf, persistOf, sentOf } from './cluster/bench.ts';
import { lifeOf } from './cluster/configs.ts';
import { append, batches } from './cluster/messages.ts';

function appoint(bench, leader, of, changes = {}) {
  const assignment = {
    term: of,
    version: of,
    leader: { node: leader, incarnation: lifeOf(leader) },
    replicas: [1, 2, 3].map((node) => ({ node, incarnation: lifeOf(node) })),
    isr: [1, 2, 3],
    minInsyncReplicas: 2,
    uncleanTerm: null,
    ...changes,
  };
  return bench.step({ kind: 'assign', assignment });
}

function follower(log) {
  const bench = new Bench({ policy: 'isr', voters: null, log });
  appoint(bench, 2, 3);
  return bench;
}

const START_2 = { termStart: offset(2) };
const matchedOf = (effects) => persistOf(effects)?.hardState?.matched;
const acknowledged = (messages) => messages.flatMap(({ outcome }) => outcome?.verifiedEnd ?? []);
const repliesOf = (effects) => acknowledged([...sentOf(effects), ...heldOf(effects)]);

describe('a follower', () => {
  it('stores the term with the write that adopts it, and acknowledges after that write', () => {
    const effects = follower([1, 1]).receive(2, append(3, 2, 1, [], START_2));
    expect(matchedOf(effects)).toEqual({ term: 3, end: 2 });
    expect([acknowledged(sentOf(effects)), acknowledged(heldOf(effects))]).toEqual([[], [2]]);
  });

  it('stores nothing below the start of the term', () => {
    expect(matchedOf(follower([1]).receive(2, append(3, 1, 1, [], START_2)))).toBeUndefined();
  });

  it.each([
    ['batches', [1], append(3, 1, 1, batches(1, 1), START_2)],
    ['truncation', [1, 1, 2], append(3, 2, 1, [], START_2)],
    ['reset', [1], { kind: 'reset', term: 3, progressId: 7, start: { end: 2, term: 1 }, highWatermark: 2, ...START_2 }],
    [
      'reset of a log with an older tail',
      [1, 1, 2],
      { kind: 'reset', term: 3, progressId: 7, start: { end: 2, term: 1 }, highWatermark: 2, ...START_2 },
    ],
  ])('stores the term only after its %s, and acknowledges after both', (_, log, message) => {
    const bench = follower(log);
    const first = bench.receive(2, message);
    expect([matchedOf(first), repliesOf(first), bench.core.log.end]).toEqual([undefined, [], 2]);
    const second = bench.persist();
    expect([matchedOf(second), acknowledged(heldOf(second))]).toEqual([{ term: 3, end: 2 }, [2]]);
  });

  it('drops a held reply when the same leader begins another term', () => {
    const bench = follower([1]);
    bench.receive(2, append(3, 1, 1, batches(1, 1), START_2));
    bench.receive(2, append(4, 9, 3, [], { termStart: offset(9) }));
    expect([repliesOf(bench.persist()), bench.core.matched]).toEqual([[], null]);
  });

  it('keeps the term through a truncation by a later leader', () => {
    const bench = follower([1, 2]);
    bench.receive(2, append(3, 2, 2, [], START_2));
    bench.persist();
    appoint(bench, 3, 4);
    expect(matchedOf(bench.receive(3, append(4, 1, 1, [], { termStart: offset(1) })))).toEqual({ term: 3, end: 1 });
    expect(matchedOf(bench.persist())).toEqual({ term: 4, end: 1 });
  });

  it('still shows that its log was shortened after a later leader has truncated it', () => {
    const bench = follower([1, 2]);
    bench.core.matched = { term: term(2), end: offset(9) };
    expect(matchedOf(bench.receive(2, append(3, 1, 1, batches(1, 1), { termStart: offset(5) })))).toEqual({
      term: 2,
      end: 9,
    });
  });
});

describe('a leader', () => {
  it('commits inherited records only when all of the ISR have reached its term', () => {
    const bench = new Bench({ policy: 'isr', voters: null, log: [1, 1] });
    expect(matchedOf(appoint(bench, 1, 3))).toEqual({ term: 3, end: 2 });
    bench.persist();
    bench.acknowledge(2, offset(2));
    bench.acknowledge(3, offset(1));
    expect(bench.core.highWatermark).toBe(0);
    bench.acknowledge(3, offset(2));
    expect(bench.core.highWatermark).toBe(2);
  });

  it('that is alone in the ISR commits only when it has stored its term', () => {
    const bench = new Bench({ policy: 'isr', voters: null, log: [1, 1] });
    appoint(bench, 1, 3, { isr: [nodeId(1)], minInsyncReplicas: 1 });
    expect(bench.core.highWatermark).toBe(0);
    bench.persist();
    expect(bench.core.highWatermark).toBe(2);
  });
});
