/**
 * The `stats` and `list-tubes` commands. Job counts are those of the cluster; connection and command counts are this node's.
 *
 * An empty tube is listed only if a client of this node uses or watches it, or a worker has called `reserve` on it.
 */
import { readOptions } from '../../message/index.ts';
import type { Operations } from '../../queue/operations/index.ts';
import { queueNameOfTopic } from '../../queue/service/index.ts';
import type { Counts, PeekedMessage } from '../../queue/service/index.ts';
import { VERSION } from '../../version.ts';
import type { CommandName } from './command-reader.ts';
import { NOT_FOUND, yamlList, yamlMap } from './responses.ts';
import type { Response } from './responses.ts';
import type { ServerState, Tubes } from './server-state.ts';
import { countsOf, existingTubes, isInUse } from './tubes.ts';

const COUNTED: readonly CommandName[] = [
  'put',
  'peek',
  'peek-ready',
  'peek-delayed',
  'peek-buried',
  'reserve',
  'reserve-with-timeout',
  'delete',
  'release',
  'use',
  'watch',
  'ignore',
  'bury',
  'kick',
  'touch',
  'stats',
  'stats-job',
  'stats-tube',
  'list-tubes',
  'list-tube-used',
  'list-tubes-watched',
  'pause-tube',
];

const seconds = (ms: number): number => Math.max(0, Math.floor(ms / 1000));
const total = (tubes: readonly Counts[], count: (tube: Counts) => number): number =>
  tubes.reduce((sum, tube) => sum + count(tube), 0);

function jobCounts(tubes: readonly Counts[]): Record<string, number> {
  return {
    'current-jobs-urgent': total(tubes, ({ urgent }) => urgent),
    'current-jobs-ready': total(tubes, ({ counts }) => counts.ready),
    'current-jobs-reserved': total(tubes, ({ counts }) => counts.acquired),
    'current-jobs-delayed': total(tubes, ({ counts }) => counts.delayed),
    'current-jobs-buried': total(tubes, ({ counts }) => counts.buried),
  };
}

export function jobStats(id: number, topic: string, job: PeekedMessage, wallNow: number): Response {
  const timeLeftMs = job.lockLeftMs ?? (job.dueAt === null ? 0 : job.dueAt - wallNow);
  // The delay of a release is not stored, only its due time.
  const delayMs =
    job.history.releases === 0 ? (readOptions(job.headers).options.delay ?? 0) : job.dueAt === null ? 0 : timeLeftMs;
  return yamlMap({
    id,
    tube: `"${queueNameOfTopic(topic) ?? topic}"`,
    state: job.state === 'acquired' ? 'reserved' : job.state,
    pri: job.priority,
    age: seconds(wallNow - job.appendedAt),
    delay: Math.max(0, Math.ceil(delayMs / 1000)),
    ttr: seconds(job.lockMs),
    'time-left': seconds(timeLeftMs),
    file: 0,
    reserves: job.attempts,
    ...job.history,
  });
}

export async function tubeStats(server: ServerState, operations: Operations, tube: string): Promise<Response> {
  const result = await countsOf(operations, tube);
  if (result.kind === 'error') return result;
  if (!isInUse(result.value) && !server.referencedTubes().has(tube)) return NOT_FOUND;
  const counts = result.value;
  const pausedMs = counts[0]?.pausedMs ?? 0;
  const pause = server.pauses.get(tube);
  return yamlMap({
    name: `"${tube}"`,
    ...jobCounts(counts),
    'total-jobs': total(counts, ({ events }) => events.published),
    'current-using': server.countClients(({ used }) => used === tube),
    'current-watching': server.countClients(({ watched }) => watched.has(tube)),
    'current-waiting': server.countClients(({ watched, isWaiting }) => isWaiting && watched.has(tube)),
    'cmd-delete': total(counts, ({ finished }) => finished.acked + finished.deleted),
    'cmd-pause-tube': pause?.count ?? 0,
    pause: pausedMs > 0 ? Math.max(pause?.seconds ?? 0, Math.ceil(Math.round(pausedMs) / 1000)) : 0,
    'pause-time-left': seconds(pausedMs),
  });
}

export function listTubes(server: ServerState, all: Tubes): Response {
  return all.kind === 'error' ? all : yamlList(existingTubes(server, all.value));
}

export function serverStats(server: ServerState, all: Tubes): Response {
  if (all.kind === 'error') return all;
  const tubes = [...all.value.values()].flat();
  const { config, ports, incarnation } = server.node.options;
  return yamlMap({
    ...jobCounts(tubes),
    ...Object.fromEntries(COUNTED.map((name) => [`cmd-${name}`, server.commandCounts.get(name) ?? 0])),
    'job-timeouts': total(tubes, ({ events }) => events['lock-expired']),
    'total-jobs': total(tubes, ({ events }) => events.published),
    'max-job-size': server.jobBytesMax,
    'current-tubes': existingTubes(server, all.value).size,
    'current-connections': server.clients.size,
    'current-producers': server.countClients(({ isProducer }) => isProducer),
    'current-workers': server.countClients(({ isWorker }) => isWorker),
    'current-waiting': server.countClients(({ isWaiting }) => isWaiting),
    'total-connections': server.totalConnections,
    pid: 0,
    version: `"flotilla-${VERSION}"`,
    'rusage-utime': ports.host.cpuSeconds().toFixed(6),
    'rusage-stime': '0.000000',
    uptime: seconds(server.clock.now() - server.startedAt),
    'binlog-oldest-index': 0,
    'binlog-current-index': 0,
    'binlog-records-migrated': 0,
    'binlog-records-written': 0,
    'binlog-max-size': 0,
    draining: false,
    id: Buffer.from(incarnation).toString('hex').slice(0, 16),
    hostname: `"${config.peer.advertised.host}"`,
    os: '"flotilla"',
    platform: '"node"',
  });
}
