/** What processes have used, as /proc says: CPU seconds (10 ms steps) and resident memory. Linux only. */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';

const TICKS_PER_SECOND = 100;
const PAGE_BYTES = 4096;
const SECTOR_BYTES = 512;

/** User and system CPU seconds of all `pids` together; those that are gone count 0. NaN without any. */
export function cpuSeconds(pids: readonly number[]): number {
  return pids.length === 0 ? Number.NaN : pids.reduce((sum, pid) => sum + cpuOf(pid), 0);
}

function statOf(pid: number): readonly string[] | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  } catch {
    return null;
  }
}

function cpuOf(pid: number): number {
  const fields = statOf(pid);
  return fields === null ? 0 : (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
}

/** Syncs the file system of `path`, and returns the bytes that anyone has written to its device. NaN without a block device. */
export function deviceWrittenBytes(path: string): number {
  const { dev } = statSync(path);
  const counters = `/sys/dev/block/${(dev >>> 8) & 0xfff}:${(dev & 0xff) | ((dev >>> 20) << 8)}/stat`;
  if (!existsSync(counters)) return Number.NaN;
  execFileSync('sync', ['-f', path]);
  return Number(readFileSync(counters, 'utf8').trim().split(/\s+/)[6]) * SECTOR_BYTES;
}

/** Bytes that all `pids` together have dirtied in the page cache. With large folios, that is far more than reaches the disk. */
export function writtenBytes(pids: readonly number[]): number {
  const of = (pid: number): number => Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1]);
  return pids.reduce((sum, pid) => sum + of(pid), 0);
}

/** The CPU time of the event loop. Unlike wall time, it does not grow while other programs have the cores. */
export function eventLoopCpuMs(pid: number): number {
  return parseInt(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'latin1')) / 1e6;
}

/** CPU seconds to the nanosecond and voluntary context switches of the live threads of `pids`, V8's helper threads included. */
export function threadTotals(pids: readonly number[]): { readonly cpu: number; readonly wakeUps: number } {
  const tasks = pids.flatMap((pid) => readdirSync(`/proc/${pid}/task`).map((task) => `/proc/${pid}/task/${task}`));
  const total = (file: string, pattern: RegExp): number =>
    tasks.reduce((sum, task) => sum + Number(pattern.exec(readFileSync(`${task}/${file}`, 'utf8'))?.[1]), 0);
  return { cpu: total('schedstat', /^(\d+)/) / 1e9, wakeUps: total('status', /^voluntary_ctxt_switches:\s*(\d+)/m) };
}

/** Resident bytes. */
export function residentBytes(pid: number): number {
  const fields = statOf(pid);
  return fields === null ? 0 : Number(fields[21]) * PAGE_BYTES;
}

/** Share of one core that everybody on the machine uses, in CPU seconds since boot. */
export function machineCpuSeconds(): number {
  const line = readFileSync('/proc/stat', 'utf8').split('\n')[0] ?? '';
  const [user = 0, nice = 0, system = 0, , , irq = 0, softirq = 0] = line.split(/\s+/).slice(1).map(Number);
  return (user + nice + system + irq + softirq) / TICKS_PER_SECOND;
}

/** Measures a stretch: wall time, CPU of the nodes, of this process, and of everything else on the machine. */
export class Stretch {
  readonly #pids: readonly number[];
  readonly #started = performance.now();
  readonly #nodes: number;
  readonly #machine = machineCpuSeconds();
  readonly #own = process.cpuUsage();

  constructor(pids: readonly number[]) {
    this.#pids = pids;
    this.#nodes = cpuSeconds(pids);
  }

  end(): { readonly seconds: number; readonly nodesCpu: number; readonly ownCpu: number; readonly otherCores: number } {
    const seconds = (performance.now() - this.#started) / 1000;
    const nodesCpu = cpuSeconds(this.#pids) - this.#nodes;
    const { user, system } = process.cpuUsage(this.#own);
    const ownCpu = (user + system) / 1e6;
    const otherCores = Math.max(0, machineCpuSeconds() - this.#machine - nodesCpu - ownCpu) / seconds;
    return { seconds, nodesCpu, ownCpu, otherCores };
  }
}
