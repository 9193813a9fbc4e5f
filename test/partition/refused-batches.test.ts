/** Batches in flight behind a retriable refusal are not reported as out of order, and do not overtake the refused batch. */
import { describe, expect, it } from 'vitest';
import { nodeId } from '../../raft/index.ts';
import { batchOf, PartitionRig, SETTINGS } from './partition-rig.ts';

const FULL = { kind: 'full', path: '/data', position: null, reason: 'no space left' } as const;

/** Sends the producer's batches with these numbers at once. */
async function send(rig: PartitionRig, ...numbers: number[]): Promise<(string | undefined)[]> {
  const answers = numbers.map((number) => rig.produce(batchOf(2, { producerId: 7, sequence: 2 * number })));
  await rig.clock.advance(50);
  return answers.map(({ outcome }) => outcome?.kind);
}

const FAULTS: { name: string; kind: string; set: (rig: PartitionRig, on: boolean) => unknown }[] = [
  { name: 'a full disk', kind: 'storage', set: (rig, on) => (rig.at(1).log.failure = on ? FULL : null) },
  { name: 'a full write queue', kind: 'storage', set: (rig, on) => (rig.mayTakeMore = !on) },
  {
    name: 'a small ISR',
    kind: 'not-enough-replicas',
    set: (rig, on) => rig.assign(1, 1, { version: on ? 2 : 3, isr: (on ? [1] : [1, 2, 3]).map((id) => nodeId(id)) }),
  },
  { name: 'another leader', kind: 'not-leader', set: (rig, on) => (on ? rig.assign(2, 2) : rig.assign(1, 3)) },
];

describe.each(FAULTS)('after $name', ({ kind, set }) => {
  it.each([0, 1])('the batches behind refused batch %i get its refusal, and all are stored once', async (first) => {
    const rig = await new PartitionRig({ settings: { ...SETTINGS, minInsyncReplicas: 2 } }).lead();
    if (first > 0) await send(rig, 0);
    set(rig, true);
    expect(await send(rig, first, first + 1)).toEqual([kind, kind]);
    set(rig, false);
    await rig.clock.advance(1000);
    expect(await send(rig, first + 2, first + 3)).toEqual([kind, kind]);
    expect(new Set(await send(rig, first, first + 1, first + 2, first + 3))).toEqual(new Set(['acknowledged']));
    expect(rig.partition().logEnd).toBe(2 * (first + 4));
  });
});

it.each([
  { what: 'retries the next', numbers: [2, 2] },
  { what: 'never retries', numbers: [2, 3, 4, 5, 6] },
  { what: 'skips the next too', numbers: [3] },
])('a producer that gives up a refused batch and $what is told of the gap', async ({ numbers }) => {
  const rig = await new PartitionRig().lead();
  await send(rig, 0);
  rig.mayTakeMore = false;
  await send(rig, 1);
  rig.mayTakeMore = true;
  expect(await send(rig, ...numbers)).toEqual([...numbers.slice(1).map(() => 'storage'), 'out-of-order-sequence']);
});

it.each([0, 60, 61])('%i bytes that are no batch are refused like a batch', (length) => {
  const rig = new PartitionRig();
  for (const fill of [0x02, 0x7f, 0xff])
    expect(rig.produce(Buffer.alloc(length, fill)).outcome).toMatchObject({ kind: 'not-leader' });
});
