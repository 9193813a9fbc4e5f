/** State machines on simulated nodes, which a test reopens with other code. */
import { openLogOn } from '../../../src/log/open-log.ts';
import { SimNodes } from '../harness.ts';

export const counter = { initial: () => ({ total: 0 }), apply: (state, add) => (state.total += add) };

export class SimMachines extends SimNodes {
  readonly logs = {};

  async start(id, machine, options = {}) {
    this.logs[id] = await this.run(openLogOn(this.ports(id), { ...this.options(id), machine, ...options }));
    return this.logs[id];
  }

  async startAll(machine, options = {}) {
    for (const id of this.ids) await this.start(id, machine, options);
    await this.totals();
    return this;
  }

  async deploy(id, machine, options = {}) {
    await this.run(this.logs[id].close());
    return this.start(id, machine, options);
  }

  submit(id, command) {
    return this.run(this.logs[id].submit(command));
  }

  totals(ids = this.ids) {
    return this.run(Promise.all(ids.map((id) => this.logs[id].query((state) => state.total))));
  }

  problems(id) {
    return this.logs[id].status().problems.join('\n');
  }
}
