/** Asks the leaders of partitions where their logs ended when a term began. */
import type { NodeId } from '../../raft/index.ts';
import type { Hosting } from '../partition/index.ts';
import { defineMethod, hasFields, isCount } from '../replication/rpc/index.ts';
import type { Rpc } from '../replication/rpc/index.ts';
import type { AskTermStarts, TermStartQuery } from './groups/index.ts';

const isQuery = hasFields({
  topicId: (id) => typeof id === 'string',
  index: isCount,
  term: isCount,
  leaderTerm: isCount,
});

const TERM_STARTS = defineMethod<readonly TermStartQuery[], readonly (number | null)[]>('partition.term-starts', {
  timeoutMs: 3000,
  isRequest: (request) => Array.isArray(request) && request.every(isQuery),
});

export function serveTermStarts(rpc: Pick<Rpc, 'serve' | 'call'>, hosting: Pick<Hosting, 'use'>): AskTermStarts {
  rpc.serve(TERM_STARTS, (queries) =>
    queries.map(({ topicId, index, term, leaderTerm }) => {
      const partition = hosting.use(topicId, index);
      // An earlier leader may have the log that was given up.
      const isCurrent = partition?.failed === null && (partition.leading?.term ?? -1) >= leaderTerm;
      return isCurrent ? (partition.endOfTerm(term - 1)?.end ?? null) : null;
    }),
  );
  return async (leader: NodeId, queries) => (await rpc.call(leader, TERM_STARTS, queries)).value ?? [];
}
