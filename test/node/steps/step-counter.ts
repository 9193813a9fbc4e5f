/** Counts what the nodes of a simulated cluster do, at their ports. It works unchanged in a checkout of release 0.4.0. */
import type { SimCluster } from '../../../chaos/cluster/index.ts';
import { decodeFrame, LENGTH_BYTES } from '../../../src/replication/peer/frame.ts';

const NONE = {
  /** Messages with batches, to one follower. */
  appends: 0,
  batches: 0,
  journalSyncs: 0,
  otherSyncs: 0,
  segmentWrites: 0,
  /** Of all files, segments included. */
  fileWrites: 0,
  peerFrames: 0,
  /** The items of those frames. */
  peerItems: 0,
  timersSet: 0,
  timersFired: 0,
};

export type Steps = typeof NONE;

export class StepCounter {
  readonly #byNode = new Map<number, Steps>();

  /** Before the nodes start. */
  constructor(cluster: SimCluster, utilization: number) {
    for (const node of cluster.numbers()) {
      const steps = { ...NONE };
      this.#byNode.set(node, steps);
      countFiles(cluster.machine(node), steps);
      countTimers(cluster.machine(node), steps, utilization);
    }
    cluster.world.network.links.onSend = (from, to, _connection, bytes) => {
      const steps = this.#byNode.get(cluster.numberOn(from));
      if (steps !== undefined && cluster.numberOn(to) > 0) countFrames(bytes, steps, this.#byNode.size - 1);
    };
  }

  reset(): void {
    for (const steps of this.#byNode.values()) Object.assign(steps, NONE);
  }

  /** Since the reset: of all nodes together, and the highest of any one node. */
  per(messages: number): { readonly cluster: Steps; readonly node: Steps } {
    const combined = (combine: (left: number, right: number) => number): Steps => {
      const result = { ...NONE };
      for (const name of Object.keys(NONE)) {
        const count = [...this.#byNode.values()].reduce((all, steps) => combine(all, steps[name]), 0);
        result[name] = Number((count / messages).toFixed(3));
      }
      return result;
    };
    return { cluster: combined((left, right) => left + right), node: combined(Math.max) };
  }
}

type Machine = ReturnType<SimCluster['machine']>;

function countFiles({ disk }: Machine, steps: Steps): void {
  disk.watch = (operation, phase, path) => {
    if (phase !== 'start') return;
    if (operation === 'write') steps.fileWrites += 1;
    if (operation === 'write' && path.endsWith('.log')) steps.segmentWrites += 1;
    if (operation === 'datasync' && path.includes('/journal/')) steps.journalSyncs += 1;
    else if (operation === 'datasync' || operation === 'syncDirectory') steps.otherSyncs += 1;
  };
}

function countTimers(machine: Machine, steps: Steps, utilization: number): void {
  const start = machine.ports.bind(machine);
  machine.ports = () => {
    const ports = start();
    ports.clock.utilization = () => utilization;
    const setTimer = ports.clock.setTimer.bind(ports.clock);
    ports.clock.setTimer = (delay, callback, timing) => {
      // A long timer sets a plain one.
      if (timing?.endsWith('long') === true) return setTimer(delay, callback, timing);
      steps.timersSet += 1;
      const fire = (): void => {
        steps.timersFired += 1;
        callback();
      };
      return setTimer(delay, fire, timing);
    };
    return ports;
  };
}

function countFrames(bytes: Buffer, steps: Steps, followers: number): void {
  for (let at = 0; at < bytes.length;) {
    const end = at + LENGTH_BYTES + bytes.readUInt32BE(at);
    steps.peerFrames += 1;
    for (const { item } of decodeFrame(bytes.subarray(at, end))) {
      steps.peerItems += 1;
      if (item.kind === 'message' && item.message.kind === 'append' && item.message.batches.length > 0) {
        steps.appends += 1 / followers;
        steps.batches += item.message.batches.length / followers;
      }
    }
    at = end;
  }
}
