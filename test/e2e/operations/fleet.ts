/** What an operator does with nodes that were started one by one. */
import { rmSync } from 'node:fs';
import { manualCluster } from '../../../chaos/live/manual-cluster.ts';
import { runCommand } from '../command.ts';
import { until, within } from '../deadline.ts';

export const PATIENCE_MS = 120_000;

export class Fleet {
  constructor(nodes, settings) {
    this.nodes = nodes;
    this.settings = settings;
  }

  /** The first node of all creates the cluster, and the others join a running one. `slot` selects the ports. */
  start(id, { slot = id } = {}) {
    const seed = this.nodes.ids.at(-1);
    const join = seed === undefined ? {} : { join: this.nodes.address(seed, 'peer') };
    const settings = { 'offsets.topic.num.partitions': 2, ...this.settings, ...join };
    const node = this.nodes.start(id, { slot, settings });
    return within(`node ${id} is ready`, PATIENCE_MS, node.ready());
  }

  wipe(id) {
    rmSync(this.nodes.dataDirOf(id), { recursive: true });
  }

  /** Runs a command that must succeed, and returns its JSON output. */
  async cli(words, ...more) {
    const environment = { FLOTILLA_BOOTSTRAP: this.nodes.bootstrap.join() };
    const { code, stdout, stderr } = await runCommand([...words.split(' '), ...more, '-o', 'json'], {
      environment,
      milliseconds: PATIENCE_MS,
    });
    if (code !== 0) throw new Error(`flotilla ${words} exited with ${code}: ${stderr}${stdout}`);
    return JSON.parse(stdout);
  }

  healthy() {
    return until('the cluster is healthy', PATIENCE_MS, () => this.cli('cluster status'));
  }

  /** What `flotilla cluster autopilot` shows. */
  async autopilot() {
    const response = await fetch(`http://${this.nodes.address(this.nodes.ids[0], 'admin')}/api/v1/cluster/autopilot`);
    if (!response.ok) throw new Error(await response.text());
    return response.json();
  }

  /** Waits until the running nodes are stable, all others are dead, and Autopilot has met these goals, or else all. */
  settled(names?, patienceMs = PATIENCE_MS) {
    return until('Autopilot meets its goals', patienceMs, async () => {
      const { nodes, goals } = await this.autopilot();
      const { ids } = this.nodes;
      const open = [
        ...ids.filter((id) => !nodes.some(({ node }) => node === id)),
        ...nodes.filter(({ node, state }) => state !== (ids.includes(node) ? 'stable' : 'dead')),
        ...goals.filter(({ goal, state }) => (names?.includes(goal) ?? true) && state !== 'met'),
      ];
      if (open.length > 0) throw new Error(JSON.stringify(open));
      return true;
    });
  }

  async addVoter(id) {
    await this.start(id);
    return this.cli(`cluster voters add ${id}`);
  }
}

/** Runs `body` on three voters that grew from one by hand. */
export function withFleet(body) {
  return withFirstNode({ 'autopilot.initial': 'off' }, async (fleet) => {
    for (const id of [2, 3]) await fleet.addVoter(id);
    await body(fleet);
  });
}

/** Runs `body` on a single node. Every node gets `settings`. */
export async function withFirstNode(settings, body) {
  const fleet = new Fleet(await manualCluster({ slots: 8 }), settings);
  try {
    await fleet.start(1);
    await body(fleet);
  } catch (error) {
    console.error(fleet.nodes.log);
    throw error;
  } finally {
    await fleet.nodes.stop();
  }
}
