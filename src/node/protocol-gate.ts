/**
 * Closes the queue protocols' connections while the controller keeps this node fenced, for example because its disk is full.
 * Such a node cannot follow leader changes, and these clients move to another node only when their connection ends.
 * The Kafka and HTTP ports stay open, and refuse the queue requests that would wait there for ever.
 */
import type { Millis } from '../../raft/index.ts';
import type { LifecycleState } from '../cluster/controller/index.ts';
import type { Ports, Timer } from '../platform/ports/index.ts';
import type { ProtocolServer } from '../protocols/index.ts';
import { queueError } from '../queue/service/index.ts';

export const FENCED = queueError('unavailable', 'this node is fenced and cannot serve queues: use another node');

export class ProtocolGate {
  isClosed = false;
  readonly #ports: Pick<Ports, 'clock' | 'log'>;
  /** A node that was only paused is unfenced sooner than this. */
  readonly #delay: Millis;
  readonly #servers: Readonly<Record<string, ProtocolServer>>;
  #isServing = false;
  #timer: Timer | null = null;

  constructor(ports: Pick<Ports, 'clock' | 'log'>, delay: Millis, servers: Readonly<Record<string, ProtocolServer>>) {
    this.#ports = ports;
    this.#delay = delay;
    this.#servers = servers;
  }

  onState(state: LifecycleState): void {
    this.#timer?.cancel();
    const wasServing = this.#isServing;
    this.#isServing = state === 'serving';
    this.isClosed &&= !this.#isServing;
    if (this.#isServing) for (const server of Object.values(this.#servers)) server.setAvailable?.(true);
    else if (wasServing && state === 'fenced')
      this.#timer = this.#ports.clock.setTimer(this.#delay, () => this.#close());
  }

  #close(): void {
    this.isClosed = true;
    for (const [protocol, server] of Object.entries(this.#servers)) {
      if (server.setAvailable === undefined) continue;
      this.#ports.log.log('warn', 'closing client connections while this node is fenced', { protocol });
      server.setAvailable(false);
    }
  }
}
