/** One log as a stream: a head, the state of its newest snapshot, and the batches after that. */
import { byteCount, offset as toOffset, present } from '../../../raft/index.ts';
import { isJsonObject, isName, isWhole } from '../../../storage/index.ts';
import type { ReplicaLog } from '../../../storage/index.ts';
import type { AppliedRecord } from '../applied-file.ts';
import type { Settings } from '../contract.ts';
import { isFacts } from '../ledger.ts';
import type { Facts } from '../ledger.ts';

const RUN_BYTES = byteCount(1 << 20);

export interface CopyHead {
  readonly name: string;
  readonly mode: Settings['mode'];
  /** Where the snapshot ends. Null: there is none, and the batches start at 0. */
  readonly snapshot: { readonly end: number; readonly term: number } | null;
  readonly committed: number;
  readonly end: number;
  /** The highest that the replica has seen. */
  readonly term: number;
  readonly facts: Facts;
  readonly applied: AppliedRecord | null;
}

/** Read `state` to its end, and then `batches`. */
export interface LogCopy {
  readonly head: CopyHead;
  readonly state: Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
  /** Each item is a run of whole batches. */
  readonly batches: AsyncIterable<Buffer>;
}

export function isCopyHead(value: unknown): value is CopyHead {
  if (!isJsonObject(value)) return false;
  const { name, mode, snapshot, committed, end, term, facts, applied } = value;
  return (
    isName(name) &&
    (mode === 'log' || mode === 'machine') &&
    (snapshot === null || (isJsonObject(snapshot) && isWhole(snapshot['end']) && isWhole(snapshot['term']))) &&
    [committed, end, term].every(isWhole) &&
    isFacts(facts) &&
    (applied === null || isJsonObject(applied))
  );
}

export async function* batchRuns(
  log: ReplicaLog,
  from: number,
  end: number,
  reader: Pick<ReplicaLog, 'read'> = log,
): AsyncGenerator<Buffer, void> {
  for (let next = toOffset(from); next < end;) {
    if (next < log.logStart) throw new Error(`offset ${next} is no longer in the log`);
    const run = await reader.read(next, {
      end: toOffset(end),
      bytesMax: RUN_BYTES,
      atLeastOne: true,
      failsAtHole: true,
    });
    const bytes = Buffer.concat(run.buffers);
    run.release();
    if (run.positions[0]?.base !== next) throw new Error(`offset ${next} is no longer in the log`);
    next = present(run.positions.at(-1), 'the last batch of a run').end;
    yield bytes;
  }
}
