/**
 * Looks at the node's links, disk, pauses and session four times per session timeout. A healthy node sends nothing. One that sees
 * trouble reports it to the voters, and learns from their responses whether it is the odd one out.
 * See docs/internals/failure-detection.md.
 */
import { millis } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import type { BrokerLifecycle, Controller, HealthReport } from '../../cluster/controller/index.ts';
import { FailureDomains, IF_MAJORITY_IS_LOST } from '../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import type { HealthFacts } from '../../cluster/serving/index.ts';
import type { Timer } from '../../platform/ports/index.ts';
import type { NodeHealth, NodeServices } from '../../protocols/index.ts';
import { defineMethod, hasFields } from '../../replication/rpc/index.ts';
import { DiskWatch } from './disk-watch.ts';
import { LinkWatch } from './link-watch.ts';
import { PauseWatch } from './pause-watch.ts';
import { StuckClients } from './stuck-clients.ts';

interface PeerView {
  /** The nodes whose frames it receives. */
  readonly hears: readonly NodeId[];
  /** Its slowest recent disk probe, if the caller's disk is slow. */
  readonly syncMs: number | null;
  /** Its own process has run without delays. Present if the caller's keeps pausing. */
  readonly isSteady?: boolean;
  /** It has a controller, which has fenced or demoted the caller. */
  readonly isCallerOut: boolean;
  readonly isCallerDemoted?: true;
}

const isNodeList = (value: unknown): boolean => Array.isArray(value) && value.every(Number.isInteger);

const REPORT_HEALTH = defineMethod<HealthReport, PeerView>('cluster.health', {
  timeoutMs: 5000,
  requestBytesMax: 16 << 10,
  isRequest: hasFields({ silent: isNodeList, broken: isNodeList, disk: (value) => typeof value === 'string' }),
});

/** Durations, in session timeouts. An idle data lane carries one keep-alive in each. */
const TICK = 0.25;
const HEARD = 0.3;
const UNHEARD = 0.5;
const SILENT = 1.5;
const VIEW_VALID = 2;
/** The controller has had time to demote one end of a link. */
const UNRESOLVED = 6;
/** Asked besides the voters, of which there may be only one. */
const WITNESSES = 3;

export interface MonitoredNode extends Pick<
  NodeServices,
  'options' | 'transport' | 'rpc' | 'clients' | 'image' | 'serving'
> {
  readonly lifecycle: Pick<BrokerLifecycle, 'answeredAt' | 'isDemoted'>;
  readonly controller: Pick<Controller, 'onHealthReport'>;
}

export class HealthMonitor implements NodeHealth {
  facts: HealthFacts = { isIsolated: false, isOutdated: false, isDemoted: false };
  silent: readonly NodeId[] = [];
  readonly #node: MonitoredNode;
  readonly #onTick: () => void;
  readonly #self: NodeId;
  readonly #sessionMs: number;
  readonly #links: LinkWatch;
  readonly #disk: DiskWatch;
  readonly #pauses: PauseWatch;
  readonly #views = new Map<NodeId, PeerView & { readonly askedAt: number; readonly at: number }>();
  #stuck: StuckClients | null = null;
  #wasTroubled = false;
  #probedAt = -Infinity;
  #timer: Timer | null = null;

