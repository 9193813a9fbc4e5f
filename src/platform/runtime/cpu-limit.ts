/** The cores that this process may use. Node 20's `availableParallelism` knows the affinity mask, but not the cgroup's quota. */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';

const ROOT = '/sys/fs/cgroup';

function readIfPresent(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    // No cgroups, another version of them, or a group without the CPU controller.
    return '';
  }
}

/** The lowest quota of this process's cgroup and its ancestors, in cores. Infinity if there is none. */
export function cgroupCores(read: (path: string) => string = readIfPresent): number {
  const quotas = read('/proc/self/cgroup')
    .split('\n')
    .flatMap((line) => {
      const [, controllers, path = ''] = /^\d+:([^:]*):(.*)$/.exec(line) ?? [];
      const parts = path.split('/');
      const groups = parts.map((_, depth) => parts.slice(0, depth + 1).join('/'));
      if (controllers === '') return groups.map((group) => read(`${ROOT}${group}/cpu.max`).split(' '));
      if (controllers?.split(',').includes('cpu') !== true) return [];
      return groups.map((group) => ['quota', 'period'].map((name) => read(`${ROOT}/cpu${group}/cpu.cfs_${name}_us`)));
    });
  // No limit is "max" in version 2 and -1 in version 1.
  return Math.min(...quotas.map(([quota, period]) => Number(quota) / Number(period)).filter((cores) => cores > 0));
}

/** May be a fraction. */
export function usableCores(): number {
  return Math.min(availableParallelism(), cgroupCores());
}
