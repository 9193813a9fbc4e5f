/**
 * Loaded into each node. Logs each block of the event loop that is longer than all before it, by wall time or by the thread's CPU time.
 * With BACKLOG_PROFILES, each SIGWINCH writes the CPU profile since the last one into that directory.
 */
const { readFileSync, writeFileSync, writeSync } = require('node:fs');
const { Session } = require('node:inspector');
const { isMainThread } = require('node:worker_threads');

const TICK_MS = 20;
const threadCpuMs = () => parseInt(readFileSync('/proc/thread-self/schedstat', 'latin1')) / 1e6;

function watchBlocks() {
  const longest = { wall: 0, cpu: 0 };
  let last = null;
  setInterval(() => {
    const now = { wall: performance.now(), cpu: threadCpuMs() };
    const [wall, cpu] = [now.wall - (last ?? now).wall, now.cpu - (last ?? now).cpu].map(Math.round);
    last = now;
    if (wall <= longest.wall && cpu <= longest.cpu) return;
    Object.assign(longest, { wall: Math.max(wall, longest.wall), cpu: Math.max(cpu, longest.cpu) });
    writeSync(2, `${new Date().toISOString()} probe: blocked wall=${wall} cpu=${cpu}\n`);
  }, TICK_MS).unref();
}

function profileInto(directory) {
  const session = new Session();
  session.connect();
  session.post('Profiler.enable');
  session.post('Profiler.start');
  let count = 0;
  process.on('SIGWINCH', () =>
    session.post('Profiler.stop', (error, result) => {
      if (error) throw new Error('the profiler failed', { cause: error });
      writeFileSync(`${directory}/${process.pid}-${(count += 1)}.cpuprofile`, JSON.stringify(result.profile));
      session.post('Profiler.start');
    }),
  );
}

if (isMainThread) {
  watchBlocks();
  if (process.env.BACKLOG_PROFILES) profileInto(process.env.BACKLOG_PROFILES);
}
