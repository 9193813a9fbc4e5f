/** The sources of this suite, and the build of its Go programs. */
import { join } from 'node:path';
import { cache, succeed } from '../client.ts';

export const source = (name: string): string => join(process.cwd(), 'test/interop', 'amqp1', name);

export function goProgram(name: string): string {
  const program = join(cache, 'amqp1', name);
  const build = ['-C', source('go'), 'build', '-buildvcs=false', '-o', program, `./${name}`];
  succeed(`the Go program ${name} cannot be built (Go ≥ 1.27 from go.dev)`, 'go', ...build);
  return program;
}
