/**
 * The background scrub: once in each interval, a throttled pass reads every replica of this node, and compares it with that of
 * the next node that can be read. Between passes, and without known damage, its timer fires once an hour.
 * See docs/internals/repair.md.
 *
 * Each replica is therefore read twice in an interval: in its own node's pass, and in a neighbour's. Damage that was known
 * before a restart is read again at once, even if the scrub is off.
 */
import { millis, offset } from '../../../raft/index.ts';
import type { GroupId, NodeId } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../../storage/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import { ScrubFile } from './scrub-file.ts';
import type { ScrubFilePorts, ScrubState } from './scrub-file.ts';
import { Verification } from './verification.ts';
import { MISMATCH, overlaps, RANGES_MAX } from './verify-methods.ts';
import type { Mismatch } from './verify-methods.ts';
import { VerifyService } from './verify-service.ts';
import type { GroupRange, VerifyServicePorts } from './verify-service.ts';

export interface ScrubSettings {
  /** From the start of one pass to that of the next. 0: no passes. */
  readonly intervalMs: number;
  /** Includes what the other node reads for the comparison. */
  readonly bytesPerSecond: number;
}

export const SCRUB_DEFAULTS: ScrubSettings = { intervalMs: 7 * 86_400_000, bytesPerSecond: 16 << 20 };

const START_DELAY_MS = 5000;
const SAVE_MS = 5000;
/** Between attempts at offline replicas, and between checks of known damage. */
const RETRY_MS = 60_000;
/** The wall clock may be set during a long wait. */
const SLEEP_MAX_MS = 3_600_000;
const STEP_BYTES = 256 << 10;
/** What a group costs at least, so that thousands of empty ones are throttled too. */
const GROUP_BYTES = 32 << 10;
/** A pass aims to take this part of the interval, but reads at least at the minimum rate. */
const PASS_SHARE = 1 / 7;
const BYTES_PER_SECOND_MIN = 1 << 20;
const MISMATCHES_MAX = 100;

export interface ScrubberPorts extends VerifyServicePorts, ScrubFilePorts {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly settings: ScrubSettings;
  /** The data directory has just been created, so the first pass can wait for an interval. */
  readonly isNew: boolean;
  /** All groups with a replica on this node, online or not. */
  readonly groups: () => readonly GroupId[];
  /** The nodes that have a replica of the group, including this one. Empty if the group is gone. */
  readonly nodes: (group: GroupId) => readonly NodeId[];
}

export interface ScrubStatus {
  /** Every replica has been read within this time. Null: the scrub is off. */
  readonly ageMs: number | null;
  readonly intervalMs: number;
  readonly isRunning: boolean;
  /** Read on this node since it started, by any verification. */
  readonly checkedBytes: number;
  readonly damage: readonly GroupRange[];
  readonly mismatches: readonly Mismatch[];
}

export class Scrubber {
  readonly #ports: ScrubberPorts;
  readonly #service: VerifyService;
  readonly #file: ScrubFile;
  readonly #wakers = new Set<() => void>();
  /** Its `holes` are those of the previous run, or of a closed log, that have yet to be read again. */
  #state: ScrubState = { startedAt: null, scrubbedAt: null, cursor: null, unfinished: [], holes: [], mismatches: [] };
  #stage: 'new' | 'loading' | 'running' | 'stopped' = 'new';
  #savedAt = 0;
  #bytesPerSecond = BYTES_PER_SECOND_MIN;
  #recheck: Timer | 'running' | null = null;
  /** A damaged replica has come online since the last recheck began. */
  #hasReopened = false;

  constructor(ports: ScrubberPorts) {
    this.#ports = ports;
    this.#file = new ScrubFile(ports);
    this.#service = new VerifyService(
      ports,
      () => {
        void this.#save();
        this.#recheckIn(0);
      },
      (damage) => {
        this.#state.holes = [...this.#state.holes, ...damage].slice(0, RANGES_MAX);
        this.#recheckIn(0);
      },
    );
    ports.rpc.serve(MISMATCH, (mismatch) => this.#onMismatch(mismatch));
  }

