/** Derives the events of `flotilla explain cluster` from a decision. They commit in the same batch as what they describe. */
import type { NodeId } from '../../../raft/index.ts';
import { runningRescue } from '../metadata/index.ts';
import type { ClusterEvent, MetadataImage, MetadataRecord } from '../metadata/index.ts';
import { reasonOf } from './elections/change-cause.ts';
import type { Command } from './commands/command.ts';

type Change = Pick<ClusterEvent, 'kind' | 'node' | 'cause'> & Partial<Pick<ClusterEvent, 'peers'>>;

const MOVES_EVENT_MS = 3_600_000;

/** `image` is the one that `command` was decided against. */
export function withEvents(
  image: MetadataImage,
  command: Command,
  records: readonly MetadataRecord[],
  wallNow: number,
): readonly MetadataRecord[] {
  const time = Math.max(0, Math.floor(wallNow));
  const changes: Change[] = [];
  if (command.kind === 'record-election') {
    const previous = image.events.findLast(({ kind }) => kind === 'controller-elected');
    const { node, cause } = command;
    changes.push({ kind: 'controller-elected', node, cause, peers: previous === undefined ? [] : [previous.node] });
  }
  for (const record of records) if ('node' in record) changes.push(...nodeChanges(image, record, reasonOf(command)));
  if (records.length > 0) changes.push(...autopilotChanges(image, command, time));
  changes.push(...rescueChanges(command, records));
  if (changes.length === 0) return records;
  const shared = { time, term: image.term, peers: [] };
  return records.concat(changes.map((change) => ({ kind: 'cluster-event', event: { ...shared, ...change } })));
}

/** A run of moves for one goal is one event an hour, or a large repair would push all others out. */
function autopilotChanges(
  { assignedVoters, events }: MetadataImage,
  command: Command,
  time: number,
): readonly Change[] {
  if (command.kind === 'assign-voters') {
    const { nodes, reason: cause } = command;
    const only = (some: readonly NodeId[], others: readonly NodeId[], kind: string): readonly Change[] =>
      some.filter((node) => !others.includes(node)).map((node) => ({ kind, node, cause }));
    return [...only(nodes, assignedVoters, 'vote-assigned'), ...only(assignedVoters, nodes, 'vote-withdrawn')];
  }
  if (command.kind !== 'move-replicas') return [];
  const cause = reasonOf(command);
  const run = events.slice(events.findLastIndex(({ kind }) => kind !== 'replicas-moving') + 1);
  return run.some((event) => event.cause === cause && time - event.time < MOVES_EVENT_MS)
    ? []
    : [{ kind: 'replicas-moving', node: command.controller, cause }];
}

function rescueChanges(command: Command, records: readonly MetadataRecord[]): readonly Change[] {
  if (command.kind !== 'begin-rescue' && command.kind !== 'advance-rescue') return [];
  const set = records.find((record) => record.kind === 'rescue-set');
  if (set === undefined || (command.kind === 'advance-rescue' && runningRescue(set) !== null)) return [];
  const kind = command.kind === 'begin-rescue' ? 'rescue-started' : 'rescue-finished';
  return [{ kind, node: command.controller, cause: 'rescue' }];
}

function nodeChanges(
  image: MetadataImage,
  record: Extract<MetadataRecord, { readonly node: unknown }>,
  cause: string,
): readonly Change[] {
  const { node } = record;
  const before = image.brokers.get(node);
  if (before === undefined) return [];
  if (record.kind === 'broker-fenced') return [{ kind: 'node-fenced', node, cause }];
  if (record.kind === 'broker-unfenced' && before.fenced) return [{ kind: 'node-unfenced', node, cause: 'caught-up' }];
  if (record.kind === 'broker-demoted') {
    const { demotion } = record;
    if (demotion === undefined) return [{ kind: 'demotion-ended', node, cause: 'fault-cleared' }];
    return [{ kind: 'node-demoted', node, cause: demotion.reason, peers: demotion.peers }];
  }
  if (record.kind !== 'broker-registered') return [];
  // A new incarnation starts fenced and without a demotion.
  return [
    ...(before.fenced ? [] : [{ kind: 'node-fenced', node, cause }]),
    ...(before.demotion === undefined ? [] : [{ kind: 'demotion-ended', node, cause }]),
  ];
}
