/** The clients of one shape, and their measurement. A message counts when a consumer has received it. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Figures } from '../figure.ts';
import { Stretch } from '../node-processes.ts';
import { warmUntilLevel } from '../warm-up.ts';

const BODY_BYTES = 300;
const WINDOW_MS = 10_000;
const QUICK_WINDOW_MS = 1000;
/** The warm-up ends after so many windows in a row without a gain. A JVM needs minutes. */
const LEVEL_WINDOWS = { own: 2, foreign: 18 };

export interface Shape<Clients> {
  readonly about: string;
  /** It drains a backlog, so its delays mean nothing, and it cannot warm up for long. */
  readonly hasBacklog?: true;
  /** Resolves once its clients run. */
  readonly start: (clients: Clients, load: Load) => Promise<void>;
}

export interface Measurement extends ReturnType<Stretch['end']> {
  /** From sending to receiving, for each message. */
  readonly delays: readonly number[];
}

export function stampedBody(): Buffer {
  const body = Buffer.alloc(BODY_BYTES);
  body.writeDoubleBE(performance.now());
  return body;
}

export async function times(count: number, start: (index: number) => unknown): Promise<void> {
  for (let index = 0; index < count; index += 1) await start(index);
}

export class Load {
  readonly #isQuick: boolean;
  readonly #warmUpMs: number | null;
  readonly #backlogThousands: number;
  readonly #loops: Promise<void>[] = [];
  readonly #errors: unknown[] = [];
  #delays: number[] = [];
  #left = Infinity;
  #isRunning = true;
  #pause: Promise<void> | null = null;

  constructor(isQuick: boolean, warmUpMs: number | null = null, backlogThousands = isQuick ? 20 : 300) {
    this.#backlogThousands = backlogThousands;
    this.#warmUpMs = warmUpMs;
    this.#isQuick = isQuick;
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  readonly fail = (error: unknown): void => void this.#errors.push(error);

  received(body: Uint8Array | null): void {
    if (body === null) return this.fail(new Error('a message has lost its body'));
    this.#delays.push(performance.now() - new DataView(body.buffer, body.byteOffset).getFloat64(0));
    if ((this.#left -= 1) === 0) this.fail(new Error('the backlog ran out, so the figures would be wrong'));
  }

  /** Sends a backlog that `readers` will each receive. */
  async fill(readers: number, send: () => Promise<unknown>): Promise<void> {
    this.#left = this.#backlogThousands * 1000 * readers;
    await times(this.#backlogThousands, () => Promise.all(Array.from({ length: 1000 }, send)));
  }

  /** Repeats `step` back to back, or at a random moment of each period, except during a pause. */
  repeat(step: () => Promise<unknown>, periodMs = 0): void {
    this.#loop(() => this.#pause ?? step(), periodMs);
  }

  /** Repeats a consumer's `step`, during a pause too. */
  poll(step: () => Promise<unknown>): void {
    this.#loop(step, 0);
  }

  async pause(ms: number): Promise<void> {
    this.#pause = sleep(ms).then(() => void (this.#pause = null));
    await this.#pause;
  }

  #loop(step: () => Promise<unknown>, periodMs: number): void {
    const loop = async (): Promise<void> => {
      for (let due = performance.now(); this.#isRunning; due += periodMs) {
        if (periodMs > 0) await sleep(Math.max(0, due + Math.random() * periodMs - performance.now()));
        await step();
      }
    };
    this.#loops.push(loop().catch(this.fail));
  }

  async run<Clients>(
    { start, hasBacklog }: Shape<Clients>,
    clients: Clients,
    servers: { readonly pids: readonly number[]; readonly kind: keyof typeof LEVEL_WINDOWS },
    figures: Figures,
  ): Promise<void> {
    try {
      await start(clients, this);
      const levelWindows = this.#isQuick || hasBacklog ? 0 : LEVEL_WINDOWS[servers.kind];
      if (this.#warmUpMs === null) await warmUntilLevel(async () => (await this.window()).length, levelWindows);
      else await this.window(this.#warmUpMs);
      const { delays, seconds, nodesCpu, ownCpu, otherCores } = await this.measure(servers.pids);
      figures.add('received', delays.length / seconds, '/s');
      if (!hasBacklog) figures.latencies('sent to received', delays);
      figures.add('server CPU per message', (nodesCpu * 1e6) / delays.length, 'µs');
      figures.add('client CPU', (ownCpu / seconds) * 100, '% of a core');
      figures.add('other work on the machine', otherCores * 100, '% of a core');
    } finally {
      await this.stop();
    }
  }

  async measure(pids: readonly number[], ms?: number): Promise<Measurement> {
    const stretch = new Stretch(pids);
    const delays = [...(await this.window(ms))];
    if (delays.length === 0) throw new Error('no message was received');
    return { delays, ...stretch.end() };
  }

  /** Waits for at least `count` more messages, and resolves to their number. */
  async receive(count: number): Promise<number> {
    this.#delays = [];
    while (this.#delays.length < count) {
      await sleep(20);
      if (this.#errors.length > 0) throw this.#errors[0];
    }
    return this.#delays.length;
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#loops);
  }

  async window(ms = this.#isQuick ? QUICK_WINDOW_MS : WINDOW_MS): Promise<readonly number[]> {
    this.#delays = [];
    await sleep(ms);
    if (this.#errors.length > 0) throw this.#errors[0];
    return this.#delays;
  }
}
