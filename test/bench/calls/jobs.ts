/** Queues in the states that the operations of all interfaces start from. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client, Queue, QueueMessage, QueueOptions, SendOptions, Sent } from '../../../src/client/connect.ts';
import { BODY, times } from './operation.ts';

export const KEEPING: QueueOptions = { history: '1h', keepResults: '1h' };

export interface Jobs {
  readonly queue: Queue;
  readonly sent: readonly Sent[];
}

interface HeldJobs extends Jobs {
  readonly held: readonly QueueMessage[];
}

export const withJobId = (index: number): SendOptions => ({ jobId: `j${index}` });

export class JobMaker {
  readonly #client: Client;

  constructor(client: Client) {
    this.#client = client;
  }

  async ready(name: string, count: number, send: (index: number) => SendOptions = () => ({})): Promise<Jobs> {
    const queue = await this.#client.queue(name, KEEPING);
    const sent = await queue.sendBulk(Array.from({ length: count }, (_, at) => ({ value: BODY, options: send(at) })));
    return { queue, sent };
  }

  delayed(name: string, count: number): Promise<Jobs> {
    return this.ready(name, count, () => ({ delay: '1h' }));
  }

  async held(name: string, count: number, send?: (index: number) => SendOptions): Promise<HeldJobs> {
    const jobs = await this.ready(name, count, send);
    const held: QueueMessage[] = [];
    while (held.length < count) held.push(...(await jobs.queue.receive({ max: 1000, wait: '10s', lock: '1h' })));
    return { ...jobs, held };
  }

  async settled(name: string, count: number, how: 'ack' | 'bury' | 'reject'): Promise<Jobs> {
    const jobs = await this.held(name, count);
    await Promise.all(jobs.held.map((job) => job[how]()));
    return jobs;
  }

  /** Each has a job id, and its dead letter has arrived. */
  async failed(name: string, count: number): Promise<Jobs> {
    const [jobs, letters] = [await this.held(name, count, withJobId), await this.#client.queue(`${name}.dlq`)];
    await Promise.all(jobs.held.map((job) => job.reject()));
    while ((await letters.counts()).ready < count) await sleep(20);
    return jobs;
  }

  /** Each waits for one child in the queue `NAME-children`. */
  async waiting(name: string, count: number): Promise<Jobs> {
    const [jobs, children] = [await this.held(name, count), await this.#client.queue(`${name}-children`)];
    await Promise.all(jobs.held.map((job) => job.waitFor('next', [{ queue: children.name, value: BODY }])));
    return jobs;
  }

  /** Each is ready again, after its child has completed. */
  async resumed(name: string, count: number): Promise<Jobs> {
    const [jobs, children] = [await this.waiting(name, count), await this.#client.queue(`${name}-children`)];
    for (let left = count; left > 0;) {
      const held = await children.receive({ max: 1000, wait: '10s' });
      left -= (await Promise.all(held.map((child) => child.ack({ result: 1 })))).length;
    }
    return jobs;
  }

  async scheduled(name: string, count: number): Promise<{ readonly queue: Queue; readonly names: string[] }> {
    const queue = await this.#client.queue(name);
    const names = await times(count, async (at) => (await queue.schedule(`s${at}`, { every: '1d' }, BODY)).name);
    return { queue, names };
  }
}
