/**
 * A machine of the world: what survives its processes (disk, clocks, boot id), and at most one live process.
 *
 *   ports()      starts a process: a fresh set of ports, poisoned when it dies
 *   kill()       kill -9: the page cache stays
 *   powerLoss()  the machine dies too: unsynced data is kept, lost or torn, the boot id changes
 *   pause()      SIGSTOP: its events are held back; resume() brings them as a burst
 *   block()      a long synchronous step: the same, but its threads keep running
 */
import { assert } from '../../raft/index.ts';
import type { Random } from '../../raft/index.ts';
import { drawCrashMode } from './disk-tree.ts';
import type { CrashMode } from './disk-tree.ts';
import type { HeartbeatThread, Ports, StartHeartbeatThread } from '../../src/platform/ports/index.ts';
import type { LifeWatch } from './event-queue.ts';
import { Life } from './life.ts';
import type { Scheduler } from './scheduler.ts';
import { MachineClock, SimClock } from './sim-clock.ts';
import { SimDiskPort } from './sim-disk-port.ts';
import { SimDisk } from './sim-disk.ts';
import { SimHeartbeatThread } from './sim-heartbeat-thread.ts';
import { SimHost } from './sim-host.ts';
import { SimKeyValueOpener, SimKeyValueStores } from './sim-key-value.ts';
import type { SilentDamage } from './sim-key-value.ts';
import { MachineLog, SimLogSink } from './sim-log-sink.ts';
import type { NetworkMachine, SimNetwork } from './sim-network.ts';
import { SimPatterns } from './sim-patterns.ts';
import { SimCron } from './sim-cron.ts';
import { SimCrypto } from './sim-crypto.ts';
import { SimStorePort } from './sim-store-port.ts';
import type { SimStore } from './sim-store.ts';

const LONG_PAUSE_MS = 10_000;
const THREAD_START_MS = 30;

export interface MachineParts {
  readonly name: string;
  readonly index: number;
  readonly random: Random;
  readonly scheduler: Scheduler;
  readonly network: SimNetwork;
  readonly wallStart: number;
  readonly store: (location: string) => SimStore;
}

/** A process that ended itself through `Host.exit`. */
export interface Exit {
  readonly life: string;
  /** Virtual milliseconds. */
  readonly at: number;
  readonly code: number;
  readonly reason: string;
}

export class Machine implements NetworkMachine {
  readonly name: string;
  readonly index: number;
  readonly clock: MachineClock;
  readonly disk: SimDisk;
  readonly log = new MachineLog();
  /** The heap of the processes that start from here on. Undefined: unknown, so that no memory limit applies. */
  oldSpaceBytes: number | undefined;
  /** Exits so far, oldest first. */
  readonly exits: Exit[] = [];
  /** Called when a process has ended itself; a supervisor may start the next from a later event. */
  onExit: ((exit: Exit) => void) | null = null;
  /** No process here may open or accept anything more: what is open stays. */
  outOfHandles = false;
  #watch: LifeWatch | null = null;
  readonly #network: SimNetwork;
  readonly #random: Random;
  readonly #scheduler: Scheduler;
  readonly #stores: SimKeyValueStores;
  readonly #objectStore: MachineParts['store'];
  #life: Life | null = null;
  #processClock: SimClock | null = null;
  readonly #threads = new Set<Life>();
  #blocks = 0;
  #lives = 0;
  #boots = 1;
  #powered = true;
  #pausedAt: number | null = null;
  #longPauses = 0;

  constructor(parts: MachineParts) {
    this.name = parts.name;
    this.index = parts.index;
    this.#random = parts.random;
    this.#scheduler = parts.scheduler;
    this.clock = new MachineClock(parts.scheduler, parts.random.fork('clock').below(1_000_000), parts.wallStart);
    this.disk = new SimDisk(parts.random.fork('disk'));
    this.#network = parts.network;
    this.#objectStore = parts.store;
    this.#stores = new SimKeyValueStores(this.disk);
  }

  /** Whether a process runs here. */
  get running(): boolean {
    return this.#life !== null && this.#life.alive;
  }

  /** Nothing is delivered to it at the moment. */
  get paused(): boolean {
    return this.#pausedAt !== null;
  }

  /** How often it stood still for {@link LONG_PAUSE_MS} at least, now included: nobody can expect an answer meanwhile. */
  get longPauses(): number {
    const since = this.#pausedAt ?? this.#scheduler.now;
    return this.#longPauses + (this.#scheduler.now - since >= LONG_PAUSE_MS ? 1 : 0);
  }

  /** False from a power loss until the next start. */
  get powered(): boolean {
    return this.#powered;
  }

