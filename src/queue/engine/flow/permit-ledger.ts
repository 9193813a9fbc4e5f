/**
 * Grants the permits of one subscription, at the leader of partition 0.
 *
 * A permit counts against the concurrency limit until its message is no longer acquired, and against the rate limit until one
 * period after its acquisition was committed. A stalled commit therefore cannot release the permits of several periods at once.
 * The ledger is a note of the subscription, and a grant leaves the node only when that is committed.
 */
import { Decoder, Encoder } from '../index-store/index.ts';
import type { FlowLimits } from '../machine/index.ts';
import { LEDGER_PARTITION } from './permits.ts';
import type { FlowHost, LedgerLink, PermitHello, PermitHolder, PermitReport } from './permits.ts';
import { RateWindow } from './rate-window.ts';

export const LEDGER_NOTE = 'flow/permits';

interface Account {
  hello: PermitHello;
  /** Upper bounds of the fields of a {@link PermitReport}. */
  slots: number;
  pending: number;
  wanted: number;
  /** On the current link. */
  granted: number;
  /** It has been told that it must wait. */
  isRefused: boolean;
  holder: PermitHolder | null;
}

const IDLE = { slots: 0, pending: 0, wanted: 0, granted: 0, isRefused: false, holder: null };

function isBefore(one: PermitHello, other: PermitHello): boolean {
  return one.term < other.term || (one.term === other.term && one.logEnd < other.logEnd);
}

export class PermitLedger {
  readonly #host: FlowHost;
  readonly #window: RateWindow;
  /** By partition, least recently served first. */
  readonly #accounts = new Map<number, Account>();
  #limits: FlowLimits;
  #isSaved = true;
  #sent: Promise<unknown> = Promise.resolve();

  constructor(host: FlowHost, limits: FlowLimits) {
    this.#host = host;
    this.#limits = limits;
    this.#window = new RateWindow(host.clock);
    const note = host.notes.get(LEDGER_NOTE);
    if (note !== undefined) this.#load(new Decoder(note));
  }

  configure(limits: FlowLimits): void {
    this.#limits = limits;
    this.#isSaved = false;
  }

  /** Null if a later link of that partition is known. The partition keeps its slots until it reports. */
  join(hello: PermitHello, holder: PermitHolder): LedgerLink | null {
    const account = this.#accounts.get(hello.partition) ?? { ...IDLE, hello };
    if (isBefore(hello, account.hello)) return null;
    const earlier = account.holder;
    this.#unlink(account);
    earlier?.onBroken();
    account.hello = hello;
    account.holder = holder;
    this.#accounts.set(hello.partition, account);
    return {
      report: (report) => (account.holder === holder ? this.#onReport(account, report) : undefined),
      close: () => (account.holder === holder ? this.#unlink(account) : undefined),
    };
  }

  /** Shares the free permits equally among the partitions that want some. */
  distribute(): void {
    const grants: [Account, number][] = [];
    const wanting = [...this.#accounts.values()].filter(({ wanted }) => wanted > 0);
    let free = this.#free();
    const shares = wanting.map(() => 0);
    for (let left = wanting.length; free > 0 && left > 0;) {
      const share = Math.max(1, Math.floor(free / left));
      for (const [index, account] of wanting.entries()) {
        const count = Math.min(share, account.wanted, free);
        shares[index] = (shares[index] ?? 0) + count;
        account.wanted -= count;
        free -= count;
        if (count > 0 && account.wanted === 0) left -= 1;
      }
    }
    for (const [index, account] of wanting.entries()) {
      const count = shares[index] ?? 0;
      if (count > 0) {
        this.#book(account, count);
        grants.push([account, count]);
      }
      if (account.wanted === 0 || account.isRefused) continue;
      account.isRefused = true;
      grants.push([account, 0]);
    }
    this.#save();
    for (const [account, count] of grants) this.#send(account, count);
  }

  /** Milliseconds until the rate limit frees a permit that is wanted. */
  nextMs(): number {
    for (const { wanted } of this.#accounts.values())
      if (wanted > 0) return this.#window.nextExpiryMs(this.#limits.periodMs);
    return Infinity;
  }

  close(): void {
    for (const account of this.#accounts.values()) {
      const { holder } = account;
      account.holder = null;
      holder?.onBroken();
    }
  }

  #free(): number {
    const { rate, periodMs, concurrency } = this.#limits;
    let slots = 0;
    let counted = this.#window.count(periodMs);
    for (const account of this.#accounts.values()) {
      slots += account.slots;
      counted += account.pending;
    }
    return Math.min((concurrency ?? Infinity) - slots, (rate ?? Infinity) - counted);
  }

  #book(account: Account, count: number): void {
    account.granted += count;
    account.slots += count;
    account.pending += count;
    account.isRefused = false;
    this.#accounts.delete(account.hello.partition);
    this.#accounts.set(account.hello.partition, account);
    this.#onChanged(account);
  }

  #onReport(account: Account, { received, slots, pending, delivered, returned, wanted }: PermitReport): void {
    const underWay = account.granted - received;
    if (account.slots !== slots + underWay || account.pending !== pending + underWay) this.#onChanged(account);
    account.slots = slots + underWay;
    account.pending = pending + underWay;
    account.wanted = Math.max(0, wanted - underWay);
    account.isRefused &&= wanted > 0;
    this.#count(delivered);
    if (returned > 0) this.#window.remove(returned);
    if (account.hello.partition !== LEDGER_PARTITION) this.#host.schedule();
  }

  /** Nobody will say what became of its permits, so they count as delivered. */
  #unlink(account: Account): void {
    this.#count(account.pending);
    Object.assign(account, IDLE, { slots: account.slots });
    this.#host.schedule();
  }

  #count(delivered: number): void {
    if (delivered === 0 || this.#limits.rate === null) return;
    this.#window.add(delivered, this.#limits.periodMs);
    this.#isSaved = false;
  }

  /** The slots of this partition follow from its own state. */
  #onChanged({ hello }: Account): void {
    if (hello.partition !== LEDGER_PARTITION || this.#limits.rate !== null) this.#isSaved = false;
  }

  /** This partition's own acquisitions follow the note in the log, so they need not wait for it. */
  #send(account: Account, count: number): void {
    const { holder, hello } = account;
    if (hello.partition === LEDGER_PARTITION) return holder?.onGrant(count);
    const committed = count === 0 || this.#host.commit();
    this.#sent = this.#sent.then(async () => {
      if ((await committed) && account.holder === holder) holder?.onGrant(count);
    });
  }

  #save(): void {
    if (this.#isSaved) return;
    this.#isSaved = true;
    const accounts = [...this.#accounts.values()];
    const holding = accounts.filter(({ hello, slots }) => hello.partition !== LEDGER_PARTITION && slots > 0);
    const encoder = new Encoder();
    this.#window.save(encoder);
    encoder.number(accounts.reduce((sum, { pending }) => sum + pending, 0));
    encoder.number(holding.length);
    for (const { hello, slots } of holding) encoder.numbers([hello.partition, hello.term, hello.logEnd, slots]);
    this.#host.putNote(LEDGER_NOTE, encoder.finish());
  }

  #load(decoder: Decoder): void {
    this.#window.load(decoder);
    this.#count(decoder.number());
    for (const [partition = 0, term = 0, logEnd = 0, slots = 0] of decoder.list(() => decoder.numbers()))
      this.#accounts.set(partition, { ...IDLE, hello: { partition, term, logEnd }, slots });
  }
}
