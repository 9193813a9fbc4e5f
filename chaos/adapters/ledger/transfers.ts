/**
 * A11: a transaction's sends and acknowledgements take effect together or not at all.
 *
 * Every attempt sends messages of its own, so one delivered output proves that this attempt was applied, whatever its client was
 * told. Then its other outputs are owed, and no other attempt on its inputs may be applied. An input leaves only by a transfer.
 */
import type { FaultHistory, MessageHistory } from './history.ts';

export interface TransferHistory {
  readonly name: string;
  /** What it acknowledges. */
  readonly inputs: readonly MessageHistory[];
  /** What it sends to queues that are drained. */
  readonly outputs: readonly MessageHistory[];
  /** When its first input was delivered. */
  readonly since: number;
  outcome: 'open' | 'committed' | 'refused' | 'unknown';
}

const isDelivered = (message: MessageHistory): boolean =>
  message.routes.some(({ queue }) => queue.deliveries.has(message));

export const mayBePurged = ({ routes, sentAt }: MessageHistory): boolean =>
  routes.some(({ queue }) => queue.removals.some(({ operation }) => !operation.isRefused && operation.end >= sentAt));

const isApplied = ({ outcome, outputs }: TransferHistory): boolean =>
  outcome === 'committed' || outputs.some(isDelivered);

const missingOutput = ({ outputs }: TransferHistory): MessageHistory | undefined =>
  outputs.find((output) => !isDelivered(output) && !mayBePurged(output));

const describe = ({ name, outcome }: TransferHistory): string => `${name} (${outcome})`;

export function transfersByInput(
  transfers: readonly TransferHistory[],
): ReadonlyMap<MessageHistory, readonly TransferHistory[]> {
  const byInput = new Map<MessageHistory, readonly TransferHistory[]>();
  for (const transfer of transfers)
    for (const input of new Set(transfer.inputs)) byInput.set(input, [...(byInput.get(input) ?? []), transfer]);
  return byInput;
}

/** Markers follow the response, so a power loss that takes unsynced writes may split any earlier transfer. */
export function appliedAtomically(
  transfers: readonly TransferHistory[],
  faults: FaultHistory,
): readonly TransferHistory[] {
  return transfers.filter((each) => isApplied(each) && !faults.mayBeUnsynced(each.since, Infinity));
}

/** What a drain still waits for, as violations. */
export function unfinishedTransfers(transfers: readonly TransferHistory[], faults: FaultHistory): readonly string[] {
  const found = transfers.flatMap(({ name, outcome }) => (outcome === 'open' ? `A4: ${name} gets no response` : []));
  for (const transfer of appliedAtomically(transfers, faults)) {
    const missing = missingOutput(transfer);
    if (missing !== undefined)
      found.push(`A11: ${describe(transfer)} took effect without ${missing.id} in ${missing.routes[0]?.queue.name}`);
  }
  for (const [input, attempts] of transfersByInput(transfers)) {
    if (mayBePurged(input) || faults.mayBeUnsynced(input.sentAt, Infinity)) continue;
    if (!attempts.some((each) => each.outcome !== 'refused' && missingOutput(each) === undefined))
      found.push(`A11: ${input.id} is neither moved nor delivered again after ${attempts.map(describe).join(', ')}`);
  }
  return found;
}

/** A lone acknowledgement of a finished message succeeds, and repeats nothing. */
export function repeatedTransfers(transfers: readonly TransferHistory[], faults: FaultHistory): readonly string[] {
  const sending = appliedAtomically(transfers, faults).filter(({ outputs }) => outputs.length > 0);
  return [...transfersByInput(sending)].flatMap(([{ id }, applied]) =>
    applied.length > 1 ? `${id} was moved by ${applied.map(describe).join(' and again by ')}` : [],
  );
}
