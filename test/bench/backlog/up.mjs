/** The `flotilla` program, with `probe.cjs` in the nodes that it starts. */
process.env.NODE_OPTIONS = `--require ${JSON.stringify(`${import.meta.dirname}/probe.cjs`)}`;
await import('../../../dist/bin/flotilla.js');
