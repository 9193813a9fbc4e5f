/**
 * `npm run task -- log:speed [PART…] [--seconds=10]`: three processes of each system in turn, with 200-byte writes through the leader.
 * Each phase follows a warm-up of the same kind. In `etcd` and the `-remote` parts, a fourth process writes with the system's client.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts, nodeRandom } from '../../../src/platform/runtime/index.ts';
import { Figures, figureTable } from '../figure.ts';
import type { Figure } from '../figure.ts';
import { flotilla, flotillaRemote } from './group.ts';
import { runClient, runMember } from './member.ts';
import { dledger, etcd } from './peers.ts';
import { Processes } from './speed.ts';
import type { Rig, Speed } from './speed.ts';

type Part = (rig: Rig, figures: Figures) => Promise<void>;

function speed(measure: (rig: Rig) => Promise<Speed>): Part {
  return async (rig, figures) => {
    const { rate, latencies } = await measure(rig);
    figures.add('2,000 in flight', rate, '/s');
    figures.latencies('one in flight', latencies);
  };
}

const PARTS: Readonly<Record<string, Part>> = {
  flotilla: speed(flotilla),
  'flotilla-remote': speed(flotillaRemote),
  etcd: speed(etcd),
  dledger: speed((rig) => dledger(rig, false)),
  'dledger-remote': speed((rig) => dledger(rig, true)),
};

async function main(args: readonly string[]): Promise<number> {
  const option = args.find((arg) => /^--seconds=[1-9]\d{0,3}$/.test(arg));
  const seconds = Number(option?.split('=')[1] ?? 10);
  const names = args.filter((arg) => arg !== option);
  if (names.some((name) => !Object.hasOwn(PARTS, name))) {
    console.error(`usage: npm run task -- log:speed [${Object.keys(PARTS).join('] [')}] [--seconds=10]`);
    return 64;
  }
  const all: Figure[] = [];
  for (const [name, part] of Object.entries(PARTS)) {
    if (names.length > 0 && !names.includes(name)) continue;
    console.error(name);
    const ports = await freePorts(6, '127.0.0.1', nodeRandom());
    const directory = mkdtempSync(join(tmpdir(), 'flotilla-log-speed-'));
    const processes = new Processes();
    const figures = new Figures(name, name.startsWith('dledger') ? 'os' : 'always', (figure) => all.push(figure));
    try {
      await part({ directory, ports, seconds, processes }, figures);
    } finally {
      await processes.kill();
      rmSync(directory, { recursive: true });
    }
  }
  console.log(figureTable(all));
  return 0;
}

const [first, id, directory = '', ...voters] = process.argv.slice(2);
if (first === 'member') await runMember(Number(id), directory, voters);
else if (first === 'client') await runClient(Number(id), voters);
else process.exitCode = await main(process.argv.slice(2));
