/**
 * The crash test of a queue protocol, on three real processes with a stock client.
 *
 * A producer and a consumer connect to the followers of a queue. Its leader gets kill -9, and later every process does. After a
 * restart the queue is drained. Every confirmed message must have been received, and the followers' connections must have outlived
 * the leader. If the client reconnects by itself, each node is also killed and restarted in turn, and the traffic must resume.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { runCommand } from '../e2e/command.ts';
import { startCluster } from '../../chaos/testing.ts';
import type { RealCluster } from '../../chaos/testing.ts';

export interface FailoverClient {
  /** Resolves once the broker has confirmed the message. Rejects if it refuses it or the connection ends. */
  publish(body: string): Promise<unknown>;
  /** Acknowledges each message after `onBody` has returned. */
  consume(onBody: (body: string) => void): Promise<unknown>;
  /** False once the connection has ended, even if the client has connected again. */
  isOpen(): boolean;
  /** Also called after the server has died. */
  close(): unknown;
}

export interface FailoverDriver {
  /** For `--protocols`. */
  readonly protocol: string;
  /** The address in `nodes[]` of `up -o json`. Default: the protocol's name. */
  readonly field?: string;
  /** Clients that choose their own nodes are not expected to keep their connections. */
  readonly followsLeader?: boolean;
  /** The client connects again when its node is back. */
  readonly reconnects?: boolean;
  /** Also creates the queue, as a topic of this name. `all` has the address of every node. */
  connect(address: string, queue: string, all: readonly string[]): Promise<FailoverClient>;
}

const QUEUE = 'failover';
const IN_FLIGHT = 16;
const PHASE_MS = 2000;
const RESUME_TARGET_MS = 1000;
const DRAIN_MS = 60_000;
const RECONNECT_MS = 120_000;

class Traffic {
  readonly confirmed = new Set<string>();
  readonly received = new Set<string>();
  readonly times = { confirms: [] as number[], deliveries: [] as number[] };
  refused = 0;
  duplicates = 0;
  isRunning = true;
  sent = 0;

  async produce(client: FailoverClient): Promise<void> {
    while (this.isRunning) {
      const body = `message ${this.sent++}`;
      try {
        await client.publish(body);
        this.confirmed.add(body);
        this.times.confirms.push(performance.now());
      } catch {
        if (this.isRunning) this.refused += 1;
        await sleep(50);
      }
      await sleep(5);
    }
  }

  readonly onBody = (body: string): void => {
    if (this.received.has(body)) this.duplicates += 1;
    this.received.add(body);
    this.times.deliveries.push(performance.now());
  };

  /** Whether a message from this number on has been confirmed and received. */
  hasPassed(number: number): boolean {
    const bodies = Array.from({ length: this.sent - number }, (_, index) => `message ${number + index}`);
    return bodies.some((body) => this.confirmed.has(body) && this.received.has(body));
  }

  lost(): number {
    return [...this.confirmed].filter((body) => !this.received.has(body)).length;
  }
}

/** The longest time without an event between `from` and now. */
function longestGap(times: readonly number[], from: number): number {
  const points = [from, ...times.filter((time) => time > from), performance.now()];
  return Math.round(points.reduce((longest, time, index) => Math.max(longest, time - (points[index - 1] ?? time)), 0));
}

async function leaderOf(cluster: RealCluster): Promise<number> {
  const described = await runCommand([
    'topic',
    'describe',
    QUEUE,
    '--bootstrap',
    cluster.bootstrap.join(),
    '-o',
    'json',
  ]);
  if (described.code !== 0) throw new Error(`topic describe failed: ${described.stderr}`);
  return (JSON.parse(described.stdout) as { partitions: [{ leader: number }] }).partitions[0].leader;
}

/** Returns how long the confirmations and deliveries took to resume after each restart. */
async function killEachNode(cluster: RealCluster, traffic: Traffic): Promise<number[]> {
  const resumedMs: number[] = [];
  for (const { id } of cluster.nodes) {
    await cluster.kill(id);
    await cluster.start(id);
    const [startedAt, earlier] = [performance.now(), traffic.sent];
    while (!traffic.hasPassed(earlier + IN_FLIGHT)) {
      if (performance.now() > startedAt + RECONNECT_MS) throw new Error(`no traffic since node ${id} was restarted`);
      await sleep(50);
    }
    resumedMs.push(Math.round(performance.now() - startedAt));
  }
  return resumedMs;
}

async function crash(
  cluster: RealCluster,
  connect: (node: number) => Promise<FailoverClient>,
  traffic: Traffic,
  reconnects: boolean,
) {
  const first = await connect(1);
  await first.publish('first');
  await first.close();
  const leader = await leaderOf(cluster);
  const [producer, consumer] = [await connect((leader % 3) + 1), await connect(((leader + 1) % 3) + 1)];
  await consumer.consume(traffic.onBody);
  for (let count = 0; count < IN_FLIGHT; count += 1) void traffic.produce(producer);
  await sleep(PHASE_MS);

  const killedAt = performance.now();
  await cluster.kill(leader);
  await sleep(2 * PHASE_MS);
  const leaderKilled = {
    connectionsStayedOpen: producer.isOpen() && consumer.isOpen(),
    confirmGapMs: longestGap(traffic.times.confirms, killedAt),
    deliveryGapMs: longestGap(traffic.times.deliveries, killedAt),
    refused: traffic.refused,
    duplicates: traffic.duplicates,
  };

  if (reconnects) await cluster.start(leader);
  const resumedMs = reconnects ? await killEachNode(cluster, traffic) : undefined;

  // Leaves a backlog that only the disks can bring back.
  await consumer.close();
  await sleep(PHASE_MS / 2);
  await cluster.kill('all');
  traffic.isRunning = false;
  await producer.close();
  return { leaderKilled, resumedMs };
}

/** Prints one line of JSON. Sets the exit code to 1 if a message is lost or a connection ended. */
export async function runFailover(driver: FailoverDriver): Promise<void> {
  const cluster = await startCluster({ faults: false, protocols: driver.protocol });
  const traffic = new Traffic();
  const addressOf = (id: number): string => String(Reflect.get(cluster.node(id), driver.field ?? driver.protocol));
  const connect = (id: number): Promise<FailoverClient> =>
    driver.connect(addressOf(id), QUEUE, [1, 2, 3].map(addressOf));
  try {
    const { leaderKilled, resumedMs } = await crash(cluster, connect, traffic, driver.reconnects ?? false);
    const backlog = traffic.lost();
    await cluster.start('all');
    const consumer = await connect(1);
    await consumer.consume(traffic.onBody);
    const deadline = performance.now() + DRAIN_MS;
    while (traffic.lost() > 0 && performance.now() < deadline) await sleep(200);
    await consumer.close();

    const lost = traffic.lost();
    const resumedInTime = Math.max(leaderKilled.confirmGapMs, leaderKilled.deliveryGapMs) <= RESUME_TARGET_MS;
    const { protocol, followsLeader = false } = driver;
    const confirmed = traffic.confirmed.size;
    console.log(JSON.stringify({ protocol, confirmed, lost, backlog, leaderKilled, resumedInTime, resumedMs }));
    if (lost > 0 || backlog === 0 || !(followsLeader || leaderKilled.connectionsStayedOpen)) process.exitCode = 1;
  } finally {
    traffic.isRunning = false;
    await cluster.stop();
  }
}
