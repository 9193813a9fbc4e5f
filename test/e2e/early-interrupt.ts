/**
 * A terminal sends Ctrl-C to all processes at once. Children that have no handler yet die of it, and their parent may
 * hear of that first.
 */
const PRELOAD = 'if (process.send) process.kill(process.pid, "SIGINT");';

/** An environment in which every child with an IPC channel dies so. */
export const CHILDREN_INTERRUPTED = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(PRELOAD)}` };
