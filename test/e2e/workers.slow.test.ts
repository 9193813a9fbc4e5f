/** `flotilla node --workers` as real processes: one machine through its life. The rules themselves are in test/node/workers.test.ts. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { runCommand } from './command.ts';
import { until } from './deadline.ts';
import { WorkerMachine } from './worker-machine.ts';

/** Sends at once, so that bytes arrive before the supervisor has passed the socket on. */
async function beanstalk(machine: WorkerMachine, request: string): Promise<string> {
  const socket = connect(machine.ports.beanstalk, '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  socket.on('error', () => socket.destroy()).write(request);
  return String((await once(socket, 'data'))[0]);
}

it('shares a port, restarts a worker, dies with its supervisor, and keeps its workers', async () => {
  const machine = await WorkerMachine.create();
  onTestFinished(() => machine.remove());
  await machine.start(2, ['protocols=beanstalk']);
  expect(await beanstalk(machine, 'put 0 0 60 2\r\nhi\r\n')).toMatch(/^INSERTED/);
  expect(await beanstalk(machine, 'reserve\r\n')).toMatch(/^RESERVED \d+ 2\r\nhi/);
  const metrics = await machine.get('/metrics');
  for (const worker of [0, 1]) {
    expect(metrics).toContain(`flotilla_worker_up{worker="${worker}"} 1`);
    expect(metrics).toContain(`connections{protocol="beanstalk",worker="${worker}"} 1`);
  }
  const created = await runCommand(['topic', 'create', 'kept', '--partitions', '2', '--bootstrap', machine.bootstrap]);
  expect(created.code).toBe(0);

  const [, crashed = 0] = machine.workerPids;
  expect(crashed).toBeGreaterThan(0);
  process.kill(crashed, 'SIGKILL');
  await until('the restart', 20_000, () => machine.workerPids[1] !== crashed);
  await machine.untilReady();
  expect(await machine.get('/metrics')).toContain('flotilla_worker_restarts_total{worker="1"} 1');

  await machine.stop('SIGKILL');
  expect(machine.log.match(/its supervisor is gone/g)).toHaveLength(2);

  machine.spawn(1);
  expect(await machine.closed).toBe(78);
  expect(machine.log).toMatch(/holds 2 workers, and worker 1 \(node 1001\) still holds \d+ replica/);
}, 90_000);
