/**
 * The broker's side of its life in the cluster: register, serve, leave.
 *
 * ```
 *  starting ─attempted incarnation durable─▶ registering ─committed─▶ fenced ─heartbeat, caught up─▶ serving
 *                                                ▲                      │▲       │ shutdown()
 *                                                └─unknown to controller┘└─fenced┤
 *                                                                                ▼
 *                          superseded (another life is registered: stop)      leaving ─may stop─▶ stopped
 * ```
 *
 * One loop, one request at a time. The incarnation is made durable as "attempted" before it is asked for, and as
 * "registered" once confirmed: after a restart the directory can prove that it is this node's own (docs/internals/controller.md).
 */
import { millis } from '../../../../raft/index.ts';
import type { Incarnation, Millis, NodeId } from '../../../../raft/index.ts';
import type { Clock, Timer } from '../../../../storage/index.ts';
import { retryDelayMs } from '../../../platform/ports/index.ts';
import type { LogSink } from '../../../platform/ports/index.ts';
import type { MetadataImage } from '../../metadata/index.ts';
import type { Outcome } from '../commands/command.ts';
import type { ControllerClient } from '../commands/controller-client.ts';
import type { FoundReplica } from '../commands/broker-reports.ts';
import type { Refusal } from '../commands/refusal.ts';
import type { BrokerHeartbeat, RegisterBroker } from './broker-command.ts';

export type LifecycleState = 'starting' | 'registering' | 'fenced' | 'serving' | 'leaving' | 'stopped' | 'superseded';

export interface SpaceReports {
  isLow(): boolean;
  isFull(): boolean;
  isAtFloor(): boolean;
  /** The nodes that the controller knows to be in each of these states. */
  onLowNodes(low: readonly NodeId[], full: readonly NodeId[], atFloor: readonly NodeId[]): void;
}

export interface BrokerLifecyclePorts {
  /** Everything of the registration but what was found on disk. */
  readonly registration: Omit<RegisterBroker, 'kind' | 'found'>;
  readonly client: Pick<ControllerClient, 'ask'>;
  readonly clock: Clock;
  readonly sink: LogSink;
  /** What is on disk of isr replicas; asked anew for each registration. */
  readonly found: () => readonly FoundReplica[];
  /** Durable before it resolves (`Store.setIncarnation`). */
  readonly persistIncarnation: (kind: 'attempted' | 'registered', incarnation: Incarnation) => Promise<void>;
  /** The metadata applied here. */
  readonly image: () => MetadataImage;
  /** True when this node can serve (listeners are up). */
  readonly ready: () => boolean;
  readonly hasUncheckedLogs?: () => boolean;
  /** If it returns a number, the heartbeat reports that instead of the registration's state memory. */
  readonly stateBytes?: () => number | undefined;
  /** Asked for each heartbeat. Undefined: there are none. */
  readonly loweredLimits?: () => BrokerHeartbeat['loweredLimits'];
  /** Asked for each heartbeat. */
  readonly space?: SpaceReports;
  /** Called on each change of state. On `superseded` the process must end: another one owns this node id. */
  readonly onState: (state: LifecycleState) => void;
  /** The controller refuses this node's security settings, so the process must end. */
  readonly onInsecure?: (message: string) => void;
}

export interface BrokerLifecycleSettings {
  /** Between heartbeats while nothing changes: at most a quarter of the session timeout; 500 ms. */
  readonly heartbeatInterval: Millis;
  /** Until the next heartbeat while waiting to be unfenced or to leave, and after metadata was applied; doubles while nothing changes. */
  readonly eagerInterval: Millis;
  /** How long one question may take. */
  readonly requestTimeout: Millis;
}

/** The longest eager interval is 2 to this power times the first. */
const IDLE_ROUNDS_MAX = 3;

/**
 * Whether the controller may be waiting to hear that `after` was applied: it is new, or a registration, a reassignment or a controlled
 * shutdown is under way. The next regular heartbeat reports other changes, of which temporary queues can make hundreds a second.
 */
function isAwaited(before: MetadataImage | null, after: MetadataImage): boolean {
  if (before?.term !== after.term || before.brokers !== after.brokers || before.topicsById !== after.topicsById)
    return true;
  return [...after.brokers.values()].some(({ leaving, fenced }) => leaving && !fenced);
}

