/**
 * One test per rule of Ongaro's thesis, with its section: chapters 4 to 6, membership, snapshots and clients.
 * Stories of several nodes are in scripts/.
 */
import { describe, expect, it } from 'vitest';
import { type AppendOutcome, byteCount, nodeId, offset, present, statusOf, term } from '../../raft/index.ts';
import { Bench, heldOf, persistOf, sentOf } from './cluster/bench.ts';
import { voter, voters } from './cluster/configs.ts';
import { append, batches, vote } from './cluster/messages.ts';

describe('4 membership', () => {
  function committed(): Bench {
    const bench = new Bench();
    bench.win(2);
    bench.acknowledge(2);
    bench.persist();
    return bench;
  }

  it('4.1 the newest voters are in force when appended', () => {
    const bench = committed();
    bench.step({ kind: 'change-voters', voters: voters(1, 2) });
    expect(statusOf(bench.core).voters).toEqual(voters(1, 2));
  });

  it('4.1 refused while nothing of the own term is committed (raft-dev 2015)', () => {
    const bench = new Bench();
    bench.win(2);
    expect(bench.step({ kind: 'change-voters', voters: voters(1, 2) })).toEqual([
      { kind: 'refused', refusal: { kind: 'no-commit-in-term' } },
    ]);
  });

  it('4.1 refused while a change is uncommitted', () => {
    const bench = committed();
    bench.step({ kind: 'change-voters', voters: voters(1, 2) });
    expect(bench.step({ kind: 'change-voters', voters: voters(1, 2, 3) })).toEqual([
      { kind: 'refused', refusal: { kind: 'change-in-progress' } },
    ]);
  });

  it('4.1 one at a time: two at once, none, the same node twice, or nobody left are refused', () => {
    const bench = committed();
    for (const next of [voters(1), voters(1, 2, 3), [...voters(1, 2, 3), voter(3, 'new')], voters(4, 2, 3)]) {
      expect(bench.step({ kind: 'change-voters', voters: next })).toEqual([
        { kind: 'refused', refusal: { kind: 'not-one-voter' } },
      ]);
    }
  });

  it('4.1 one voter of an even number may be exchanged, because the majorities still meet', () => {
    const bench = committed();
    bench.step({ kind: 'change-voters', voters: voters(1, 2) });
    bench.persist();
    bench.acknowledge(2);
    bench.step({ kind: 'change-voters', voters: voters(1, 3) });
    expect(statusOf(bench.core).voters).toEqual(voters(1, 3));
  });

  it('4.2.2 a leader that removes itself does not count itself, and steps down when that is committed', () => {
    const bench = committed();
    bench.step({ kind: 'change-voters', voters: voters(2, 3) });
    bench.persist();
    bench.acknowledge(2);
    expect(statusOf(bench.core)).toMatchObject({ role: 'leader', highWatermark: 2 });
    bench.acknowledge(3);
    expect(statusOf(bench.core)).toMatchObject({ role: 'observer', highWatermark: 3 });
  });

  it('4.2.3 who hears a leader refuses a vote without adopting its term, unless it is a transfer', () => {
    const bench = new Bench();
    bench.receive(2, append(1, 0, 0));
    bench.persist();
    bench.now += 100;
    expect(sentOf(bench.receive(3, vote(3, 9, 9, 1)))).toEqual([{ kind: 'vote-reply', term: 1, granted: false }]);
    expect(heldOf(bench.receive(3, vote(3, 9, 9, 1, true)))).toEqual([{ kind: 'vote-reply', term: 9, granted: true }]);
  });
});

