/**
 * `npm run task -- generated beanstalk`: compares Flotilla with beanstalkd on generated command sequences.
 * ../generated.ts has the options.
 */
import { once } from 'node:events';
import { createConnection } from 'node:net';
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { runGenerated } from '../generated.ts';
import { requireBeanstalkd, withBeanstalkd } from './beanstalkd.ts';
import { runSequence, TooSlow } from './sequence.ts';
import type { Link, Server, Step } from './sequence.ts';
import { sequences } from './sequences.ts';
import { onSimulator } from './simulated.ts';

const RESPONSE_MS = 30_000;
const ATTEMPTS_MAX = 40;
/** Servers that all start at once would stall each other. */
const START_INTERVAL_MS = 30;
let lastStart = Promise.resolve();

/** The server reports its port before it listens. */
async function open(port: number, deadline: number): Promise<Socket> {
  const socket = createConnection({ host: '127.0.0.1', port, noDelay: true, allowHalfOpen: true });
  try {
    await once(socket, 'connect');
    return socket;
  } catch (error) {
    if (performance.now() > deadline) throw error;
    await sleep(START_INTERVAL_MS);
    return open(port, deadline);
  }
}

class RealServer implements Server {
  readonly #port: number;
  readonly #sockets: Socket[] = [];
  readonly #events = new EventTarget();

  constructor(port: number) {
    this.#port = port;
  }

  async connect(): Promise<Link> {
    const socket = await open(this.#port, performance.now() + RESPONSE_MS);
    this.#sockets.push(socket);
    const link: Link = {
      input: '',
      isClosed: false,
      write: (text) => void socket.write(text, 'latin1'),
      end: () => void socket.end(),
    };
    const change = (fields: Partial<Link>): void => {
      Object.assign(link, fields);
      this.#events.dispatchEvent(new Event('change'));
    };
    socket.on('data', (chunk) => change({ input: link.input + chunk.toString('latin1') }));
    socket.on('end', () => change({ isClosed: true }));
    return link;
  }

  async until(holds: () => boolean): Promise<void> {
    while (!holds()) await once(this.#events, 'change', { signal: AbortSignal.timeout(RESPONSE_MS) });
  }

  /** beanstalkd has one thread. A command that it does not count proves that it has handled the earlier events. */
  async settle(idle: Link): Promise<void> {
    for (let round = 0; round < 2; round += 1) {
      idle.write('ping\r\n');
      await this.until(() => idle.input.endsWith('\r\n'));
      idle.input = '';
    }
  }

  sleep(milliseconds: number): Promise<void> {
    return sleep(milliseconds);
  }

  now(): number {
    return performance.now();
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}

/** A run that the machine has stalled says nothing about beanstalkd, so it is repeated. */
async function reference(steps: readonly Step[], attempt = 1): Promise<string[][]> {
  await (lastStart = lastStart.then(() => sleep(START_INTERVAL_MS * attempt)));
  try {
    return await withBeanstalkd((port) => {
      const server = new RealServer(port);
      return runSequence(server, steps).finally(() => server.close());
    });
  } catch (error) {
    if (error instanceof TooSlow && attempt < ATTEMPTS_MAX) return reference(steps, attempt + 1);
    throw error;
  }
}

requireBeanstalkd();
await runGenerated<Step>({
  server: 'beanstalkd',
  sequences,
  casesFile: 'test/interop/beanstalk/counterexamples.json',
  concurrency: 50,
  start: () => Promise.resolve({ reference, flotilla: onSimulator, close: () => Promise.resolve() }),
});
