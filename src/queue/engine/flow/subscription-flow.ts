/** Flow control of a subscription at one partition's leader. It has a gate, and on partition 0 the ledger, only under a limit. */
import { PermitGate } from './permit-gate.ts';
import { LEDGER_NOTE, PermitLedger } from './permit-ledger.ts';
import { LEDGER_PARTITION } from './permits.ts';
import type { FlowHost, GatedMachine, LedgerLink, PermitHello, PermitHolder, PermitRelay } from './permits.ts';

export class SubscriptionFlow {
  readonly #host: FlowHost;
  #gate: PermitGate | null = null;
  #ledger: PermitLedger | null = null;
  #relay: PermitRelay | null = null;

  constructor(host: FlowHost) {
    this.#host = host;
  }

  get isLimited(): boolean {
    return this.#gate !== null;
  }

  /** Whether a limit holds ready messages back. */
  get isThrottled(): boolean {
    return this.#gate?.isExhausted === true;
  }

  /** Other partitions than 0 deliver nothing under a limit until they have this. */
  useRelay(relay: PermitRelay): void {
    this.#relay = relay;
    this.#connect();
  }

  /** For the gate of another partition. Null if there is no ledger here, or if the link is outdated. */
  join(hello: PermitHello, holder: PermitHolder): LedgerLink | null {
    return hello.partition === LEDGER_PARTITION ? null : (this.#ledger?.join(hello, holder) ?? null);
  }

  /** Call it after the machine's policy has changed. */
  configure(machine: GatedMachine): void {
    const { limits } = machine.policy;
    if (limits === undefined) {
      this.close();
      if (this.#host.notes.has(LEDGER_NOTE)) this.#host.putNote(LEDGER_NOTE, null);
    } else if (this.#gate === null) {
      const gate = new PermitGate(this.#host, machine);
      this.#gate = gate;
      if (this.#host.partition.id.index === LEDGER_PARTITION) {
        this.#ledger = new PermitLedger(this.#host, limits);
        gate.link(this.#ledger.join(gate.onOpen(), gate));
      } else this.#connect();
    } else {
      this.#ledger?.configure(limits);
      this.#gate.available = 0;
    }
    machine.permits = this.#gate;
  }

  /** Reports to the ledger, and grants what is free. Returns the milliseconds until that is needed again. */
  turn(): number {
    if (this.#gate === null) return Infinity;
    this.#gate.report();
    this.#ledger?.distribute();
    return Math.min(this.#gate.nextMs(), this.#ledger?.nextMs() ?? Infinity);
  }

  /** Asks for the permits of a `take`. Null if there is no response to wait for. */
  request(count: number): Promise<void> | null {
    const gate = this.#gate;
    if (gate === null) return null;
    gate.request(count);
    this.turn();
    return gate.response();
  }

  close(): void {
    this.#gate?.close();
    this.#ledger?.close();
    this.#gate = null;
    this.#ledger = null;
  }

  #connect(): void {
    if (this.#gate?.isLinked === false && this.#relay !== null) this.#gate.link(this.#relay(this.#gate));
  }
}
