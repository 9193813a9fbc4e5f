/** Compiles a Java program, named relative to this folder, and returns the command that runs it. */
import { basename, dirname, join } from 'node:path';
import { cache, jarsOfPom, succeed } from '../client.ts';

export const source = (name: string): string => join(process.cwd(), 'test/interop', 'openwire', name);

const QUICK_START: readonly string[] = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'];

/** A program of another suite also finds the sources and resources in the folder of the same name here. */
export function javaProgram(file: string, pom = 'pom.xml', flags = QUICK_START): string[] {
  const [folder, name] = [dirname(source(file)), basename(file, '.java')];
  const folders = `${folder}:${source(basename(folder))}`;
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
    folders,
    source(file),
  );
  return ['java', ...flags, '-cp', `${classes}:${folders}:${jars}`, name];
}
