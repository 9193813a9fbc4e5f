/**
 * One fault on a new cluster. This runs in the namespace of the clients.
 *
 * ```
 *  all are served ─▶ fault ▓▓▓ time to recover ▓▓▓ until all are served and the status names it ▓▓▓ heal ─▶ count the losses
 * ```
 */
import { loadavg } from 'node:os';
import { present, seededRandom } from '../../../raft/index.ts';
import type { Random } from '../../../raft/index.ts';
import { AdminClient } from '../../../src/client/index.ts';
import type { Replication } from '../../../src/cluster/metadata/index.ts';
import { workerNodeId } from '../../../src/config/index.ts';
import { LASTING_FAULTS } from '../../lasting/faults.ts';
import type { LastingFault, LastingFaultName, Target } from '../../lasting/faults.ts';
import { drawnDecisions } from '../../report/drawn-decisions.ts';
import type { Picture } from '../../report/index.ts';
import type { Decision } from '../../schedule/index.ts';
import { Timeline } from '../exec/timeline.ts';
import { LiveHome } from '../live-home.ts';
import { RealTime } from '../real-time.ts';
import { HOST_CLIENTS, isInstalled, startClient, startReread } from './clients.ts';
import type { HostClient } from './clients.ts';
import { HostCluster, KAFKA_PORT } from './host-cluster.ts';
import { HostFaults } from './host-faults.ts';
import { addressOf, hostOf } from './namespaces.ts';
import type { Namespaces } from './namespaces.ts';
import { violationsOf } from './results.ts';
import type { ClientResult, HostsResult } from './results.ts';
import { Traffic } from './traffic.ts';

export interface RoundPlan {
  readonly fault: LastingFaultName;
  readonly seed: string;
  readonly nodes: number;
  readonly workers: number;
  readonly replication: Replication;
}

export interface RoundOutcome {
  readonly result: HostsResult;
  readonly picture: Picture;
}

const QUEUE = { 'queue.mode': 'queue', 'queue.delivery.limit': '-1' };
const OBSERVE_MS = 250;
const STATUS_EVERY_MS = 3000;
/** The shortest time for which a fault holds. */
const HOLD_MS = 20_000;
/** These two grow with the system load. The first outlasts a request timeout and a rebalance of kafkajs. */
const GIVE_UP_MS = 90_000;
const DRAIN_MS = 60_000;

export class HostsRound {
  readonly cluster: HostCluster;
  readonly #plan: RoundPlan;
  readonly #faults: HostFaults;
  readonly #random: Random;
  readonly #time = new RealTime();
  readonly #timeline = new Timeline();
  readonly #traffic = new Map<HostClient, readonly Traffic[]>();
  readonly #decisions: Decision[] = [];
  #controller: number | null = null;

  constructor(namespaces: Namespaces, plan: RoundPlan) {
    this.#plan = plan;
    this.cluster = new HostCluster(namespaces, plan.nodes, plan.workers);
    this.#faults = new HostFaults(namespaces, this.cluster, plan.workers);
    this.#random = seededRandom(`hosts ${plan.seed}`).fork(plan.fault);
  }

