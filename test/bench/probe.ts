/** Runs a script inside each node of a cluster, to measure what no release reports. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns a wrapper of `program` whose child processes first run `script`, a CommonJS module in `directory`. */
export function withProbe(program: string, directory: string, script: string): string {
  const [probe, wrapper] = [join(directory, 'probe.cjs'), join(directory, 'flotilla.cjs')];
  writeFileSync(probe, script);
  const options = JSON.stringify(`--require ${JSON.stringify(probe)}`);
  writeFileSync(
    wrapper,
    `process.env.NODE_OPTIONS = ${options}; import(process.argv[1] = ${JSON.stringify(program)});`,
  );
  return wrapper;
}