describe('5 snapshots', () => {
  it('a follower below the log start is sent one, in chunks that it asks for', () => {
    const bench = new Bench({
      log: [1, 1],
      term: 1,
      highWatermark: 2,
      config: { snapshotChunkBytesMax: byteCount(4) },
    });
    bench.step({ kind: 'advance-log-start', to: offset(2) });
    bench.win(2);
    const { role } = bench.core;
    const progressId = role.kind === 'leader' ? (role.progress.get(nodeId(3))?.progressId ?? 0) : 0;
    const outcome = { kind: 'diverged', hint: { end: offset(0), term: term(0) } } as const;
    const effects = bench.receive(3, {
      kind: 'append-reply',
      term: term(2),
      progressId,
      round: 0,
      outcome,
      logEnd: offset(0),
      logStart: offset(0),
    });
    expect(effects).toMatchObject([{ kind: 'send-snapshot', peer: 3, position: 0, bytesMax: 4, meta: null }]);
  });

  it.each([
    [1, []],
    [2, ['the leader of term 2 conflicts with a committed record before offset 2']],
  ])('the last record of a snapshot, of term 1, is compared with a batch of term %i for its place', (last, reasons) => {
    const bench = new Bench({ log: [1, 1], term: 1, highWatermark: 2 });
    bench.step({ kind: 'advance-log-start', to: offset(2) });
    const effects = bench.receive(2, append(2, 1, 1, batches(1, last, 2)));
    expect(effects.flatMap((effect) => (effect.kind === 'violation' ? [effect.reason] : []))).toEqual(reasons);
  });

  it('nothing is taken from a later leader while a snapshot is taking the place of the log', () => {
    const bench = new Bench();
    const meta = { last: { end: offset(9), term: term(1) }, voters: voters(1, 2, 3), bytes: byteCount(4), crc: 0 };
    const chunk = { progressId: 8, meta, position: byteCount(0), bytes: byteCount(4) };
    bench.receive(2, { kind: 'snapshot', term: term(1), ...chunk });
    const taken = bench.receive(3, append(2, 0, 0, batches(0, 1, 1, 2), { termStart: offset(0) }));
    expect(persistOf(taken)).toMatchObject({ append: [], thenSend: [] });
    expect(heldOf(bench.receive(3, append(2, 0, 0)))).toMatchObject([{ outcome: { kind: 'diverged' } }]);
    bench.step({ kind: 'snapshot-stored', from: nodeId(2), progressId: 8, meta, position: byteCount(4) });
    bench.receive(3, append(2, 9, 1, batches(9, 2), { termStart: offset(9) }));
    expect(statusOf(bench.core)).toMatchObject({ logStart: 9, logEnd: 10, highWatermark: 9 });
  });

  it('a follower that turns out to have everything gets appends, though a chunk is still being read for it', () => {
    const bench = new Bench({ config: { snapshotChunkBytesMax: byteCount(4) } });
    bench.win(2);
    bench.persist();
    bench.acknowledge(2);
    bench.step({ kind: 'advance-log-start', to: offset(2) });
    const { role } = bench.core;
    const progressOf = () => (role.kind === 'leader' ? present(role.progress.get(nodeId(3)), 'progress of 3') : null);
    const reply = (outcome: AppendOutcome) =>
      bench.receive(3, {
        kind: 'append-reply',
        term: term(1),
        progressId: progressOf()?.progressId ?? 0,
        round: 0,
        outcome,
        logEnd: offset(2),
        logStart: offset(2),
      });
    reply({ kind: 'diverged', hint: { end: offset(0), term: term(0) } });
    const { progressId } = present(progressOf(), 'progress of 3');
    reply({ kind: 'matched', verifiedEnd: offset(2) });
    const meta = { last: { end: offset(2), term: term(1) }, voters: voters(1, 2, 3), bytes: byteCount(4), crc: 0 };
    const chunk = { position: byteCount(0), bytes: byteCount(4) };
    bench.step({ kind: 'snapshot-sent', peer: nodeId(3), progressId, meta, ...chunk });
    expect(bench.propose(1)).toContainEqual(expect.objectContaining({ kind: 'send-batches', peer: 3 }));
  });

  it('a chunk that is not answered is sent again, however often the follower is heard for other reasons', () => {
    const bench = new Bench({ config: { snapshotChunkBytesMax: byteCount(4) } });
    bench.win(2);
    bench.persist();
    bench.acknowledge(2);
    bench.step({ kind: 'advance-log-start', to: offset(1) });
    const { core } = bench;
    const progressIdOf = (peer: number): number =>
      core.role.kind === 'leader' ? (core.role.progress.get(nodeId(peer))?.progressId ?? 0) : 0;
    const reply = (peer: number, outcome: AppendOutcome) => {
      const round = core.role.kind === 'leader' ? core.role.round : 0;
      const ends = { logEnd: offset(0), logStart: offset(0) };
      return bench.receive(peer, {
        ...{ kind: 'append-reply', term: core.term, progressId: progressIdOf(peer), round, outcome },
        ...ends,
      });
    };
    const behind = { kind: 'diverged', hint: { end: offset(0), term: term(0) } } as const;
    expect(reply(3, behind)).toMatchObject([{ kind: 'send-snapshot' }]);
    const meta = { last: { end: offset(1), term: core.term }, voters: voters(1, 2, 3), bytes: byteCount(9), crc: 0 };
    const chunk = { position: byteCount(0), bytes: byteCount(4) };
    bench.step({ kind: 'snapshot-sent', peer: nodeId(3), progressId: progressIdOf(3), meta, ...chunk });
    const again = Array.from({ length: 150 }, (_, id) => {
      const effects = [...bench.tick(10), ...bench.step({ kind: 'read', id })];
      return [...effects, ...reply(2, { kind: 'matched', verifiedEnd: offset(1) }), ...reply(3, behind)];
    });
    expect(again.flat().filter(({ kind }) => kind === 'send-snapshot')).toMatchObject([{ meta, position: 0 }]);
  });

  it('an installed snapshot replaces the log; what was pending on the old one is void', () => {
    const bench = new Bench();
    bench.receive(2, append(1, 0, 0, batches(0, 1), { termStart: offset(0) }));
    const meta = { last: { end: offset(9), term: term(1) }, voters: voters(1, 2, 3), bytes: byteCount(4), crc: 0 };
    bench.receive(2, {
      kind: 'snapshot',
      term: term(1),
      progressId: 8,
      meta,
      position: byteCount(0),
      bytes: byteCount(4),
    });
    bench.step({ kind: 'snapshot-stored', from: nodeId(2), progressId: 8, meta, position: byteCount(4) });
    bench.persist();
    expect(statusOf(bench.core)).toMatchObject({ logStart: 9, logEnd: 9, durableEnd: 9, highWatermark: 9 });
  });
});

