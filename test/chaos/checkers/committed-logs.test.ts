/** What was committed, and leaders that lack some of it. */
import { describe, expect, it } from 'vitest';
import { CommittedLogs } from '../../../chaos/checkers/committed-logs.ts';
import { judgeProposal } from '../../../chaos/checkers/copies.ts';
import type { Replica } from '../../../src/replication/replica/index.ts';

/** One replica of a group, as far as the checker looks at it; `terms`: where they begin. */
function replica(term: number, end: number, terms: readonly (readonly [term: number, start: number])[]): Replica {
  const log = { start: 0, end, startTerm: 0, terms: terms.map(([of, start]) => ({ term: of, start })) };
  return { group: 'topic:0', term, highWatermark: end, log: { logEnd: end }, core: { log } } as unknown as Replica;
}

/** Ten records of term 1 are committed. */
function committed(): CommittedLogs {
  const logs = new CommittedLogs();
  logs.note(1, 't-0', replica(1, 10, [[1, 0]]), 1);
  return logs;
}

describe('a new leader', () => {
  it('whose log is shorter than what is committed: P2 of partitions, R5 of metadata', () => {
    const short = replica(2, 9, [[1, 0]]);
    const text = 'node 2 leads t-0 in term 2 with log end 9, below the committed offset 10';
    expect(() => committed().judgeLeader(2, 't-0', short)).toThrow(`P2: ${text}`);
    expect(() => committed().judgeLeader(2, 'metadata', short)).toThrow('R5: node 2 leads metadata');
  });

  it('may commit the first records of its term and delete them in one event', () => {
    const logs = committed();
    const inTerm2 = () =>
      replica(2, 12, [
        [1, 0],
        [2, 10],
      ]);
    const leader = inTerm2();
    logs.judgeLeader(2, 't-0', leader);
    Object.assign(leader.core.log, { start: 11, startTerm: 2, terms: [] });
    logs.note(2, 't-0', leader, 2);
    expect(() => logs.note(3, 't-0', inTerm2(), null)).not.toThrow();
    expect(() => logs.note(3, 't-0', replica(2, 12, [[1, 0]]), null)).toThrow('P4');
  });

  it('may hold exactly that, or more', () => {
    committed().judgeLeader(2, 't-0', replica(2, 10, [[1, 0]]));
    committed().judgeLeader(2, 't-0', replica(2, 12, [[1, 0]]));
  });

  it('owes nothing that later leaders have committed', () => {
    const logs = committed();
    logs.note(1, 't-0', replica(3, 20, [[1, 0]]), 3);
    logs.judgeLeader(2, 't-0', replica(2, 10, [[1, 0]]));
  });

  it('owes nothing that was declared lost', () => {
    const logs = committed();
    logs.declareLoss('topic:0', 2);
    logs.judgeLeader(2, 't-0', replica(2, 3, [[1, 0]]));
  });
});

describe('what is deleted for good', () => {
  /** It leads alone, and has deleted all below `start`. */
  const trimmed = (start: number): Replica => {
    const found = replica(1, 10, [[1, 0]]);
    const role = { kind: 'leader', proposal: null, joining: null, progress: new Map() };
    const config = { policy: 'isr', self: { node: 1 } };
    const assignment = { isr: [1], replicas: [1], minInsyncReplicas: 1 };
    return { ...found, core: { ...found.core, role, config, assignment, durableStart: start } } as unknown as Replica;
  };

  it('lies below the log starts of all who may lead', () => {
    const logs = committed();
    logs.noteStart(trimmed(4));
    expect(logs.of('topic:0')?.start).toBe(4);
    logs.noteStart(trimmed(3));
    expect(logs.of('topic:0')?.start).toBe(4);
  });

  it('is brought back by nobody who joins: P5', () => {
    const members = new Set([1, 2]);
    const progress = new Map([[2, { incarnation: 'b' }]]);
    const role = { kind: 'leader', proposal: { members }, progress };
    const leader = { core: { role, assignment: { isr: [1] }, config: { self: { node: 1 } } } } as unknown as Replica;
    const begins = (durableStart: number) => () =>
      ({ core: { config: { incarnation: 'b' }, log: { end: 10 }, durableStart } }) as unknown as Replica;
    judgeProposal('t-0', leader, { start: 4, end: 10 }, begins(4));
    expect(() => judgeProposal('t-0', leader, { start: 4, end: 10 }, begins(3))).toThrow(
      'P5: node 1 proposes node 2 for the ISR of t-0, whose log starts at 3, but records below 4 were deleted',
    );
  });
});

describe('a leader whose loss is declared, and that does not know', () => {
  it('commits on, which binds nobody', () => {
    const logs = committed();
    logs.declareLoss('topic:0', 2);
    logs.note(1, 't-0', replica(1, 12, [[1, 0]]), 1);
    expect(logs.of('topic:0')).toBeNull();
    const successor = replica(2, 4, [
      [1, 0],
      [2, 3],
    ]);
    logs.note(2, 't-0', successor, 2);
    expect(logs.of('topic:0')?.end).toBe(4);
  });
});