export class BrokerLifecycle {
  /** When the controller last responded to a heartbeat, and whether it then had this node demoted. */
  answeredAt = Number.NEGATIVE_INFINITY;
  isDemoted = false;
  /** As {@link heardAt}, but it stands still during a demotion too. */
  leasedAt = Number.NEGATIVE_INFINITY;
  readonly #ports: BrokerLifecyclePorts;
  readonly #settings: BrokerLifecycleSettings;
  #state: LifecycleState = 'starting';
  #wantsShutdown = false;
  #running = false;
  /** What the last answered heartbeat reported. */
  #reported: MetadataImage | null = null;
  #heardAt = Number.NEGATIVE_INFINITY;
  #metadataAt = Number.NEGATIVE_INFINITY;
  /** When a heartbeat left whose response named metadata that is not applied yet. */
  #awaitedMetadata: { readonly at: number; readonly end: number } | null = null;
  /** Why the last registration was refused; it is then tried less often. */
  #refused: string | null = null;
  #nextAt = 0;
  /** Eager questions in a row that changed nothing. */
  #idleRounds = 0;
  #wake: { readonly timer: Timer; readonly resolve: () => void } | null = null;
  #whenStopped: (() => void)[] = [];

  constructor(ports: BrokerLifecyclePorts, settings: BrokerLifecycleSettings) {
    this.#ports = ports;
    this.#settings = settings;
  }

  get state(): LifecycleState {
    return this.#state;
  }

  /**
   * When the last heartbeat left that found this life unfenced, in monotonic milliseconds: for a session from then on nobody is
   * appointed because this node is silent.
   */
  get heardAt(): number {
    return this.#heardAt;
  }

  /** The image has all metadata that was committed before this time. A session alone does not show that. */
  get metadataAt(): number {
    return this.#metadataAt;
  }

