/** Assembles routing on a node. It holds no timer and sends nothing until it is used. */
import { unknownVhost } from '../../cluster/controller/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { RequestAccess } from '../../security/index.ts';
import type { Caller } from '../../security/index.ts';
import type { ExchangeRouter } from '../forwarding/index.ts';
import { ok, ROUTED_HOLDER } from '../service/index.ts';
import { AbandonedQueues } from './lifecycle/abandoned-queues.ts';
import type { Owner, QueueName, Routing, RoutingService, RoutingUsage } from './api.ts';
import { CallerRouting } from './caller-routing.ts';
import { refuseConnection, refuseStranger } from './session/client-limits.ts';
import { ConnectionOwner } from './session/connection-owner.ts';
import type { RoutingContext } from './context.ts';
import { exchangeRouter } from './exchanges/exchange-router.ts';
import type { CallerParts, NodeParts } from './parts.ts';
import { OrphanedDelays } from './lifecycle/orphaned-delays.ts';
import { QueueKeepers } from './lifecycle/queue-keepers.ts';
import { UnusedQueues } from './lifecycle/unused-queues.ts';
import { readStatistics, serveStatistics } from './queue-statistics.ts';
import type { RoutingError, RoutingResult } from './result.ts';
import { RoutedPublisher } from './exchanges/routed-publisher.ts';
import { Routes } from './exchanges/routes.ts';
import { StreamQueues } from './streams/stream-queues.ts';
import { TableLease } from './table/table-lease.ts';
import { TableWriter } from './table/table-writer.ts';
import { TemporaryDeadLetters } from './temporary/temporary-dead-letters.ts';
import { TemporaryQueues } from './temporary/temporary-queues.ts';

const SYNC_TIMEOUT_MS = 1000;

export class NodeRouting implements RoutingService {
  /** For the forwarder. */
  readonly router: ExchangeRouter;
  readonly #parts: NodeParts;
  /** With what each is told when its virtual host is deleted. */
  readonly #owners = new Map<ConnectionOwner, ((error: RoutingError) => void) | undefined>();
  readonly #clients = (): Iterable<ConnectionOwner> => this.#owners.keys();
  readonly #abandoned: AbandonedQueues;
  readonly #orphans: OrphanedDelays;
  readonly #unused: UnusedQueues;
  #seen: MetadataImage;

  constructor(context: RoutingContext) {
    const routes = new Routes(context);
    const lease = new TableLease(context);
    const writer = new TableWriter(context, lease);
    const temporaries = new TemporaryQueues(context, writer, (dying, message) => deadLetters.add(dying, message));
    const publisher = new RoutedPublisher(context, lease, temporaries, routes);
    const deadLetters: TemporaryDeadLetters = new TemporaryDeadLetters({
      clock: context.ports.clock,
      routes,
      publisher,
      totals: temporaries.totals,
    });
    this.#parts = {
      context,
      routes,
      lease,
      writer,
      temporaries,
      publisher,
      keepers: new QueueKeepers(context, writer),
      streams: new StreamQueues(context),
    };
    serveStatistics(this.#parts);
    this.#abandoned = new AbandonedQueues(context, writer);
    this.#orphans = new OrphanedDelays(context);
    this.#unused = new UnusedQueues(context, this.#parts.keepers.deletions);
    this.#seen = context.image();
    this.router = exchangeRouter(this.#parts);
  }

  get usage(): RoutingUsage {
    const { size, totals, backlogs } = this.#parts.temporaries;
    return {
      owners: this.#owners.size,
      temporaryQueues: size,
      temporaryBytes: totals.bytes,
      backlogBytes: backlogs.diskBytes,
      discarded: totals.discarded,
      queueChurn: this.#parts.writer.queueChurn,
    };
  }

  setReferences(topics: () => Iterable<string>): void {
    this.#unused.references = topics;
  }

  deadLetterTargets(topic: string): readonly string[] | null {
    return this.#parts.routes.deadLetterTargets(topic);
  }

  async syncTable(): Promise<void> {
    await this.#parts.temporaries.deferred.syncAll(SYNC_TIMEOUT_MS + this.#parts.context.streams.allowanceMs);
  }

  statistics(queues: readonly QueueName[]): ReturnType<RoutingService['statistics']> {
    return readStatistics(this.#parts, queues);
  }

  as(caller: Caller, request: string, protocol = request): Routing {
    const { security, queues, operations, onIgnored } = this.#parts.context;
    const parts: CallerParts = {
      principal: caller.principal,
      ...this.#parts,
      protocol,
      access: new RequestAccess(security.authorizer, caller, request),
      queues: queues.as(caller, request, ROUTED_HOLDER),
      operations: operations.as(caller, request),
      audit: (change) => security.audit.change(caller, request, { change }),
      ignore: (options, type, vhost, name) => {
        for (const each of options) onIgnored({ ...each, protocol, resource: `${type} '${name}' in vhost '${vhost}'` });
      },
    };
    return new CallerRouting(parts, (vhost, onEnd) => this.#connect(parts, vhost, onEnd));
  }

  activeHolders(topic: string): Promise<RoutingResult<readonly string[] | null>> {
    return this.#parts.keepers.activeHolders(topic);
  }

  onImage(image: MetadataImage): void {
    const [{ routing: before, security }, table] = [this.#seen, image.routing];
    this.#seen = image;
    this.#abandoned.onImage(image);
    this.#parts.lease.onImage();
    if (image.security.acls !== security.acls) {
      this.#parts.temporaries.onAcls(table);
      this.#parts.streams.onAcls();
    }
    if (table === before) return;
    this.#orphans.onTable(before, table);
    this.#parts.writer.shares.onTable(before, table);
    if (table.vhosts !== before.vhosts) {
      for (const [owner, onEnd] of this.#owners) {
        if (table.vhosts.has(owner.vhost)) continue;
        void owner.close();
        onEnd?.(unknownVhost(owner.vhost));
      }
      this.#parts.keepers.onPolicies(before);
    }
    this.#parts.temporaries.onTable(before, table);
  }

  stop(): void {
    this.#abandoned.close();
    this.#unused.close();
    this.#parts.temporaries.deferred.close();
    this.#parts.temporaries.backlogs.stop();
    this.#parts.streams.close();
    this.#parts.lease.keepAlive(false);
  }

  #connect(parts: CallerParts, vhost: string, onEnd?: (error: RoutingError) => void): RoutingResult<Owner> {
    const { context, lease } = this.#parts;
    const { routing } = context.image();
    if (!routing.vhosts.has(vhost)) return context.serving.absenceRefusal ?? unknownVhost(vhost);
    const owner: ConnectionOwner = new ConnectionOwner(
      parts,
      vhost,
      this.#clients,
      () => {
        if (this.#owners.delete(owner) && this.#owners.size === 0) lease.keepAlive(false);
      },
      (error) => {
        void owner.close();
        onEnd?.(error);
      },
    );
    const refusal = refuseStranger(parts, vhost) ?? refuseConnection(routing, this.#clients, owner);
    if (refusal !== null) return refusal;
    if (this.#owners.set(owner, onEnd).size === 1) lease.keepAlive(true);
    return ok(owner);
  }
}
