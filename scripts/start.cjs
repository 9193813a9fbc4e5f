/**
 * `npm start`: runs the CLI, and stops it when npm's shell has gone.
 * npm passes SIGTERM only to that shell, and Debian's exits without passing it on. cmd.exe has no `exec` to avoid the shell.
 */
const parent = process.ppid;
const watch = setInterval(() => {
  if (process.ppid !== parent) process.kill(process.pid, 'SIGTERM');
}, 200).unref();

// A second signal would cut the shutdown short.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
  process.once(signal, () => {
    clearInterval(watch);
    if (process.listenerCount(signal) === 0) process.kill(process.pid, signal);
  });

// `up --detach` starts this path again.
process.argv[1] = require.resolve('../dist/bin/flotilla.js');
require(process.argv[1]);