  /** Call it once the replicas are open. Further calls do nothing. */
  start(): void {
    if (this.#stage !== 'new') return;
    this.#stage = 'loading';
    void this.#run();
  }

  /** Saves the position. A read in progress is not waited for. */
  stop(): Promise<void> {
    const state = this.#stage === 'running' ? this.#stored() : null;
    this.#stage = 'stopped';
    if (this.#recheck !== 'running') this.#recheck?.cancel();
    for (const wake of this.#wakers) wake();
    return state === null ? Promise.resolve() : this.#file.save(() => state);
  }

  onHoles(group: GroupId): void {
    this.#service.onHoles(group);
  }

  /** Call it in the turn in which a replica comes online, before it does. */
  onOpening(group: GroupId, hasHoles: boolean): void {
    this.onHoles(group);
    if (hasHoles) this.#ports.clock.defer(() => this.onHoles(group));
    if (!this.#state.holes.some((hole) => hole.group === group)) return;
    this.#hasReopened = true;
    this.#recheckIn(0);
  }

  status(): ScrubStatus {
    const { clock, settings } = this.#ports;
    const { scrubbedAt, cursor, unfinished } = this.#state;
    const isOn = settings.intervalMs > 0;
    return {
      ageMs: isOn ? Math.max(0, Math.round(clock.wallNow() - (scrubbedAt ?? Infinity))) : null,
      intervalMs: settings.intervalMs,
      isRunning: isOn && (cursor !== null || unfinished.length > 0),
      checkedBytes: this.#service.checkedBytes,
      damage: this.#service.damage(),
      mismatches: this.#mismatches(),
    };
  }

  async #run(): Promise<void> {
    const { clock, settings, isNew, groups } = this.#ports;
    const loaded = await this.#file.load();
    if (this.#stage === 'stopped') return;
    this.#stage = 'running';
    if (loaded !== null) this.#state = { ...loaded, mismatches: [...loaded.mismatches, ...this.#state.mismatches] };
    else if (isNew && clock.isProvisional !== true) this.#state.startedAt = this.#state.scrubbedAt = clock.wallNow();
    for (const group of groups()) this.onHoles(group);
    if (this.#hasRechecks()) this.#recheckIn(0);
    if (settings.intervalMs === 0) return;
    for (let waitMs = START_DELAY_MS; await this.#sleep(Math.min(waitMs, settings.intervalMs));) {
      if (clock.isProvisional === true) continue;
      await this.#pass();
      await this.#save();
      waitMs = Math.min(this.#dueInMs(), this.#state.unfinished.length > 0 ? RETRY_MS : SLEEP_MAX_MS);
    }
  }

  /** A start that lies in the future was stored by a wrong clock, so its age is unknown. */
  #dueInMs(): number {
    const ageMs = this.#ports.clock.wallNow() - (this.#state.startedAt ?? -Infinity);
    return ageMs < -RETRY_MS ? 0 : Math.max(0, Math.ceil(this.#ports.settings.intervalMs - ageMs));
  }

  /** Continues the pass, or starts one if it is due. */
  async #pass(): Promise<void> {
    const { clock, groups, sink } = this.#ports;
    const state = this.#state;
    state.scrubbedAt = Math.min(state.scrubbedAt ?? Infinity, clock.wallNow());
    if (state.cursor === null && this.#dueInMs() === 0)
      Object.assign(state, { startedAt: clock.wallNow(), cursor: '', unfinished: [] });
    const { cursor } = state;
    if (cursor === null && state.unfinished.length === 0) return;
    this.#bytesPerSecond = this.#neededRate();
    const silent = new Set<NodeId>();
    for (const entry of [...state.unfinished]) if (!(await this.#scrub(entry, silent))) return;
    for (const group of groups().toSorted()) {
      if (cursor === null || group <= cursor) continue;
      const entry = { group, position: offset(0) };
      state.cursor = group;
      state.unfinished.push(entry);
      if (!(await this.#scrub(entry, silent))) return;
    }
    state.cursor = null;
    if (state.unfinished.length > 0) return;
    state.scrubbedAt = state.startedAt;
    sink.log('info', 'scrub completed', { damagedRanges: this.#service.damage().length });
  }

  /** A group that cannot be read stays unfinished. False: the scrubber has stopped. */
  async #scrub(entry: ScrubState['unfinished'][number], silent: Set<NodeId>): Promise<boolean> {
    const { group } = entry;
    const isDone =
      !this.#isHosted(group) ||
      ((await this.#scrubLog(entry, silent)) &&
        !('offline' in (await this.#service.checkSnapshot(group, (bytes) => this.#pace(bytes)))) &&
        (await this.#service.checkStore(group)) === null);
    if (isDone && this.#stage === 'running')
      await this.#ports.repairs.listSegments(group, (bytes) => this.#pace(bytes));
    if (this.#stage !== 'running') return false;
    if (isDone) this.#state.unfinished = this.#state.unfinished.filter((each) => each !== entry);
    return this.#pace(GROUP_BYTES);
  }

  async #scrubLog(entry: ScrubState['unfinished'][number], silent: Set<NodeId>): Promise<boolean> {
    const { self, rpc, nodes, settings } = this.#ports;
    const replica = this.#ports.replica(entry.group);
    // The node checks such logs at its own pace after a start.
    if (typeof replica === 'string' || !replica.log.isChecked) return false;
    const range = { base: offset(Math.max(entry.position, replica.log.logStart)), end: replica.log.logEnd };
    if (range.base >= range.end) return true;
    const sorted = nodes(entry.group).toSorted((left, right) => left - right);
    const ring = [...sorted.filter((node) => node >= self), ...sorted.filter((node) => node < self)];
    const verification = new Verification(rpc, entry.group, ring, silent);
    await verification.open();
    const [own, peer] = verification.replicas.filter(({ failure }) => failure === null);
    if (own?.node !== self) return false;
    verification.restrict(range, [self, peer?.node ?? self]);
    while (own.failure === null) {
      const bytes = await verification.step(Math.min(STEP_BYTES, settings.bytesPerSecond));
      if (bytes === null) return true;
      entry.position = own.position;
      if (!(await this.#pace(bytes))) break;
    }
    return false;
  }

  /** Reading faster than the interval needs would only cost clients latency. */
  #neededRate(): number {
    const { groups, replica, settings } = this.#ports;
    let bytes = 0;
    for (const each of groups().map(replica))
      bytes += GROUP_BYTES + (typeof each === 'string' ? 0 : 2 * each.log.sizeBytes);
    const needed = (1000 * bytes) / (PASS_SHARE * settings.intervalMs);
    return Math.min(settings.bytesPerSecond, Math.max(BYTES_PER_SECOND_MIN, needed));
  }

  async #pace(bytes: number): Promise<boolean> {
    const { clock } = this.#ports;
    if (clock.now() - this.#savedAt >= SAVE_MS) await this.#save();
    return this.#sleep((1000 * bytes) / this.#bytesPerSecond);
  }

  /** False: the scrubber has stopped. */
  async #sleep(durationMs: number): Promise<boolean> {
    if (this.#stage === 'running') await sleep(this.#ports.clock, Math.ceil(durationMs), this.#wakers, 'long');
    return this.#stage === 'running';
  }

  #isHosted(group: GroupId, node = this.#ports.self): boolean {
    return this.#ports.nodes(group).includes(node);
  }

  #stored(): ScrubState {
    const holes = [...this.#service.damage(), ...this.#state.holes].slice(0, RANGES_MAX);
    return { ...this.#state, holes, mismatches: this.#mismatches() };
  }

  async #save(): Promise<void> {
    if (this.#stage !== 'running') return;
    this.#savedAt = this.#ports.clock.now();
    await this.#file.save(() => this.#stored());
  }

  #mismatches(): readonly Mismatch[] {
    return this.#state.mismatches.filter(({ group, peer }) => this.#isHosted(group) && this.#isHosted(group, peer));
  }

  #onMismatch({ group, base, end, peer }: Mismatch): null {
    const known = this.#mismatches();
    const isKnown = known.some((each) => each.group === group && each.peer === peer && overlaps(each, { base, end }));
    if (isKnown || known.length >= MISMATCHES_MAX) return null;
    this.#ports.sink.log('error', 'replicas hold different records', {
      group,
      peer,
      firstOffset: base,
      endOffset: end,
    });
    this.#state.mismatches = [...known, { group, base, end, peer }];
    void this.#save();
    this.#recheckIn(RETRY_MS);
    return null;
  }

  /** Damaged groups that a new snapshot can heal. All other damage is left to `LogRepairs`. */
  #healable(): ReadonlySet<GroupId> {
    const damaged = this.#service.damage().map(({ group }) => group);
    return new Set(damaged.filter((group) => this.#ports.snapshots(group) !== null));
  }

  #hasRechecks(): boolean {
    return this.#state.holes.length + this.#mismatches().length + this.#healable().size > 0;
  }

  #recheckIn(delayMs: number): void {
    if (this.#stage !== 'running' || this.#recheck === 'running') return;
    this.#recheck?.cancel();
    this.#recheck = this.#ports.clock.setTimer(millis(delayMs), () => void this.#recheckKnown(delayMs > 0));
  }

  async #recheckKnown(withMismatch: boolean): Promise<void> {
    const [state, { self }] = [this.#state, this.#ports];
    this.#recheck = 'running';
    this.#hasReopened = false;
    for (const hole of state.holes)
      if (!this.#isHosted(hole.group) || (await this.#reread(hole, [self])) !== null)
        state.holes = state.holes.filter((each) => each !== hole);
    for (const group of this.#healable()) if (this.#stage === 'running') await this.#service.repair(group);
    // A round ends at the first mismatch that persists, which goes to the back.
    for (const mismatch of withMismatch ? this.#mismatches() : []) {
      const persists = (await this.#reread(mismatch, [self, mismatch.peer]))?.mismatches.length !== 0;
      state.mismatches = [...state.mismatches.filter((each) => each !== mismatch), ...(persists ? [mismatch] : [])];
      if (persists) break;
    }
    await this.#save();
    this.#recheck = null;
    if (this.#hasRechecks()) this.#recheckIn(this.#hasReopened ? 0 : RETRY_MS);
  }

  /** Null: a replica could not be read. */
  async #reread(range: GroupRange, nodes: readonly NodeId[]): Promise<Verification | null> {
    const verification = new Verification(this.#ports.rpc, range.group, nodes);
    await verification.readRange(range);
    return verification.replicas.every(({ failure }) => failure === null) ? verification : null;
  }
}
