/** What the scrub keeps across restarts: a history file with one JSON part. Without it, a pass starts at once. */
import { Buffer } from 'node:buffer';
import type { GroupId, Offset } from '../../../raft/index.ts';
import { DiskError, isName, isWhole, readHistoryFile, readJson, writeHistoryFile } from '../../../storage/index.ts';
import type { Disk } from '../../../storage/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import { hasFields } from '../rpc/index.ts';
import type { RequestCheck } from '../rpc/index.ts';
import { isGroupRange, isMismatch } from './verify-methods.ts';
import type { Mismatch } from './verify-methods.ts';
import type { GroupRange } from './verify-service.ts';

const VERSION = 1;

/** A pass reads the groups in the order of their ids. Times are wall-clock milliseconds. */
export interface ScrubState {
  /** When the newest pass began. Null: none has. */
  startedAt: number | null;
  /** Every replica has been read since this time. Before the first complete pass: when the node began to scrub. */
  scrubbedAt: number | null;
  /** The last group that the pass has taken up; empty at its start. Null: it has taken up all. */
  cursor: string | null;
  /** The groups that it has taken up and not finished, with the offsets at which they continue. */
  unfinished: { readonly group: GroupId; position: Offset }[];
  holes: readonly GroupRange[];
  mismatches: readonly Mismatch[];
}

function listOf(check: RequestCheck): RequestCheck {
  return (list) => Array.isArray(list) && list.every(check);
}

const isTime: RequestCheck = (time) => time === null || Number.isFinite(time);

const isState = hasFields({
  version: (version) => version === VERSION,
  startedAt: isTime,
  scrubbedAt: isTime,
  cursor: (cursor) => cursor === null || typeof cursor === 'string',
  unfinished: listOf(hasFields({ group: isName, position: isWhole })),
  holes: listOf(isGroupRange),
  mismatches: listOf(isMismatch),
});

export interface ScrubFilePorts {
  readonly disk: Disk;
  readonly sink: LogSink;
  readonly path: string;
}

export class ScrubFile {
  readonly #ports: ScrubFilePorts;
  #saved = '';
  #writes: Promise<void> = Promise.resolve();

  constructor(ports: ScrubFilePorts) {
    this.#ports = ports;
  }

  async load(): Promise<ScrubState | null> {
    const { disk, path, sink } = this.#ports;
    const parts = await readHistoryFile(disk, path);
    if (parts instanceof DiskError && parts.kind === 'missing') return null;
    const json = parts instanceof DiskError ? null : readJson(parts[0] ?? Buffer.alloc(0));
    if (isState(json)) {
      this.#saved = JSON.stringify(json);
      return json as ScrubState;
    }
    const reason = parts instanceof DiskError ? parts.message : 'unknown version or fields';
    sink.log('warn', 'cannot read the scrub position; starting a new pass', { path, reason });
    return null;
  }

  /** Writes the state as it is when earlier writes have ended, if it has changed. */
  save(state: () => ScrubState): Promise<void> {
    const { disk, path, sink } = this.#ports;
    this.#writes = this.#writes.then(async () => {
      const text = JSON.stringify({ version: VERSION, ...state() });
      if (text === this.#saved) return;
      const error = await writeHistoryFile(disk, path, [Buffer.from(text)]);
      if (error === null) this.#saved = text;
      else sink.log('warn', 'cannot save the scrub position', { path, reason: error.message });
    });
    return this.#writes;
  }
}
