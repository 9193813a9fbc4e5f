/** Evens out the numbers of replicas and preferred leaders: within each topic first, and then over all topics. */
import type { ByteBalance } from './byte-balance.ts';
import { isMovable, leadOf, mayBalance } from './draft.ts';
import type { Draft, Planned, Work } from './draft.ts';
import { lowest } from './loads.ts';
import type { Load, Machine, Measure, Worker } from './loads.ts';

interface Evening<Holder extends Load> {
  readonly holders: readonly Holder[];
  readonly measure: Measure;
  readonly allows: (partition: Planned, from: Holder, to: Holder) => boolean;
  readonly move: (partition: Planned, from: Holder, to: Holder) => boolean;
}

/** Each of these returns whether it changed anything. */
export function evenReplicas(draft: Draft, bytes: ByteBalance): Work<boolean> {
  // A copy that evens out only its topic needs a second to make up for it, whose partition may be resting.
  const isWorthwhile = (from: Machine, to: Machine): boolean =>
    !draft.options.automatic || from.count('replicas') - to.count('replicas') >= 2;
  return evenOut<Machine>(draft, {
    holders: draft.machines,
    measure: 'replicas',
    allows: (partition, from, to) =>
      isWorthwhile(from, to) && bytes.gain(from, to, partition.info.bytes) >= 0 && draft.mayMove(partition, from, to),
    move: (partition, from, to) => draft.move(partition, from, to, 'balance'),
  });
}

/** Only reorders replicas. That copies nothing, so a partition that has just moved need not rest first. */
export function evenLeaders(draft: Draft): Work<boolean> {
  return evenOut<Machine>(draft, {
    holders: draft.machines,
    measure: 'leads',
    allows: (partition, from, to) =>
      leadOf(partition.info, partition.target)?.machine === from &&
      (to.isIn(partition.info.leaderRacks) || !from.isIn(partition.info.leaderRacks)) &&
      partition.target.some(({ machine, isOpen }) => machine === to && isOpen) &&
      isMovable(partition),
    move: (partition, _from, to) => {
      const target = partition.target.toSorted((a, b) => Number(b.machine === to) - Number(a.machine === to));
      return draft.assign(partition, target, 'balance');
    },
  });
}

/** A worker can lead only what it holds, so leaders are evened out by moving too. The followers even out the rest. */
export function* evenWorkers(draft: Draft, machine: Machine): Work {
  const holders = machine.workers.filter(({ isOpen }) => isOpen);
  if (holders.length < 2) return;
  for (const measure of ['leads', 'replicas'] as const) {
    const evening: Evening<Worker> = {
      holders,
      measure,
      allows: (partition, from, to) =>
        (leadOf(partition.info, partition.target) === from) === (measure === 'leads') &&
        mayBalance(partition) &&
        ((!partition.holders.includes(from) && from.fileSystem === to.fileSystem) ||
          draft.hasSpareRoom(partition, [to])),
      move: (partition, from, to) => {
        const target = partition.target.map((worker) => (worker === from ? to : worker));
        return draft.assign(partition, target, 'balance');
      },
    };
    while (yield* evenOut(draft, evening)) continue;
  }
}

function* evenOut<Holder extends Load>(draft: Draft, evening: Evening<Holder>): Work<boolean> {
  let changed = false;
  for (const [topic, partitions] of draft.topics) {
    if (partitions.length > 1) while (yield* moveOne(draft, evening, topic)) changed = true;
    yield 1;
  }
  while (yield* moveOne(draft, evening)) changed = true;
  return changed;
}

/** Moves the cheapest replica to a holder that has at least two fewer, of `topic` or of all topics. No topic gets less even. */
function* moveOne<Holder extends Load>(draft: Draft, evening: Evening<Holder>, topic?: string): Work<boolean> {
  const { measure, allows, move } = evening;
  const surplus = (from: Load, to: Load, of?: string): number => from.count(measure, of) - to.count(measure, of);
  const holders = evening.holders.toSorted((a, b) => surplus(a, b, topic) || surplus(a, b));
  const ofTopic = topic === undefined ? undefined : draft.topics.get(topic);
  for (const to of holders) {
    yield 2;
    for (const from of holders.toReversed()) {
      if (surplus(from, to, topic) < 2) break;
      const held = draft.heldBy(from);
      const searched = ofTopic !== undefined && ofTopic.length < held.size ? ofTopic : [...held];
      yield searched.length;
      const candidates = searched.filter(
        (each) =>
          (topic === undefined || each.info.topic === topic) &&
          held.has(each) &&
          surplus(from, to, each.info.topic) > 0 &&
          allows(each, from, to),
      );
      // A replica that this plan has put there is redirected for free.
      const cheapest = lowest(candidates, ({ replicas, info }) => [
        Number(replicas.some((worker) => [worker, worker.machine].some((load: Load) => load === from))),
        info.bytes,
      ]);
      if (cheapest === undefined) continue;
      if (move(cheapest, from, to)) return true;
      break;
    }
  }
  return false;
}