  async run(): Promise<RoundOutcome> {
    const { nodes, exits } = this.cluster;
    const fault: LastingFault = LASTING_FAULTS[this.#plan.fault];
    for (const node of nodes) node.start();
    this.#observe();
    await this.#require(
      'the cluster did not start',
      () => nodes.every(({ ready }) => ready) && this.#controller !== null,
    );
    const target = this.#drawTarget();
    await this.#startClients(target);
    const where = `node ${target.victim} (peer ${target.peer}, controller ${this.#controller})`;

    const since = this.#time.now();
    this.#inject(fault, target);
    await this.#time.pass(Math.max(HOLD_MS, fault.servedAfterMs ?? 0));
    const dueAt = this.#time.now();
    const [status] = await Promise.all([
      this.#awaitStatus(fault, target),
      this.#time.eventually(() => this.#all((each) => each.isServedSince(dueAt)), GIVE_UP_MS),
    ]);
    const during = [...this.#traffic].map(([{ name }, all]) => ({ name, all, service: serviceOf(all, since, dueAt) }));
    const [healedAt, loadAverage = 0] = [this.#time.now(), loadavg()[0]];

    this.#faults.heal();
    await this.#drain(target);
    const clients = during.map(({ name, all, service }) => ({ client: name, ...service, ...countsOf(all) }));
    const result = { fault: this.#plan.fault, target: where, clients, ...status, exits, loadAverage };
    return { result, picture: this.#picture(result, healedAt) };
  }

  #all(holds: (traffic: Traffic) => boolean): boolean {
    return [...this.#traffic.values()].flat().every(holds);
  }

  async #require(failure: string, holds: () => boolean): Promise<void> {
    const { exits } = this.cluster;
    await this.#time.eventually(() => holds() || exits.length > 0, GIVE_UP_MS);
    if (!holds()) throw new Error([failure, ...exits].join('; '));
  }

  #observe(): void {
    const { controller, leads } = this.cluster.pollLeadership();
    const nodes = this.cluster.nodes.flatMap(({ number, running }) =>
      running ? [{ id: number, state: 'running' as const }] : [],
    );
    this.#controller = controller?.node ?? null;
    this.#timeline.observe({ nodes, controller, leads, requests: [] });
    this.#time.after(OBSERVE_MS, () => this.#observe());
  }

  /** Counts from the controller, so that a seed hits the same roles whoever wins the first election. */
  #drawTarget(): Target {
    const { nodes } = this.#plan;
    const first = present(this.#controller, 'the controller') + this.#random.below(nodes);
    const [victim = 1, ...others] = Array.from({ length: nodes }, (_, step) => ((first + step - 1) % nodes) + 1);
    const peer = present(others[this.#random.below(others.length)], 'the peer');
    return { victim, peer, others, random: this.#random.fork('fault') };
  }

  /** Each client has a topic that the victim leads and one that its peer leads. All connect to the victim first. */
  async #startClients(target: Target): Promise<void> {
    const { victim, peer, others } = target;
    const addresses = addressesOf(target);
    const bootstrap = addresses.map((host) => ({ host, port: KAFKA_PORT }));
    const home = new LiveHome(bootstrap, (port) => port, this.#random.fork('admin'));
    const patient = { connectTimeoutMs: GIVE_UP_MS, requestTimeoutMs: GIVE_UP_MS, callTimeoutMs: GIVE_UP_MS };
    const admin = new AdminClient(home.client('admin', patient));
    const { workers, replication } = this.#plan;
    for (const [turn, client] of HOST_CLIENTS.filter(isInstalled).entries()) {
      const creating = [victim, peer].map(async (leader) => {
        const name = `${client.name}-${leader}`;
        const machines = [...new Set([leader, victim, peer, ...others])].slice(0, 3);
        const assignments = [machines.map((machine) => workerNodeId(machine, (turn + machine) % workers))];
        const configs = { ...(client.isQueue && QUEUE), replication };
        await admin.createTopic({ name, partitions: null, replicationFactor: null, assignments, configs });
        return new Traffic(name, () => this.#time.now());
      });
      this.#traffic.set(client, await Promise.all(creating));
    }
    home.close();
    // A node drops, and still confirms, an AMQP message for a queue that it does not know yet.
    await this.#require('the topics did not reach every node', () =>
      this.cluster
        .pollLeadership()
        .reports.every(({ topics }) => this.#all(({ topic }) => topics.some(({ name }) => name === topic))),
    );
    for (const [client, all] of this.#traffic) for (const each of all) startClient(client, addresses, each);
    await this.#require('the clients were not served before the fault', () =>
      this.#all((each) => each.isServedSince(0)),
    );
  }

  #inject(fault: LastingFault, target: Target): void {
    for (const { delayMs = 0, ...deed } of fault.deeds(target))
      this.#time.after(delayMs, () => {
        this.#faults.apply(deed);
        this.#decisions.push({ at: this.#time.now(), ...deed });
      });
  }

  /** Asks a node that has no part in the fault. */
  async #awaitStatus(fault: LastingFault, target: Target): Promise<Pick<HostsResult, 'status' | 'named'>> {
    const witness = present(
      target.others.find((node) => node !== target.peer),
      'a third node',
    );
    const pattern = fault.named?.(target);
    for (let leftMs = GIVE_UP_MS; ; leftMs -= STATUS_EVERY_MS) {
      const lines = await this.cluster.status(witness);
      const named = pattern === undefined ? null : lines.some((line) => pattern.test(this.cluster.byMachine(line)));
      if (named !== false || leftMs <= 0) return { status: lines.join('; '), named };
      await this.#time.pass(STATUS_EVERY_MS);
    }
  }

  async #drain(target: Target): Promise<void> {
    for (const [{ isQueue }, all] of this.#traffic) {
      for (const each of all) {
        each.isSending = false;
        if (!isQueue) startReread(addressesOf(target), each);
      }
    }
    await this.#time.eventually(() => this.#all(({ missing }) => missing === 0), DRAIN_MS);
  }

  #picture(result: HostsResult, healedAt: number): Picture {
    const violations = violationsOf(result);
    return {
      ...this.#timeline.picture({
        title: `Flotilla, chaos live --hosts: ${result.fault}`,
        notes: [`seed ${this.#plan.seed}, ${result.target}`, `cluster status: ${result.status}`],
        nodes: this.#plan.nodes,
        healedAt,
        failure: violations.length === 0 ? null : { at: healedAt, text: violations.join('; ') },
      }),
      decisions: drawnDecisions(this.#decisions, healedAt),
      operations: [...this.#traffic.values()].flat().flatMap(({ operations }) => operations),
    };
  }
}

function addressesOf({ victim, others }: Target): readonly string[] {
  return [victim, ...others].map((node) => addressOf(hostOf(node)));
}

type Counts = Pick<ClientResult, 'acknowledged' | 'lost'>;

function serviceOf(all: readonly Traffic[], since: number, dueAt: number): Omit<ClientResult, 'client' | keyof Counts> {
  return {
    served: all.every((each) => each.isServedSince(dueAt)),
    producerPauseMs: Math.round(Math.max(...all.map((each) => each.longestPause('producer', since)))),
    consumerPauseMs: Math.round(Math.max(...all.map((each) => each.longestPause('consumer', since)))),
  };
}

function countsOf(all: readonly Traffic[]): Counts {
  return {
    acknowledged: all.reduce((sum, { acknowledged }) => sum + acknowledged, 0),
    lost: all.reduce((sum, { missing }) => sum + missing, 0),
  };
}
