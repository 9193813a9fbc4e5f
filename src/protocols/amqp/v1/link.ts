/**
 * The life of a link. Opening and releasing may wait for the cluster, and other links go on meanwhile.
 *
 * ```
 *  attaching ─▶ attached ─▶ detaching ─▶ detached
 *      └────── refused ────────▲
 * ```
 */
import type { Composite, DraftOf } from './codec/composites.ts';
import { ReceiverSettleMode, SettleMode } from './codec/spec.ts';
import { Fault, typedOf } from './codec/values.ts';
import type { SessionContext } from './context.ts';
import { unsupported } from './faults.ts';
import type { Transactions } from './transactions.ts';

/** The client has `closed` or `detached` the link, or `ended` its session. `failed`: this node ends the link. */
export type Ending = 'closed' | 'detached' | 'ended' | 'failed';

export type Reply = Omit<DraftOf<'attach'>, 'kind'>;

export interface LinkSetup {
  readonly context: SessionContext;
  readonly transactions: Transactions;
  readonly attach: Composite<'attach'>;
  /** In this node's frames. */
  readonly handle: number;
  /** Called when either side has detached. */
  readonly onDetached: () => void;
}

function refuseModes(attach: Composite<'attach'>): Fault | null {
  const unsettled = typedOf(attach.unsettled);
  if (attach.incompleteUnsettled === true || (unsettled?.type === 'map' && unsettled.value.length > 0))
    return unsupported('link resumption');
  return attach.rcvSettleMode === ReceiverSettleMode.second && attach.sndSettleMode !== SettleMode.settled
    ? unsupported('the receiver settle mode second')
    : null;
}

export abstract class Link {
  readonly handle: number;
  readonly attach: Composite<'attach'>;
  state: 'attaching' | 'attached' | 'detaching' | 'detached' = 'attaching';
  protected readonly context: SessionContext;
  protected readonly transactions: Transactions;
  readonly #setup: LinkSetup;
  #opened: Promise<void> = Promise.resolve();
  #ended: Promise<Fault | null> | null = null;
  #refusal: Fault | null = null;

  constructor(setup: LinkSetup) {
    this.#setup = setup;
    this.context = setup.context;
    this.transactions = setup.transactions;
    this.attach = setup.attach;
    this.handle = setup.handle;
  }

  start(): void {
    const opened = refuseModes(this.attach) ?? this.open();
    if (opened instanceof Promise) this.#opened = opened.then((reply) => this.#onOpened(reply));
    else this.#onOpened(opened);
  }

  /**
   * Releases what it holds, and then tells the client. Only the first call counts.
   * @param isSilent the session ends, so no `detach` is sent. The result is then the fault that it would have carried.
   */
  end(ending: Ending, fault: Fault | null = null, isSilent = false): Promise<Fault | null> {
    return (this.#ended ??= this.#end(ending, fault, isSilent));
  }

  onDetach(isClosed: boolean): void {
    if (this.state === 'detached') this.#setup.onDetached();
    else void this.end(isClosed ? 'closed' : 'detached');
  }

  /** The connection is gone. Closing its owner releases what it holds in queues. */
  abandon(): void {
    this.state = 'detached';
    this.#ended ??= Promise.resolve(null);
  }

  abstract onFlow(flow: Composite<'flow'>): void;
  protected abstract open(): Reply | Fault | Promise<Reply | Fault>;
  protected abstract onAttached(): void;
  /** Also called after a refusal. A fault that it returns is sent to the client. */
  protected abstract release(ending: Ending): Promise<Fault | null>;

  protected fail(fault: Fault): void {
    void this.end('failed', fault);
  }

  /** A refusal lacks this node's terminus, which tells the client that a detach follows. */
  #onOpened(reply: Reply | Fault): void {
    if (this.state === 'detached') return;
    const { name, isReceiver, source, target, sndSettleMode } = this.attach;
    const { send, output, failConnection } = this.context;
    const bytes = send({
      kind: 'attach',
      name,
      handle: this.handle,
      isReceiver: !isReceiver,
      sndSettleMode: isReceiver && sndSettleMode !== SettleMode.settled ? SettleMode.unsettled : sndSettleMode,
      rcvSettleMode: ReceiverSettleMode.first,
      ...(isReceiver ? { target, initialDeliveryCount: 0 } : { source }),
      ...(reply instanceof Fault ? {} : reply),
    });
    if (bytes > output.frameBytesMax)
      return failConnection(new Fault('invalid-field', `the attach needs a max-frame-size of ${bytes}`));
    if (reply instanceof Fault) return this.fail((this.#refusal = reply));
    if (this.#ended !== null) return;
    this.state = 'attached';
    this.onAttached();
  }

  async #end(ending: Ending, given: Fault | null, isSilent: boolean): Promise<Fault | null> {
    if (this.state === 'attaching') await this.#opened;
    if (this.state === 'detached') return null;
    this.state = 'detaching';
    const failure = await this.release(this.#refusal === null ? ending : 'failed');
    const fault = this.#refusal ?? given ?? failure;
    const { send, output, outcomes, connection, log } = this.context;
    if (fault !== null) {
      connection.countError();
      log.log('info', 'AMQP link closed', { remote: connection.remote, reason: fault.message });
    }
    outcomes.flush();
    const closed = ending !== 'detached' || fault !== null;
    if (!isSilent) send({ kind: 'detach', handle: this.handle, closed, error: output.error(fault) });
    this.state = 'detached';
    this.#setup.onDetached();
    return isSilent ? failure : null;
  }
}
