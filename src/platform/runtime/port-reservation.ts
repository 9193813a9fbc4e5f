/**
 * Ports that stay with one local cluster, also before its nodes listen and while one of them is down.
 *
 * The range is divided into blocks. A process owns a block while it listens on the block's first port, so clusters that start at
 * the same time never pick the same port, and the kernel ends the reservation with the process.
 */
import type { Server } from 'node:net';
import type { Random } from '../ports/index.ts';
import { HIGHEST, isFree, LOWEST, tryListen } from './free-ports.ts';

const BLOCK = 32;
const BLOCKS = Math.floor((HIGHEST - LOWEST) / BLOCK);

export interface PortReservation {
  readonly ports: readonly number[];
  readonly release: () => void;
}

/**
 * Rejects when too few ports are free. The reservation keeps no process alive.
 * @param width each port is the first of so many consecutive free ones; less than a block
 */
export async function reservePorts(count: number, host: string, random: Random, width = 1): Promise<PortReservation> {
  const locks: Server[] = [];
  const ports: number[] = [];
  const release = (): void => {
    for (const lock of locks.splice(0)) lock.close();
  };
  const start = random.below(BLOCKS);
  for (let block = 0; block < BLOCKS && ports.length < count; block += 1) {
    const first = LOWEST + ((start + block) % BLOCKS) * BLOCK;
    const lock = await tryListen(first, '127.0.0.1');
    if (lock === null) continue;
    locks.push(lock.unref());
    for (let port = first + 1, run = 0; port < first + BLOCK && ports.length < count; port += 1) {
      run = (await isFree(port, host)) ? run + 1 : 0;
      if (run < width) continue;
      ports.push(port + 1 - width);
      run = 0;
    }
  }
  if (ports.length === count) return { ports, release };
  release();
  throw new Error(`${count} free ports wanted on ${host}, ${ports.length} found`);
}

/** Reserved until this process exits. */
export async function freePorts(count: number, host: string, random: Random): Promise<readonly number[]> {
  return (await reservePorts(count, host, random)).ports;
}