  constructor(node: MonitoredNode, onTick: () => void) {
    const { config, ports, store } = node.options;
    this.#node = node;
    this.#onTick = onTick;
    this.#self = config.node;
    this.#sessionMs = config.timing.brokerSession;
    this.#links = new LinkWatch(this.#sessionMs);
    this.#disk = new DiskWatch(config, ports, store);
    this.#pauses = new PauseWatch(this.#sessionMs, TICK * this.#sessionMs);
    node.rpc.serve(REPORT_HEALTH, (report, from) => this.#onReport(from.node, report));
  }

  start(): void {
    this.#timer = this.#node.options.ports.clock.setTimer(millis(TICK * this.#sessionMs), this.#tick, 'aligned');
  }

  stop(): void {
    this.#timer?.cancel();
  }

  readonly #tick = (): void => {
    this.start();
    const image = this.#node.image();
    const peers = [...new Set([...image.brokers.keys(), ...this.#voters()])];
    const silent = peers.filter((peer) => this.#isSilent(peer, SILENT));
    // A node that is starting has no session yet, and is fenced.
    if (this.#node.lifecycle.answeredAt === -Infinity && silent.length === 0 && !this.#wasTroubled) return;
    this.#disk.tick(image.brokers.get(this.#self)?.demotion?.reason === 'disk-slow');
    const now = this.#node.options.ports.clock.now();
    if (this.#node.serving.hasStarted) this.#pauses.tick(now);
    const isPausing = this.#pauses.keepsPausing(now);
    const unheard = peers.filter((peer) => this.#wasUnheardAt(peer, now));
    const hasBadLink = silent.length > 0 || unheard.length > 0 || this.#links.flapping(now).length > 0;
    const hasController = this.#isWithin(this.#node.lifecycle.answeredAt, SILENT);
    const isTroubled = hasBadLink || isPausing || !hasController || this.#disk.isSlow || this.#node.lifecycle.isDemoted;
    // One more tick withdraws the report.
    if (!isTroubled && !this.#wasTroubled) return;
    this.#wasTroubled = isTroubled;
    // Before the views from before a long pause are dropped.
    const pauses = isPausing && { pauses: this.#pauseState(image) };
    for (const [peer, { at }] of this.#views) if (!this.#isWithin(at, VIEW_VALID)) this.#views.delete(peer);
    const links = this.#links.tick({
      now,
      silent,
      unheard,
      isAlive: (peer) => this.#isAlive(peer),
      isCut: (peer) => this.#isCut(peer),
    });
    this.#report(image, { ...links, ...pauses, disk: this.#diskState(image) });
    // Without a controller, nobody tells it about peers that it hears but cannot connect to. If the majority is only down, the
    // job of a consumer that is closed runs again. Sparing it would strand one that acknowledges in batches.
    const unreachable = hasController
      ? silent
      : peers.filter((peer) => silent.includes(peer) || this.#node.transport.status(peer)?.connected === false);
    this.#judgeSelf(unreachable, hasController);
    this.#onTick();
    // Only its peers notice that what it sends is lost.
    this.#closeStuck(image, [...new Set([...unreachable, ...(image.brokers.get(this.#self)?.demotion?.peers ?? [])])]);
  };

  /** A node that has restarted behind a broken link may have applied no metadata. */
  #voters(): readonly NodeId[] {
    const { voters } = this.#node.image();
    return (voters.length > 0 ? voters : this.#node.options.config.voters).map(({ node }) => node);
  }

  #isWithin(at: number, sessions: number): boolean {
    return this.#node.options.ports.clock.now() - at < sessions * this.#sessionMs;
  }

  #isSilent(peer: NodeId, sessions: number): boolean {
    return (this.#node.transport.status(peer)?.dataSilentMs ?? 0) >= sessions * this.#sessionMs;
  }

  #hears(peer: NodeId): boolean {
    return this.#isWithin(this.#node.transport.status(peer)?.lastFrameAt ?? -Infinity, HEARD);
  }

  #isAlive(peer: NodeId): boolean {
    const views = [...this.#views.values()];
    return this.#hears(peer) || views.some(({ at, hears }) => this.#isWithin(at, 1.5 * TICK) && hears.includes(peer));
  }

  #wasUnheardAt(peer: NodeId, at: number): boolean {
    return at - (this.#node.transport.status(peer)?.lastFrameAt ?? at) >= UNHEARD * this.#sessionMs;
  }

  #isCut(peer: NodeId): boolean {
    return [...this.#views.values()].some(
      ({ askedAt, hears }) =>
        hears.includes(peer) && this.#isWithin(askedAt, 1.5 * TICK) && this.#wasUnheardAt(peer, askedAt),
    );
  }

  /** Load that slows one more failure domain makes no outlier. */
  #diskState(image: MetadataImage): HealthReport['disk'] {
    if (!this.#disk.isSlow) return 'ok';
    const domains = new FailureDomains(image);
    const others = new Map([...this.#views].filter(([peer]) => domains.of(peer) !== domains.of(this.#self)));
    const slowestMs = Math.max(...[...others.values()].map(({ syncMs }) => syncMs ?? Infinity));
    return domains.count(others.keys()) >= 2 && this.#disk.isOutlier(slowestMs) ? 'outlier' : 'slow';
  }

  #pauseState(image: MetadataImage): NonNullable<HealthReport['pauses']> {
    const domains = new FailureDomains(image);
    const others = new Map([...this.#views].filter(([peer]) => domains.of(peer) !== domains.of(this.#self)));
    const areSteady = [...others.values()].every(({ isSteady }) => isSteady === true);
    return areSteady && domains.count(others.keys()) >= 2 ? 'outlier' : 'recurring';
  }

  #report({ brokers }: MetadataImage, report: HealthReport): void {
    const { rpc, options } = this.#node;
    this.#note(this.#self, report);
    const witnesses =
      report.disk === 'ok' ? new FailureDomains({ brokers }).representatives().slice(0, WITNESSES) : brokers.keys();
    const askedAt = options.ports.clock.now();
    for (const peer of new Set([...this.#voters(), ...witnesses, ...report.silent])) {
      if (peer === this.#self) continue;
      // A peer that is unreachable has no say.
      void rpc.call(peer, REPORT_HEALTH, report).then(({ value }) => {
        if (value !== undefined) this.#views.set(peer, { ...value, askedAt, at: options.ports.clock.now() });
      });
    }
  }

  /** One bad link does not show which end is at fault. Their other links do, once they carry large packets. */
  #note(from: NodeId, report: HealthReport): void {
    const { controller, transport, options } = this.#node;
    controller.onHealthReport(from, report);
    if (report.silent.length === report.broken.length || this.#isWithin(this.#probedAt, VIEW_VALID)) return;
    this.#probedAt = options.ports.clock.now();
    transport.probeLinks();
  }

  #onReport(from: NodeId, report: HealthReport): PeerView {
    const { brokers } = this.#node.image();
    const caller = brokers.get(from);
    this.#note(from, report);
    return {
      hears: [...brokers.keys()].filter((peer) => this.#hears(peer)),
      syncMs: report.disk === 'ok' ? null : this.#disk.measure(),
      ...(report.pauses !== undefined && { isSteady: this.#pauses.isSteady(this.#node.options.ports.clock.now()) }),
      isCallerOut: this.#node.serving.hasSession && (caller?.fenced === true || caller?.demotion !== undefined),
      ...(this.#node.serving.hasSession && caller?.demotion !== undefined && { isCallerDemoted: true }),
    };
  }

  #judgeSelf(silent: readonly NodeId[], hasController: boolean): void {
    const { lifecycle, options } = this.#node;
    const voters = this.#voters();
    const isIsolated = !hasController && 2 * voters.filter((node) => silent.includes(node)).length >= voters.length;
    if (isIsolated && !this.facts.isIsolated)
      options.ports.log.log('warn', 'this node reaches no majority of the voters', {
        silent: silent.join(),
        next: IF_MAJORITY_IS_LOST,
      });
    this.silent = silent;
    const views = [...this.#views.values()];
    const isOutdated = !hasController && views.some(({ isCallerOut }) => isCallerOut);
    // The controller may have moved behind the broken link, where heartbeats do not find it.
    const isReportedDemoted =
      !this.#isWithin(lifecycle.answeredAt, UNHEARD) &&
      views.some(({ askedAt, isCallerDemoted }) => isCallerDemoted === true && askedAt > lifecycle.answeredAt);
    this.facts = { isIsolated, isOutdated, isDemoted: hasController && (lifecycle.isDemoted || isReportedDemoted) };
  }

  #closeStuck(image: MetadataImage, silent: readonly NodeId[]): void {
    const { clients, options } = this.#node;
    const { isOutdated, isIsolated, isDemoted } = this.facts;
    const isUnresolved = (peer: NodeId): boolean =>
      image.brokers.get(peer)?.fenced === false && this.#isSilent(peer, UNRESOLVED);
    // An outdated node never learns of its demotion, which names the peers that miss its frames.
    const mayBeStuck = isOutdated || isIsolated || (isDemoted && silent.length > 0) || silent.some(isUnresolved);
    if (!mayBeStuck) this.#stuck?.end(clients.connections.list());
    this.#stuck = mayBeStuck ? (this.#stuck ?? new StuckClients()) : null;
    const metadata = isOutdated ? 'outdated' : isIsolated ? 'frozen' : 'current';
    const closed = this.#stuck?.tick({ self: this.#self, image, silent, metadata }, clients.connections.list()) ?? 0;
    if (closed > 0)
      options.ports.log.log('warn', 'closed connections that wait for unreachable nodes', {
        closed,
        silent: silent.join(),
      });
  }
}
