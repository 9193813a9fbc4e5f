/** Importing batches at their own offsets: gaps, repeats, producer ids, transactions, and the end of an import. */
import { describe, expect, it } from 'vitest';
import type { ImportOwner } from '../../src/cluster/metadata/index.ts';
import { buildForwardedBatch } from '../../src/message/index.ts';
import { importedProducerId } from '../../src/partition/index.ts';
import type { ImportOutcome, ImportRun } from '../../src/partition/index.ts';
import { buildBatch, buildControlBatch, readBatchHeader, readControlBatch } from '../../storage/batch/index.ts';
import { ALL_BYTES, batchOf, markerBatch, NO_VIEW, PartitionRig, SETTINGS, WALL } from './partition-rig.ts';

const MIRROR: ImportOwner = { kind: 'mirror', name: 'm' };
const RESTORE: ImportOwner = { kind: 'restore', name: 'r' };

function importing(owner = MIRROR): Promise<PartitionRig> {
  return new PartitionRig({ settings: { ...SETTINGS, importing: owner } }).lead();
}

function at(base: number, batch: Uint8Array): Buffer {
  const bytes = Buffer.from(batch);
  bytes.writeBigInt64BE(BigInt(base));
  bytes.writeInt32BE(77, 12);
  return bytes;
}

const inTransaction = (producerId: number): Buffer => batchOf(1, { producerId, sequence: 0, transactional: true });

async function run(rig: PartitionRig, batches: Buffer[], more: Partial<ImportRun> = {}): Promise<ImportOutcome | null> {
  let outcome: ImportOutcome | null = null;
  const owner = rig.partition().settings.importing ?? MIRROR;
  rig
    .partition()
    .importBatches({ owner, from: 0, records: Buffer.concat(batches), ...more }, (result) => (outcome = result));
  await rig.clock.advance(300);
  return outcome;
}

function markers(rig: PartitionRig, node = 1): readonly string[] {
  return rig.at(node).log.batches.flatMap(({ bytes }) => {
    const type = readControlBatch(bytes)?.[0]?.type;
    return type === undefined ? [] : `${type} ${readBatchHeader(bytes).producerId - importedProducerId(0)}`;
  });
}

describe('importBatches', () => {
  it('keeps offsets on every replica, fills gaps, and follows the log start', async () => {
    const rig = await importing();
    const far = 2 ** 32;
    const outcome = await run(rig, [at(far, batchOf(3)), at(far + 10, batchOf(2))], { end: far + 20 });
    expect(outcome).toEqual({ kind: 'imported', end: far + 20, logStart: 0 });
    const tail = [`${far}:3`, `${far + 3}:0`, `${far + 10}:2`, `${far + 12}:0`];
    for (const node of [1, 2, 3]) expect(rig.stored(node).slice(3)).toEqual(tail);
    expect(new Set(rig.at(2).log.batches.map(({ bytes }) => readBatchHeader(bytes).term))).toEqual(new Set([1]));
    await run(rig, [], { logStart: far + 1 });
    expect(rig.partitions.map(({ firstOffset }) => firstOffset)).toEqual([far + 1, far + 1, far + 1]);
  });

  it('skips what it has, ignores a cut batch, and reports a lost run', async () => {
    const rig = await importing();
    await run(rig, [at(0, batchOf(2)), at(2, batchOf(2)).subarray(0, 70)]);
    expect(await run(rig, [at(4, batchOf(1))], { from: 4 })).toEqual({ kind: 'import-gap', logEnd: 2 });
    expect(await run(rig, [at(0, batchOf(2)), at(2, batchOf(2))])).toMatchObject({ kind: 'imported', end: 4 });
    await run(rig, [at(3, buildBatch({ records: [], lastOffsetDelta: 4 }))]);
    expect([rig.stored(), rig.partition().logEnd]).toEqual([['0:2', '2:2', '4:0'], 8]);
  });

  it('does not acknowledge a repeat before the original is committed', async () => {
    const rig = await importing();
    rig.at(2).log.automatic = false;
    expect([await run(rig, [at(0, batchOf(1))]), await run(rig, [at(0, batchOf(1))])]).toEqual([null, null]);
  });

  const damaged = at(3, batchOf(1)).fill(0xff, 65, 66);
  it.each([
    ['is damaged: CRC mismatch', [at(2, batchOf(1)), damaged], {}],
    ['overlaps the log end 2', [at(1, batchOf(3))], {}],
    ['is out of order', [at(5, batchOf(1)), at(3, batchOf(1))], {}],
    ['message format 1', [at(2, batchOf(1)).fill(1, 16, 17)], {}],
    ['is incomplete', [at(2, batchOf(1)).subarray(0, 65)], { end: 3 }],
    ['gap larger than', [at(2 ** 50, batchOf(1))], {}],
    ['timestamp beyond', [at(2, batchOf(1, null, 2 ** 60))], {}],
    ['not being imported by restore r', [at(2, batchOf(1))], { owner: RESTORE }],
  ])('appends nothing of a run that %s', async (reason, batches, more) => {
    const rig = await importing();
    await run(rig, [at(0, batchOf(2))]);
    expect(await run(rig, batches, more)).toEqual({ kind: 'import-refused', reason: expect.stringContaining(reason) });
    expect(rig.stored()).toEqual(['0:2']);
  });

  it("replaces the control batches of the source's elections", async () => {
    const rig = await importing();
    await run(rig, [
      at(0, buildControlBatch({ type: 'voters', body: Buffer.from('?'), timestamp: WALL })),
      at(1, batchOf(1)),
    ]);
    expect(rig.stored(2)).toEqual(['0:0', '1:1']);
  });

  it.each([
    [RESTORE, 0],
    [MIRROR, null],
  ])('keeps forwarding marks only for a restore: %o', async (owner, pin) => {
    const rig = await importing(owner);
    const id = { topicId: 'source', partition: 0, group: '', metadataOffset: 1, term: 1, sequence: 1 };
    await run(rig, [at(0, buildForwardedBatch(id, [{ key: null, value: null, timestamp: WALL }]))]);
    expect(rig.partition().forwardPin).toBe(pin);
  });
});

