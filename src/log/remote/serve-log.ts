/** Serves remote clients of a log without a machine, through the same calls as the member's own application. */
import type { ReplicatedGroup } from '../group.ts';
import { pagesOf } from '../log-api.ts';
import type { LogCalls } from '../log-api.ts';
import { APPEND, BOUNDS, GET, READ, TRIM } from './methods.ts';
import type { ClientService } from './service.ts';
import { toWire } from './wire.ts';

export function serveLog(service: ClientService, group: ReplicatedGroup, log: LogCalls): void {
  service.serve(APPEND, (appends, signal) =>
    Promise.all(appends.map(({ entries, after }) => group.propose(entries, { after, signal }).then(undefined, toWire))),
  );
  service.serve(GET, (offset, signal) => log.get(offset, { signal }));
  service.serve(BOUNDS, (_, signal) => log.bounds({ signal }));
  service.serve(TRIM, (before, signal) => log.trim(before, { signal }));
  service.serveStream(READ, ({ from, end }, signal) => pagesOf(group, from ?? null, end ?? Infinity, signal));
}
