/** One queue partition in a simulated cluster, used through the engine on its current leader. */
import { optionHeaders } from '../../src/message/index.ts';
import { unlessDamaged } from '../../src/queue/engine/index-store/index.ts';
import { buildBatch } from '../../storage/batch/index.ts';

export const texts = (messages) => messages.map(({ record }) => Buffer.from(record.value).toString().trim());

export class QueueRig {
  constructor(stage, name = 'q') {
    this.stage = stage;
    this.cluster = stage.cluster;
    this.name = name;
    /** Nodes whose index the test has damaged. They notice only when they need the page. */
    this.damaged = new Set();
  }

  static async create(stage, configs = {}) {
    await stage.topic('q', { configs: { 'queue.mode': 'queue', ...configs } });
    const rig = new QueueRig(stage);
    await rig.untilLeader();
    return rig;
  }

  get leaderNode() {
    return this.cluster.numbers().find((node) => this.cluster.replica(node, this.name, 0)?.leading) ?? null;
  }

  /** Null while nobody serves. */
  get leader() {
    const node = this.leaderNode;
    return node && this.cluster.node(node).node.queueEngine.leader(this.cluster.replica(node, this.name, 0));
  }

  get queue() {
    return this.leader?.subscription('') ?? null;
  }

  untilLeader() {
    const serves = () => this.leader !== null && this.leader.subscriptions().length === this.leader.groups().length;
    return this.cluster.until(serves, 20_000, 'the queue has a leader');
  }

  /** A message is its text, or `{ text, key, ...options }`. */
  send(messages, batchOptions = {}) {
    const { partition } = this.leader;
    const records = messages.map((message) => {
      const { text, key, headers, ...options } = typeof message === 'string' ? { text: message } : message;
      const all = headers ?? optionHeaders(options);
      return { key: key ? Buffer.from(key) : null, value: Buffer.from(text), timestamp: -1, headers: all };
    });
    const bytes = Buffer.from(buildBatch({ records, ...batchOptions }));
    return new Promise((resolve) => partition.produce(bytes, 'all', { internal: false, version: 9 }, resolve));
  }

  publish(messages, batchOptions) {
    return this.cluster.wait(this.send(messages, batchOptions));
  }

  take(count, subscription = this.queue) {
    return this.cluster.wait(subscription.attach({ holder: 'taker' }).take(count));
  }

  settle(receipts, kind, subscription = this.queue) {
    return this.cluster.wait(subscription.settle(receipts, { kind }));
  }
  /** Purges or kicks at the leader, to the end. Null if it has lost the lead. */
  async bulk(action, max = Infinity) {
    const { queue } = this;
    const start = await queue?.bulk.begin(action);
    if (!start) return null;
    const run = `run-${(this.bulkRuns = (this.bulkRuns ?? 0) + 1)}`;
    let position = { next: 0, end: start.end, count: 0, max: Math.min(max, start.total) };
    while (position !== null && position.next < position.end) position = await queue.bulk.step(action, run, position);
    return position && position.count;
  }

  /** Each replica's state, once all have applied the whole log. */
  async replicaStates() {
    const { cluster } = this;
    const stateOf = (node) => {
      const partition = cluster.replica(node, this.name, 0);
      return partition && cluster.node(node).node.queueEngine.inspect(partition);
    };
    const isCurrent = (state) =>
      state &&
      state.applied === this.leader?.partition.logEnd &&
      [...state.subscriptions.values()].every(({ cursor }) => cursor === null);
    // The leader applies a change shortly before it logs it. Totals that stay apart end in a timeout.
    const totalsOf = ({ subscriptions }) =>
      JSON.stringify([...subscriptions.values()].map(({ state }) => state.totals));
    const areCurrent = (states) => states.every(isCurrent) && new Set(states.map(totalsOf)).size === 1;
    await cluster.until(() => areCurrent(cluster.numbers().map(stateOf)), 20_000, 'all replicas are current');
    const read = (node) =>
      [...stateOf(node).subscriptions.values()].map(({ group, state, notes }) => ({
        group,
        totals: state.totals,
        notes: Object.fromEntries([...notes].map(([key, value]) => [key, [...value]])),
        messages: [...state.runs()].flatMap(({ first, last, ...run }) =>
          Array.from({ length: last - first + 1 }, (_, index) => ({ offset: first + index, ...run })),
        ),
      }));
    return cluster.numbers().flatMap((node) =>
      unlessDamaged(
        () => [read(node)],
        (error) => {
          if (!this.damaged.has(node)) throw error;
          return [];
        },
      ),
    );
  }
}
