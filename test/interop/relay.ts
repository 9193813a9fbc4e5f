/**
 * A client of the crash test that is a program of its own. It reads `publish BODY` and `consume` from its input, and prints
 * `ready`, `confirmed BODY`, `refused BODY` and `received BODY`. It exits when its input ends.
 */
import { spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { createInterface } from 'node:readline';
import type { FailoverClient } from './failover.ts';

export async function startRelay([program = '', ...args]: readonly string[]): Promise<FailoverClient> {
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(child, 'close');
  const events = new EventEmitter().setMaxListeners(0);
  createInterface(child.stdout).on('line', (line) => {
    const [word = '', ...rest] = line.split(' ');
    if (word === 'confirmed' || word === 'refused') events.emit(rest.join(' '), word);
    else events.emit(word, rest.join(' '));
  });
  if ((await Promise.race([once(events, 'ready').then(() => 'ready'), ended])) !== 'ready')
    throw new Error(`${program} ended before it was ready`);
  return {
    publish: async (body) => {
      child.stdin.write(`publish ${body}\n`);
      const [outcome] = (await once(events, body)) as [string];
      if (outcome !== 'confirmed') throw new Error(`${body} was refused`);
    },
    consume: (onBody) => {
      events.on('received', onBody);
      child.stdin.write('consume\n');
      return once(events, 'ready');
    },
    isOpen: () => child.exitCode === null,
    close: () => {
      child.stdin.end();
      return ended;
    },
  };
}
