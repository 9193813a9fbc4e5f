/** Compiles a Java program of this folder, and returns the command that runs it. */
import { basename, dirname, join } from 'node:path';
import { cache, jarsOfPom, succeed } from '../client.ts';

export const source = (name: string): string => join(process.cwd(), 'test/interop', 'openwire', name);

const QUICK_START: readonly string[] = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'];

export function javaProgram(file: string, pom = 'pom.xml', flags = QUICK_START): string[] {
  const [folder, name] = [dirname(source(file)), basename(file, '.java')];
  const [jars, classes] = [jarsOfPom(join(folder, pom)), join(cache, `openwire-${name}`)];
  succeed(
    `${file} cannot be compiled`,
    'javac',
    ...QUICK_START.map((flag) => `-J${flag}`),
    '-d',
    classes,
    '-cp',
    jars,
    '-sourcepath',
    folder,
    source(file),
  );
  return ['java', ...flags, '-cp', `${classes}:${folder}:${jars}`, name];
}
