/** Which files of a log directory recovery reads. Those that lie wholly below the log start are of no use. */
import type { Offset } from '../../../raft/index.ts';
import type { BatchHeader } from '../../segment/batch-header.ts';
import { FileWindow } from '../../segment/file-window.ts';
import { headerAt } from '../../segment/header-search.ts';
import type { IndexPorts } from '../../segment/segment-index.ts';
import { segmentFileName } from '../../segment/segment-name.ts';
import type { Referenced } from './recovery-plan.ts';

/** The files from the one that holds the log start up to the one that holds the last referenced batch. */
export async function referencedFiles(
  ports: IndexPorts,
  directory: string,
  bases: readonly Offset[],
  { end }: Referenced,
  logStart: Offset,
): Promise<readonly Offset[]> {
  const below = bases.filter((base) => base <= logStart);
  // A stray file must not hide the segment before it.
  for (let base = below.at(-1); base !== undefined && below.length > 1; base = below.at(-1)) {
    if (await beginsAtName(ports, directory, base)) break;
    below.pop();
  }
  return bases.filter((base) => base >= (below.at(-1) ?? 0) && base < end);
}

/** `bases` without the stray files before the segment that holds the log start. A scan would take one for the log's end. */
export async function scannedFiles(
  ports: IndexPorts,
  directory: string,
  bases: readonly Offset[],
  logStart: Offset,
): Promise<readonly Offset[]> {
  const below = bases.filter((base) => base <= logStart);
  if (below.length < 2) return bases;
  const segments: Offset[] = [];
  for (const base of below) if (await beginsAtName(ports, directory, base)) segments.push(base);
  return bases.filter((base) => base >= (segments.at(-1) ?? 0) || segments.includes(base));
}

async function beginsAtName(ports: IndexPorts, directory: string, base: Offset): Promise<boolean> {
  return (await readHeader(ports, pathOf(directory, base), 0))?.base === base;
}

/** Null if the file has no valid header at that byte. */
export async function readHeader(ports: IndexPorts, path: string, position: number): Promise<BatchHeader | null> {
  const file = await FileWindow.open(ports, path);
  return file.use(() => headerAt(file, position));
}

export function pathOf(directory: string, base: Offset): string {
  return `${directory}/${segmentFileName(base, 'log')}`;
}