describe('an importing partition', () => {
  it('refuses other writers, but lets a local transaction end', async () => {
    const rig = await importing();
    const readOnly = { kind: 'read-only', reason: 'topic topic is read-only until mirror m is promoted' };
    expect(rig.produce(batchOf(1)).outcome).toEqual(readOnly);
    expect(rig.mark({ producerId: importedProducerId(1), committed: false }).outcome).toEqual(readOnly);
    expect(rig.mark({ producerId: 1, committed: false }).outcome?.kind).toBe('written');
    expect([rig.stored(), rig.partition().deletes, rig.leaderships]).toEqual([[], false, []]);
  });

  it('makes readers wait during a restore', async () => {
    const rig = await importing(RESTORE);
    expect(rig.partition().read(5, ALL_BYTES, true, NO_VIEW)).toEqual({ kind: 'offset-not-available' });
  });

  it('serves read_committed', async () => {
    const rig = await importing();
    await run(rig, [
      at(0, inTransaction(1)),
      at(1, markerBatch({ producerId: 1, committed: false })),
      at(2, inTransaction(2)),
    ]);
    expect(rig.partition().read(0, ALL_BYTES, true, { ...NO_VIEW, isolation: 'committed' })).toMatchObject({
      lastStableOffset: 2,
      aborted: [{ producerId: importedProducerId(1), firstOffset: 0 }],
    });
  });
});

describe('after an import', () => {
  it('a local producer with the id of an imported one loses nothing, and nobody can use an imported id', async () => {
    const rig = await importing();
    await run(rig, [at(0, batchOf(1, { producerId: 0, sequence: 0 }))]);
    rig.partition().configure(SETTINGS);
    const produced = rig.produce(batchOf(1, { producerId: 0, sequence: 0 }));
    await rig.clock.advance(300);
    expect(produced.outcome).toMatchObject({ kind: 'acknowledged', base: 1 });
    expect(rig.partition().producers.state.size).toBe(1);
    expect(rig.produce(batchOf(1, { producerId: importedProducerId(0), sequence: 1 })).outcome?.kind).toBe(
      'invalid-record',
    );
    expect(await run(rig, [at(2, batchOf(1))])).toMatchObject({ kind: 'import-refused' });
  });

  it.each([1, 2])('the leader, node %i, aborts open transactions', async (leader) => {
    const rig = await importing();
    await run(rig, [at(0, inTransaction(1)), at(1, inTransaction(2))]);
    rig.partition(leader).configure(SETTINGS);
    rig.assign(leader, 2);
    await rig.clock.advance(500);
    expect([markers(rig, 3), rig.partition(leader).lastStableOffset()]).toEqual([['abort 1', 'abort 2'], 4]);
  });

  it('endImport commits the transactions that it is told to, once', async () => {
    const rig = await importing(RESTORE);
    await run(rig, [at(4, inTransaction(1)), at(5, inTransaction(2))]);
    const outcomes: ImportOutcome[] = [];
    for (let times = 0; times < 2; times += 1)
      rig.partition().endImport({ owner: RESTORE, commit: [2], logStart: 4 }, (outcome) => outcomes.push(outcome));
    await rig.clock.advance(500);
    const ended = { kind: 'imported', end: 8, logStart: 4 };
    expect([markers(rig), outcomes]).toEqual([
      ['abort 1', 'commit 2'],
      [ended, ended],
    ]);
  });
});