  /** Begins; returns at once. Once only. */
  start(): void {
    if (this.#running) return;
    this.#running = true;
    void this.#run();
  }

  /** Metadata was applied, or readiness changed: the controller hears of it soon, if it may be waiting for that. */
  onApplied(): void {
    if (this.#awaitedMetadata !== null) this.#confirmMetadata(this.#awaitedMetadata.at, this.#awaitedMetadata.end);
    if (!this.#isEager()) return;
    this.#idleRounds = 0;
    this.#wakeWithin(this.#settings.eagerInterval);
  }

  heartbeatSoon(): void {
    this.#wakeWithin(this.#settings.eagerInterval);
  }

  /** Leaves in order: resolves when the leaderships are elsewhere, or after `timeout` (then the cluster notices by itself). */
  async shutdown(timeout: Millis): Promise<'left' | 'timeout'> {
    if (!['fenced', 'serving', 'leaving'].includes(this.#state)) {
      this.stop();
      return 'left';
    }
    this.#wantsShutdown = true;
    this.#idleRounds = 0;
    this.#wakeWithin(millis(0));
    await new Promise<void>((resolve) => {
      const timer = this.#ports.clock.setTimer(timeout, resolve);
      this.#whenStopped.push(() => {
        timer.cancel();
        resolve();
      });
    });
    const left = this.state === 'stopped';
    this.stop();
    return left ? 'left' : 'timeout';
  }

  /** Ends at once; sends nothing more. */
  stop(): void {
    this.#running = false;
    if (this.#state !== 'superseded') this.#become('stopped');
    this.#wakeWithin(millis(0));
  }

  #isEager(): boolean {
    const image = this.#ports.image();
    if (this.isDemoted && this.#state === 'fenced') return false;
    return this.#state !== 'serving' || (image.end !== this.#reported?.end && isAwaited(this.#reported, image));
  }

  #become(state: LifecycleState): void {
    if (state === this.#state) return;
    this.#state = state;
    this.#idleRounds = 0;
    this.#ports.onState(state);
    if (state !== 'stopped' && state !== 'superseded') return;
    this.#running = false;
    for (const resolve of this.#whenStopped.splice(0)) resolve();
  }

  async #run(): Promise<void> {
    const { incarnation } = this.#ports.registration;
    await this.#ports.persistIncarnation('attempted', incarnation);
    if (this.#running) this.#become('registering');
    while (this.#running) {
      if (this.#state === 'registering') await this.#register();
      else await this.#heartbeat();
      if (this.#running) await this.#pause();
    }
  }

  async #register(): Promise<void> {
    const { registration, client, found, sink, persistIncarnation } = this.#ports;
    const command: RegisterBroker = { kind: 'register-broker', ...registration, found: found() };
    const outcome = await client.ask(command, this.#settings.requestTimeout, 'repeatable');
    if (!this.#running || outcome.kind !== 'answer') return;
    if (outcome.answer.kind === 'refused') {
      const { refusal } = outcome.answer;
      if (refusal.reason === 'insecure-node') this.#ports.onInsecure?.(refusal.message);
      if (refusal.message !== this.#refused) sink.log('warn', 'broker registration rejected', { ...refusal });
      this.#refused = refusal.message;
      return;
    }
    this.#refused = null;
    await persistIncarnation('registered', registration.incarnation);
    if (this.#running) this.#become('fenced');
  }

  async #heartbeat(): Promise<void> {
    const { registration, client, clock, image, ready } = this.#ports;
    const { node, incarnation, settings } = registration;
    const applied = image();
    const own = applied.brokers.get(node);
    const lacksSettings = own?.incarnation === incarnation && own.settings === undefined;
    const loweredLimits = this.#ports.loweredLimits?.();
    const command: BrokerHeartbeat = {
      kind: 'broker-heartbeat',
      node,
      incarnation,
      appliedEnd: applied.end,
      wantsUnfence: ready(),
      wantsShutdown: this.#wantsShutdown,
      ...(this.#ports.space?.isLow() === true && { lowOnSpace: true }),
      ...(this.#ports.space?.isFull() === true && { diskFull: true }),
      ...(this.#ports.space?.isAtFloor() === true && { diskAtFloor: true }),
      ...(this.#ports.hasUncheckedLogs?.() === true && { hasUncheckedLogs: true }),
      ...(lacksSettings && settings && { settings }),
      ...(settings?.stateBytes !== undefined && { stateBytes: this.#ports.stateBytes?.() ?? settings.stateBytes }),
      ...(loweredLimits && { loweredLimits }),
    };
    const began = clock.now();
    const outcome = await client.ask(command, this.#settings.requestTimeout, 'repeatable');
    if (!this.#running) return;
    if (outcome.kind === 'answer') this.#reported = applied;
    this.#onHeartbeatOutcome(command, outcome, began);
  }

  #onHeartbeatOutcome(command: BrokerHeartbeat, outcome: Outcome<BrokerHeartbeat>, began: Millis): void {
    if (outcome.kind !== 'answer') return;
    const { answer } = outcome;
    if (answer.kind === 'refused') {
      this.#onRefusal(answer.refusal);
      return;
    }
    if (!answer.value.fenced) this.#heardAt = began;
    this.#confirmMetadata(began, answer.value.metadataEnd ?? 0);
    this.answeredAt = this.#ports.clock.now();
    this.isDemoted = answer.value.demoted === true;
    if (!answer.value.fenced && !this.isDemoted) this.leasedAt = began;
    const { lowOnSpace = [], diskFull = [], diskAtFloor = [] } = answer.value;
    this.#ports.space?.onLowNodes(lowOnSpace, diskFull, diskAtFloor);
    if (!command.wantsShutdown) this.#become(answer.value.fenced ? 'fenced' : 'serving');
    else this.#become(answer.value.mayStop ? 'stopped' : 'leaving');
  }

  #confirmMetadata(at: number, end: number): void {
    if (this.#ports.image().end < end) this.#awaitedMetadata ??= { at, end };
    else [this.#metadataAt, this.#awaitedMetadata] = [at, null];
  }

  #onRefusal(refused: Refusal): void {
    this.#ports.sink.log('warn', 'broker heartbeat rejected', { ...refused });
    if (refused.reason === 'stale-incarnation') this.#become('superseded');
    else if (this.#wantsShutdown) this.#become('stopped');
    else this.#become('registering');
  }

  async #pause(): Promise<void> {
    const { clock } = this.#ports;
    const eager = this.#refused === null && (this.#isEager() || this.#wantsShutdown);
    const { eagerInterval, heartbeatInterval } = this.#settings;
    // Whoever waits for others, maybe for long, asks less and less often.
    const delay = eager ? retryDelayMs(eagerInterval, heartbeatInterval, this.#idleRounds) : heartbeatInterval;
    this.#idleRounds = Math.min(this.#idleRounds + 1, IDLE_ROUNDS_MAX);
    this.#nextAt = clock.now() + delay;
    await new Promise<void>((resolve) => {
      this.#wake = { timer: clock.setTimer(millis(delay), resolve, eager ? undefined : 'aligned'), resolve };
    });
    this.#wake = null;
  }

  /** Shortens the pause under way. */
  #wakeWithin(delay: Millis): void {
    const wake = this.#wake;
    const at = this.#ports.clock.now() + delay;
    if (wake === null || at >= this.#nextAt) return;
    wake.timer.cancel();
    this.#nextAt = at;
    this.#wake = { timer: this.#ports.clock.setTimer(delay, wake.resolve), resolve: wake.resolve };
  }
}
