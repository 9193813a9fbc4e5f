/**
 * Whether this node's routing table holds every confirmed change.
 *
 * A change is confirmed once every unfenced node has applied it, so the table is current for as long as the controller cannot have
 * fenced this node: one session from its last heartbeat. After any gap, the node reads the controller's version and catches up.
 */
import { millis } from '../../../../raft/index.ts';
import { isServing } from '../../../cluster/metadata/index.ts';
import { sleep } from '../../../platform/ports/index.ts';
import type { Timer } from '../../../platform/ports/index.ts';
import { REQUEST_TIMEOUT_MS, timedOut } from '../../service/index.ts';
import { RETRY_MS } from '../context.ts';
import type { RoutingContext } from '../context.ts';

export const NO_CONTROLLER = timedOut(REQUEST_TIMEOUT_MS, 'no controller is reachable');

export class TableLease {
  readonly #context: RoutingContext;
  #validUntil = -Infinity;
  #acquiring: Promise<boolean> | null = null;
  #timer: Timer | null = null;

  constructor(context: RoutingContext) {
    this.#context = context;
  }

  isCurrent(): boolean {
    const { ports, leasedAt, sessionMs } = this.#context;
    if (ports.clock.now() >= this.#validUntil) return false;
    this.#validUntil = leasedAt() + sessionMs;
    return true;
  }

  /** False after 30 s, or at shutdown. */
  whenCurrent(): Promise<boolean> {
    if (this.isCurrent()) return Promise.resolve(true);
    this.#acquiring ??= this.#acquire().then((acquired) => {
      this.#acquiring = null;
      return acquired;
    });
    return this.#acquiring;
  }

  /** While clients are connected the lease is renewed, so that a rare publish need not ask the controller first. */
  keepAlive(isWanted: boolean): void {
    const { ports, sessionMs } = this.#context;
    this.#timer?.cancel();
    this.#timer = isWanted ? ports.clock.setTimer(millis(sessionMs / 4), () => this.keepAlive(true)) : null;
    this.isCurrent();
  }

  onImage(): void {
    if (!isServing(this.#context.image().brokers.get(this.#context.self))) this.#validUntil = -Infinity;
  }

  async #acquire(): Promise<boolean> {
    const { ports, leasedAt, sessionMs, image, self, queues } = this.#context;
    const deadline = ports.clock.now() + REQUEST_TIMEOUT_MS;
    while (ports.clock.now() < deadline && !queues.leaders.closed) {
      const until = leasedAt() + sessionMs;
      if (ports.clock.now() < until && (await this.#catchUp()) && isServing(image().brokers.get(self)))
        this.#validUntil = until;
      if (this.isCurrent()) return true;
      await sleep(ports.clock, RETRY_MS);
    }
    return false;
  }

  async #catchUp(): Promise<boolean> {
    const { commands, untilApplied, sessionMs } = this.#context;
    const outcome = await commands.submit({ kind: 'change-routing', change: null }, millis(sessionMs));
    if (outcome.kind !== 'answer' || outcome.answer.kind !== 'done') return false;
    const { version } = outcome.answer;
    return untilApplied(({ routing }) => routing.version >= version, sessionMs);
  }
}
