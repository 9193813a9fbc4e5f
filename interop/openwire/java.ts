/** Compiles a Java program of this folder, and returns the command that runs it. */
import { basename, dirname, join } from 'node:path';
import { cache, jarsOfPom, succeed } from '../client.ts';

export const source = (name: string): string => join(process.cwd(), 'interop', 'openwire', name);

export function javaProgram(file: string, pom = 'pom.xml'): string[] {
  const [folder, name] = [dirname(source(file)), basename(file, '.java')];
  const [jars, classes] = [jarsOfPom(join(folder, pom)), join(cache, `openwire-${name}`)];
  const flags = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'];
  succeed(
    `${file} cannot be compiled`,
    'javac',
    ...flags.map((flag) => `-J${flag}`),
    '-d',
    classes,
    '-cp',
    jars,
    source(file),
  );
  return ['java', ...flags, '-cp', `${classes}:${folder}:${jars}`, name];
}
