// Of several processes, only the leader works. Kill it, and another takes over. Start one process per node:
//
//   VOTERS=1@127.0.0.1:7001,2@127.0.0.1:7002,3@127.0.0.1:7003 node singleton-worker.mjs 1 ./data1
import { setTimeout as sleep } from 'node:timers/promises';
import { openLog } from 'flotilla/log';

// A paused or partitioned leader can keep working after it was replaced. So whatever it writes to must refuse a term lower than the
// highest it has seen. Here that is the replicated state; in a database it is `UPDATE … SET term = $1 WHERE term <= $1`.
const jobs = {
  initial: () => ({ term: 0, claimed: 0 }),
  apply(state, { term }) {
    if (term < state.term) return null;
    state.term = term;
    return ++state.claimed;
  },
};

const [id, directory] = process.argv.slice(2);
const log = await openLog({ id: Number(id), directory, voters: process.env.VOTERS.split(','), machine: jobs });

// `signal` aborts when this leadership ends.
async function work({ term, signal }) {
  while (!signal.aborted) {
    try {
      const job = await log.submit({ term }, { signal });
      if (job === null) return;
      console.log(`node ${id} runs job ${job} in term ${term}`);
    } catch (error) {
      if (!signal.aborted) console.error(error.message);
    }
    await sleep(100);
  }
}

log.onLeadership((leadership) => {
  if (leadership.isLeader) void work(leadership);
});

process.once('SIGINT', () => void log.close()).once('SIGTERM', () => void log.close());
const error = await log.closed;
if (error !== null) throw error;