describe('6 clients', () => {
  it('6.2 a leader that reaches no majority for an election timeout steps down', () => {
    const bench = new Bench();
    bench.win(2);
    bench.tick(1199);
    expect(statusOf(bench.core).role).toBe('leader');
    bench.tick(1);
    expect(statusOf(bench.core).role).toBe('follower');
  });

  it('a leader whose disk hangs calls a successor and steps down', () => {
    const bench = new Bench();
    bench.win(2);
    bench.acknowledge(3);
    for (let beat = 0; beat < 11; beat += 1) {
      bench.tick(200);
      bench.acknowledge(2);
    }
    expect(statusOf(bench.core).role).toBe('leader');
    expect(sentOf(bench.tick(200))).toContainEqual({ kind: 'timeout-now', term: 1 });
    expect(statusOf(bench.core).role).toBe('follower');
  });

  it('6.4 a read waits for a commit of the own term and for a majority to echo its round', () => {
    const bench = new Bench();
    bench.win(2);
    expect(bench.step({ kind: 'read', id: 5 })).toEqual([]);
    bench.persist();
    const effects = bench.acknowledge(2);
    expect(effects.filter(({ kind }) => kind === 'read-ready')).toEqual([]);
    expect(sentOf(effects)).toContainEqual(expect.objectContaining({ kind: 'append', round: 1 }));
    const { role } = bench.core;
    const progressId = role.kind === 'leader' ? (role.progress.get(nodeId(2))?.progressId ?? 0) : 0;
    const outcome = { kind: 'matched', verifiedEnd: offset(2) } as const;
    const ends = { logEnd: offset(2), logStart: offset(0) };
    const reply = { kind: 'append-reply', term: term(1), progressId, round: 1, outcome, ...ends } as const;
    expect(bench.receive(2, reply)).toEqual([{ kind: 'read-ready', id: 5, highWatermark: 2 }]);
  });
});
