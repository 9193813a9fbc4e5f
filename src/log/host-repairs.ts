/**
 * Connects the repair and the scrub to the logs of one directory.
 *
 * Embedded logs send no hole marks, so members with and without batch lists work together.
 */
import type { GroupId } from '../../raft/index.ts';
import { LogRepairs, Scrubber } from '../replication/repair/index.ts';
import type { Host, Settings } from './contract.ts';
import { storePath } from './directory.ts';
import type { ReplicatedGroup } from './group.ts';
import { groupIdOf } from './recovery.ts';
import { SNAPSHOT_CHUNK } from './snapshot-fetch.ts';

type Groups = ReadonlyMap<GroupId, ReplicatedGroup>;

function serving(groups: Groups, id: GroupId): ReplicatedGroup | undefined {
  const group = groups.get(id);
  return group?.isServing === true ? group : undefined;
}

export function makeRepairs({ rpc, ports }: Host, groups: Groups): LogRepairs {
  rpc.streams.serve(SNAPSHOT_CHUNK, async (request) => {
    const value = (await serving(groups, groupIdOf(request.name))?.repair.chunk(request)) ?? 'later';
    return { kind: 'ok', value } as const;
  });
  const repairs: LogRepairs = new LogRepairs({
    streams: rpc.streams,
    clock: ports.clock,
    sink: ports.log,
    logOf: (id) => serving(groups, id)?.replica.log ?? null,
    peersOf: (id) => groups.get(id)?.repair.donors() ?? [],
    // Another group's log of the same name can have the same offsets and terms.
    mayAsk: (node, id) => groups.get(id)?.members.isLinked(node) === true,
    unprovenAdvice: 'restore a backup, unless a snapshot or a trim covers them',
    onUnfilled: (id, outcome) =>
      groups
        .get(id)
        ?.repair.onUnfilled({ ...outcome, holes: outcome.holes.filter((hole) => repairs.isUnfilled(id, hole)) }),
  });
  return repairs;
}

export function makeScrubber({ rpc, ports, store, repairs }: Host, groups: Groups, settings: Settings): Scrubber {
  return new Scrubber({
    self: settings.id,
    clock: ports.clock,
    disk: ports.disk,
    sink: ports.log,
    rpc,
    repairs,
    path: `${storePath(settings.directory)}/logs/@scrub`,
    isNew: store.standing.kind === 'new',
    settings: { intervalMs: settings.scrubIntervalMs, bytesPerSecond: settings.scrubBytesPerSecond },
    groups: () => [...groups.keys()],
    replica: (id) => serving(groups, id)?.replica ?? 'the log is not open',
    nodes: (id) => {
      const peers = groups.get(id)?.peers();
      // The last log is removed before the scrub saves its position.
      return peers === undefined && groups.size > 0 ? [] : [settings.id, ...(peers ?? []).map(({ node }) => node)];
    },
    store: (id) => (id === [...groups.keys()].find((each) => serving(groups, each)) ? store : null),
    snapshots: (id) => {
      const repair = serving(groups, id)?.repair;
      return repair === undefined ? null : { store: repair.files, rewrite: () => repair.rewriteSnapshot() };
    },
  });
}
