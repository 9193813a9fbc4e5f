/** The permits of a subscription on one partition: asks the ledger for as many as its consumers can take, and reports their use. */
import { millis } from '../../../../raft/index.ts';
import type { Timer } from '../../../../storage/index.ts';
import type { Permits } from '../machine/index.ts';
import { longNow } from '../../../platform/ports/index.ts';
import { LEDGER_PARTITION } from './permits.ts';
import type { FlowHost, GatedMachine, LedgerLink, PermitHello, PermitHolder, PermitReport } from './permits.ts';

/** Time for a consumer on another node to come for an announced message. Unused permits then go back. */
const UNUSED_MS = 250;
/** How long a `take` waits for the ledger. */
const RESPONSE_MS = 1000;
/** Per request. */
const WANTED_MAX = 10_000;
/** A returned message is refunded within this share of the period. The rest is time for the report. */
const REFUND_SHARE = 0.75;
const MARKS_PER_PERIOD = 8;

export class PermitGate implements Permits, PermitHolder {
  available = 0;
  readonly #host: FlowHost;
  readonly #machine: GatedMachine;
  readonly #isRemote: boolean;
  #link: LedgerLink | null = null;
  /** Counts the links, so that a report is sent only on the one that it describes. */
  #generation = 0;
  #received = 0;
  #grantedAt = -Infinity;
  /** The ledger has no permit, or does not respond. */
  #isRefused = false;
  /** Spent permits: since the last report, then until their commit, then until the next report. */
  #spent = 0;
  #committing = 0;
  #delivered = 0;
  #returned = 0;
  /** Tokens rise, so those from a mark's on were acquired at its time or later. */
  readonly #marks: { readonly token: number; readonly at: number }[] = [];
  /** What calls of `take` are waiting for. */
  #requested = 0;
  #waiting: { readonly timer: Timer; readonly resolvers: (() => void)[] } | null = null;
  #reported = '';
  #sent: Promise<unknown> = Promise.resolve();

  constructor(host: FlowHost, machine: GatedMachine) {
    this.#host = host;
    this.#machine = machine;
    this.#isRemote = host.partition.id.index !== LEDGER_PARTITION;
  }

  get isExhausted(): boolean {
    return this.#isRefused && this.available === 0;
  }

  get isLinked(): boolean {
    return this.#link !== null;
  }

  link(link: LedgerLink | null): void {
    this.#link = link;
    this.#host.schedule();
  }

  spend(count: number, token: number): void {
    this.available -= count;
    this.#spent += count;
    const at = longNow(this.#host.clock);
    if (at - (this.#marks.at(-1)?.at ?? -Infinity) < this.#periodMs() / MARKS_PER_PERIOD) return;
    if (this.#marks.push({ token, at }) > MARKS_PER_PERIOD) this.#marks.shift();
  }

  refund(token: number): void {
    const from = longNow(this.#host.clock) - REFUND_SHARE * this.#periodMs();
    if (this.#marks.some((mark) => mark.at >= from && mark.token <= token)) this.#returned += 1;
  }

  onOpen(): PermitHello {
    this.#generation += 1;
    this.#received = 0;
    this.#reported = '';
    this.#host.schedule();
    const { partition, term } = this.#host;
    return { partition: partition.id.index, term, logEnd: partition.logEnd };
  }

  onGrant(count: number): void {
    this.#received += count;
    this.available += count;
    this.#isRefused = count === 0;
    if (count > 0) this.#grantedAt = this.#host.clock.now();
    this.#endWait();
    if (count > 0) this.#host.wake();
  }

  onBroken(): void {
    this.#generation += 1;
    this.available = 0;
    this.onGrant(0);
  }

  /** If a `take` of so many messages lacks permits, the reports ask for them until the ledger responds. */
  request(count: number): void {
    this.#dropUnused();
    if (this.available < Math.min(count, WANTED_MAX) && !this.#isRefused)
      this.#requested += Math.min(count, WANTED_MAX);
  }

  /** Null if no request is open. */
  response(): Promise<void> | null {
    if (this.#requested === 0) return null;
    const { resolvers } = (this.#waiting ??= {
      timer: this.#host.clock.setTimer(millis(RESPONSE_MS + this.#host.allowanceMs), () => this.onGrant(0)),
      resolvers: [],
    });
    return new Promise((resolve) => resolvers.push(resolve));
  }

  /** Tells the ledger what has changed. */
  report(): void {
    this.#dropUnused();
    if (this.#spent > 0) this.#awaitCommit(this.#spent);
    const { policy, state } = this.#machine;
    const report: PermitReport = {
      received: this.#received,
      slots: policy.limits?.concurrency == null ? 0 : state.count('acquired') + this.available,
      pending: this.available + this.#committing,
      delivered: this.#delivered,
      returned: this.#returned,
      wanted: this.#wanted(),
    };
    const summary = `${report.received} ${report.slots} ${report.pending} ${report.wanted}`;
    if (this.#link === null || (summary === this.#reported && report.delivered + report.returned === 0)) return;
    this.#reported = summary;
    this.#delivered = 0;
    this.#returned = 0;
    if (this.#isRemote) this.#sendWhenCommitted(report);
    else this.#link.report(report);
  }

  /** Milliseconds until its unused permits go back. */
  nextMs(): number {
    return this.available === 0
      ? Infinity
      : this.#grantedAt + UNUSED_MS + this.#host.allowanceMs - this.#host.clock.now();
  }

  close(): void {
    this.#link?.close();
    this.#link = null;
    this.onBroken();
  }

  #periodMs(): number {
    return this.#machine.policy.limits?.periodMs ?? 0;
  }

  #dropUnused(): void {
    if (this.nextMs() <= 0) this.available = 0;
  }

  #wanted(): number {
    const demand = this.#requested + this.#machine.demand(WANTED_MAX, this.#isRefused);
    const wanted = Math.max(0, Math.min(demand, WANTED_MAX) - this.available);
    // Consumers that poll see no message while it is exhausted, and only a grant ends that.
    if (wanted === 0 && this.isExhausted && this.#machine.state.count('ready') > 0) return 1;
    if (wanted === 0) this.#isRefused = false;
    return wanted;
  }

  #awaitCommit(count: number): void {
    this.#spent = 0;
    this.#committing += count;
    void this.#host.commit(true).then(() => {
      this.#committing -= count;
      this.#delivered += count;
      this.#host.schedule();
    });
  }

  #sendWhenCommitted(report: PermitReport): void {
    const generation = this.#generation;
    const committed = this.#host.commit();
    this.#sent = this.#sent.then(async () => {
      if ((await committed) && generation === this.#generation) this.#link?.report(report);
    });
  }

  #endWait(): void {
    this.#requested = 0;
    this.#waiting?.timer.cancel();
    for (const resolve of this.#waiting?.resolvers ?? []) resolve();
    this.#waiting = null;
  }
}
