/** What the soak measures. The judged figures come from outside the nodes, so that it can judge older releases too. */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Level } from 'level';
import type { RealCluster } from '../../../chaos/live/real-cluster.ts';
import { present } from '../../../raft/index.ts';
import { residentBytes } from '../node-processes.ts';

const MIB = 2 ** 20;
/** Writes a process's memory use after a full collection into the probe's directory. */
export const HEAP_PROBE = `
if (require('node:worker_threads').isMainThread) {
  const fs = require('node:fs');
  require('node:v8').setFlagsFromString('--expose-gc');
  const collect = require('node:vm').runInNewContext('gc');
  const path = __dirname + '/' + process.pid;
  const write = () => {
    collect();
    const sizes = require('node:v8').getHeapCodeStatistics();
    const code = sizes.code_and_metadata_size + sizes.bytecode_and_metadata_size;
    fs.writeFileSync(path + '.tmp', JSON.stringify({ ...process.memoryUsage(), code }));
    fs.renameSync(path + '.tmp', path);
  };
  write();
  setInterval(write, 20_300).unref();
}`;

/** Summed over the nodes. */
export async function sample(cluster: RealCluster, probes: string): Promise<ReadonlyMap<string, number>> {
  const sizes = new Map<string, number>();
  const add = (name: string, size: number): void => void sizes.set(name, (sizes.get(name) ?? 0) + size);
  for (const { id, admin, dataDir } of cluster.nodes) {
    const pid = present(cluster.pid(id), `the process of node ${id}`);
    const memory = JSON.parse(readFileSync(join(probes, String(pid)), 'utf8')) as NodeJS.MemoryUsage & { code: number };
    add('disk MiB', diskMiB(dataDir));
    add('heap MiB', memory.heapUsed / MIB);
    add('compiled code MiB', memory.code / MIB);
    add('descriptors', readdirSync(`/proc/${pid}/fd`).length);
    add('buffers MiB', memory.arrayBuffers / MIB);
    add('resident MiB', residentBytes(pid) / MIB);
    for (const part of ['logs', 'journal', 'meta', 'queue-index']) add(`${part} MiB`, diskMiB(join(dataDir, part)));
    const metrics = await (await fetch(`${admin}/metrics`)).text();
    for (const [, unit, name, size] of metrics.matchAll(/^flotilla_state_(\w+)\{structure="(\w+)"\} (\S+)/gm))
      add(`${name} ${unit}`, Number(size));
  }
  return sizes;
}

/** In MiB, for a node that is stopped. */
export async function measureIndex(dataDir: string): Promise<{ readonly onDisk: number; readonly live: number }> {
  const path = join(dataDir, 'queue-index');
  const onDisk = diskMiB(path);
  const store = new Level<string, Uint8Array>(path, { valueEncoding: 'view' });
  let bytes = 0;
  for await (const [key, value] of store.iterator()) bytes += key.length + value.length;
  await store.close();
  return { onDisk, live: bytes / MIB };
}

/** `du` exits with 1 if a file disappears while it runs, but still prints the total. */
function diskMiB(path: string): number {
  return Number.parseInt(spawnSync('du', ['-sk', path], { encoding: 'utf8' }).stdout, 10) / 1024;
}
