/** Starts the real beanstalkd. `BEANSTALKD` names the program if it is not on the path. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { succeed } from '../client.ts';

const BEANSTALKD = process.env['BEANSTALKD'] ?? 'beanstalkd';

export function requireBeanstalkd(): void {
  succeed('beanstalkd 1.13 is missing (apt-get install beanstalkd, or set BEANSTALKD)', BEANSTALKD, '-v');
}

/** Runs `work` against a new, empty server on 127.0.0.1. The server reports its port a moment before it listens. */
export async function withBeanstalkd<Value>(work: (port: number) => Promise<Value>): Promise<Value> {
  const server = spawn(BEANSTALKD, ['-V', '-l', '127.0.0.1', '-p', '0'], { stdio: ['ignore', 'pipe', 'ignore'] });
  try {
    const port = await new Promise<number>((resolve, reject) => {
      createInterface(server.stdout).on(
        'line',
        (line) => line.startsWith('bind ') && resolve(Number(line.split(':').at(-1))),
      );
      once(server, 'close').then(() => reject(new Error('beanstalkd did not start')), reject);
    });
    return await work(port);
  } finally {
    server.kill('SIGKILL');
  }
}
