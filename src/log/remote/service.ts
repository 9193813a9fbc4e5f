/** What one replica offers to remote clients: its methods, its state, and the limits that their connections share. */
import type { Group } from '../contract.ts';
import type { RemoteMethod } from './methods.ts';
import type { ServerState } from './wire.ts';

/** Watches and reads of all clients. */
export const SERVICE_STREAMS_MAX = 10_000;

export interface Handler {
  readonly method: RemoteMethod<never, unknown>;
  readonly isStream: boolean;
  readonly run: (request: never, signal: AbortSignal) => unknown;
}

export interface ServedClient {
  sendState(): void;
  refuse(reason: string): void;
}

const services = new WeakMap<Group, ClientService>();

export class ClientService {
  readonly group: Group;
  readonly handlers = new Map<string, Handler>();
  readonly clients = new Set<ServedClient>();
  streams = 0;

  static of(group: Group | undefined): ClientService | undefined {
    return group?.stopped === null ? services.get(group) : undefined;
  }

  constructor(group: Group) {
    this.group = group;
    services.set(group, this);
    group.subscribe((event) => {
      if (event.kind === 'stopped') for (const client of this.clients) client.refuse(event.error.message);
      if (event.kind === 'role' && this.clients.size > 0)
        group.host.ports.clock.defer(() => this.clients.forEach((client) => client.sendState()));
    });
  }

  /** `signal` aborts when the client gives the call up or disconnects. */
  serve<Request, Response>(
    method: RemoteMethod<Request, Response>,
    run: (request: Request, signal: AbortSignal) => Response | Promise<Response>,
  ): void {
    this.handlers.set(method.name, { method, run, isStream: false });
  }

  /** Each item is taken only when the client asks for it. */
  serveStream<Request, Item>(
    method: RemoteMethod<Request, Item>,
    run: (request: Request, signal: AbortSignal) => AsyncIterable<Item>,
  ): void {
    this.handlers.set(method.name, { method, run, isStream: true });
  }

  state(): ServerState {
    const { group } = this;
    const { id, mode, maxEntryBytes } = group.settings;
    const isLeader = group.leader === id;
    const reachesLeader = isLeader || group.peers().some(({ node }) => node === group.leader);
    const isHealthy = group.replica.log.failure === null && (mode === 'log' || group.machineOf(id)?.health === 'ok');
    const founders = group.replica.core.initialVoters?.map(({ directory }) => directory);
    const problem = reachesLeader && isHealthy ? null : group.diagnosis();
    return { group: founders?.toSorted().join() ?? null, mode, maxEntryBytes, isLeader, problem };
  }
}
