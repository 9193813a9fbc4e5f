/**
 * Closes the queue protocols' connections while the controller keeps this node fenced or demoted, for example because its disk is full.
 * Such a node cannot follow leader changes, and these clients move to another node only when their connection ends.
 * The Kafka and HTTP ports stay open, and refuse the queue requests that would wait there for ever.
 */
import type { Millis } from '../../raft/index.ts';
import type { LifecycleState } from '../cluster/controller/index.ts';
import type { Ports, Timer } from '../platform/ports/index.ts';
import type { ProtocolServer } from '../protocols/index.ts';
import { queueError } from '../queue/service/index.ts';

export const FENCED = queueError(
  'unavailable',
  'this node is fenced or demoted and cannot serve queues: use another node',
);

export class ProtocolGate {
  isClosed = false;
  /** The controller has said so for longer than the delay. */
  isFenced = false;
  #isSidelined = false;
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
    this.isFenced &&= !this.#isServing;
    this.#update();
    if (!wasServing || state !== 'fenced') return;
    this.#timer = this.#ports.clock.setTimer(this.#delay, () => {
      this.isFenced = true;
      this.#update();
    });
  }

  /** The node is demoted, or a peer says that it is fenced. */
  setSidelined(isSidelined: boolean): void {
    this.#isSidelined = isSidelined;
    this.#update();
  }

  #update(): void {
    if (this.isClosed === (this.isFenced || this.#isSidelined)) return;
    this.isClosed = !this.isClosed;
    for (const [protocol, server] of Object.entries(this.#servers)) {
      if (server.setAvailable === undefined) continue;
      if (this.isClosed)
        this.#ports.log.log('warn', 'closing client connections while this node is fenced', { protocol });
      server.setAvailable(!this.isClosed);
    }
  }
}