  /** Gives the machine its power back without starting a process: it refuses connections and resets old ones. */
  powerOn(): void {
    if (this.#powered) return;
    this.#powered = true;
    this.#network.wake(this);
  }

  /** Starts a process (and the machine, when it is off); none may be running. */
  ports(): Ports & { readonly startHeartbeatThread: StartHeartbeatThread } {
    assert(!this.running, () => `${this.name} runs already`);
    this.#lives += 1;
    const label = `${this.name}/${this.#lives}`;
    const life = new Life(
      this.#scheduler,
      this.index,
      label,
      this.#random.fork(`chance ${label}`),
      () => this.paused || this.#blocks > 0,
    );
    this.#blocks = 0;
    life.watch = this.#watch;
    this.#life = life;
    this.#processClock = new SimClock(life, this.clock);
    this.powerOn();
    return {
      clock: this.#processClock,
      random: this.#random.fork(`node ${label}`),
      disk: new SimDiskPort(life, this.disk, this),
      keyValues: new SimKeyValueOpener(life, this.#stores),
      network: this.#network.port(life, this),
      host: new SimHost(
        life,
        `${this.name}-boot-${this.#boots}`,
        (code, reason) => this.#exited(label, code, reason),
        this.oldSpaceBytes,
      ),
      log: new SimLogSink(life, this.log, {}),
      patterns: new SimPatterns(),
      cron: new SimCron(),
      crypto: new SimCrypto(label),
      objectStore: ({ location }) => Promise.resolve(new SimStorePort(this.#objectStore(location), life, this.name)),
      startHeartbeatThread: () =>
        new Promise((resolve) => life.schedule('event', THREAD_START_MS, () => resolve(this.#startThread(life)))),
    };
  }

  #startThread(process: Life): HeartbeatThread {
    const life = new Life(this.#scheduler, this.index, process.label, process.chance.fork('thread'), () => this.paused);
    this.#threads.add(life);
    life.onEnd(() => this.#threads.delete(life));
    life.onEnd(process.onEnd((how) => life.end(how)));
    return new SimHeartbeatThread(new SimClock(life, this.clock), this.#network.port(life, this), () =>
      life.end('process'),
    );
  }

  /** Blocks the event loop of the process. Resolves as one of the events that were held back. */
  block(milliseconds: number): Promise<void> {
    const life = this.#life;
    this.#blocks += 1;
    this.#scheduler.schedule(null, 'event', milliseconds, () => {
      if (life === this.#life && --this.#blocks === 0) life?.release();
    });
    return new Promise((resolve) => life?.schedule('event', 0, resolve));
  }

  /** Told of every step of the process, and of those after it; null: nobody is. */
  set watch(watch: LifeWatch | null) {
    this.#watch = watch;
    if (this.#life !== null) this.#life.watch = watch;
  }

  /** The process ends itself (no memory, a failed assertion of its runtime); nothing happens when none runs. */
  abort(code: number, reason: string): void {
    const life = this.#life;
    if (life === null || !life.alive) return;
    life.note('exit', code, 0, reason);
    this.#exited(life.label, code, reason);
  }

  /** Fires the timers that a stopped process has left. Kill it afterwards. Resolves to an error if they do not end. */
  drainTimers(): Promise<Error | null> {
    return this.#processClock?.drainTimers() ?? Promise.resolve(null);
  }

  /** kill -9 of the process; nothing happens when none runs. */
  kill(): void {
    if (!this.running) return;
    this.#pausedAt = null;
    this.#scheduler.trace.add('kill', this.#scheduler.now, this.index, this.#lives, 0);
    this.#life?.end('process');
    this.disk.loseProcess();
  }

  /** The power of the machine fails, process or not. `mode` is drawn from the seed when absent. */
  powerLoss(mode?: CrashMode): void {
    this.#scheduler.trace.add('power-loss', this.#scheduler.now, this.index, this.#lives, 0);
    this.#life?.end('power');
    this.#powered = false;
    this.#pausedAt = null;
    this.#boots += 1;
    const drawn = mode ?? drawCrashMode(this.disk.chance);
    this.disk.losePower(drawn);
    this.#stores.losePower(drawn);
  }

  /** Another, empty disk in its place; no process may be running. */
  wipe(): void {
    assert(!this.running, () => `${this.name} still runs`);
    this.#scheduler.trace.add('note', this.#scheduler.now, this.index, 0, 0, 'wipe');
    this.disk.wipe();
  }

  /** Damage at rest: the key-value store in that directory cannot be opened any more, unless it is `silent`. False: there is none. */
  damageStore(path: string, silent?: SilentDamage): boolean {
    this.disk.damages += 1;
    return this.#stores.damage(path, silent);
  }

  /** SIGSTOP: nothing is delivered to this machine until {@link resume}. */
  pause(): void {
    this.#scheduler.trace.add('pause', this.#scheduler.now, this.index, 0, 0);
    this.#pausedAt ??= this.#scheduler.now;
  }

  /** SIGCONT: all that was held back comes at once. */
  resume(): void {
    this.#scheduler.trace.add('resume', this.#scheduler.now, this.index, 0, 0);
    this.#longPauses = this.longPauses;
    this.#pausedAt = null;
    this.#life?.release();
    for (const thread of this.#threads) thread.release();
  }

  #exited(life: string, code: number, reason: string): void {
    const exit: Exit = { life, at: this.#scheduler.now, code, reason };
    this.exits.push(exit);
    this.kill();
    this.onExit?.(exit);
  }

  /** One line for failure reports. */
  describe(): string {
    const state = this.running ? (this.paused ? 'paused' : 'running') : 'down';
    const exits = this.exits.map((exit) => `; ${exit.life} exited ${exit.code}: ${exit.reason}`);
    return `${state}, life ${this.#lives}${exits.slice(-3).join('')}`;
  }
}
