/** The simulated `HeartbeatThread`, on a clock and a network that keep running while the process's event loop is blocked. */
import { millis } from '../../raft/index.ts';
import { formatAddress } from '../../src/platform/ports/index.ts';
import type {
  Clock,
  Connection,
  Endpoint,
  HeartbeatPlan,
  HeartbeatThread,
  Network,
  Timer,
} from '../../src/platform/ports/index.ts';

interface Link {
  readonly dial: { cancel(): void };
  connection: Connection | null;
}

export class SimHeartbeatThread implements HeartbeatThread {
  readonly close: () => void;
  readonly #clock: Clock;
  readonly #network: Network;
  readonly #links = new Map<string, Link>();
  #timer: Timer | null = null;

  constructor(clock: Clock, network: Network, close: () => void) {
    this.#clock = clock;
    this.#network = network;
    this.close = close;
  }

  schedule(plan: HeartbeatPlan): void {
    const wanted = new Map(plan.peers.map((peer) => [formatAddress(peer), peer]));
    for (const [key, { dial, connection }] of this.#links) {
      if (wanted.has(key)) continue;
      this.#links.delete(key);
      if (connection === null) dial.cancel();
      else connection.destroy();
    }
    for (const [key, peer] of wanted) if (!this.#links.has(key)) this.#dial(key, peer, plan.greeting);
    this.#timer?.cancel();
    if (plan.count === 0) return;
    this.#timer = this.#clock.setTimer(millis(plan.everyMs), () => {
      for (const { connection } of this.#links.values()) connection?.write([Buffer.from('.')]);
      this.schedule({ ...plan, count: plan.count - 1 });
    });
  }

  #dial(key: string, { host, port }: Endpoint, greeting: string): void {
    const onClose = (): void => {
      if (this.#links.get(key) === link) this.#links.delete(key);
    };
    const dial = this.#network.connect(
      host,
      port,
      (connection) => {
        link.connection = connection;
        connection.write([Buffer.from(greeting)]);
        return { onData: () => undefined, onDrain: () => undefined, onClose };
      },
      onClose,
    );
    const link: Link = { dial, connection: null };
    this.#links.set(key, link);
  }
}
