/**
 * `npm run task -- restarts:openwire [--client 5|6] [--messages N] [--rounds N]`: Spring's `JmsTemplate.receive` and its default listener
 * container each work through a queue while all three nodes restart in turn. Every message must be handled, and none dead-lettered.
 */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { startCluster } from '../../../chaos/testing.ts';
import { connectStomp } from '../../e2e/stomp-client.ts';
import { javaProgram } from './java.ts';

const STALL_MS = 120_000;
/** Longer than a stopped node's locks and the client's redeliveries last. */
const QUIET_MS = 12_000;
const PACE_MS = 30;

const { values } = parseArgs({
  options: {
    client: { type: 'string', default: '6' },
    messages: { type: 'string', default: '2000' },
    rounds: { type: 'string', default: '10' },
  },
});
const [messages, rounds] = [Number(values.messages), Number(values.rounds)];
const [java = '', ...args] = javaProgram('spring/Consumers.java', `client-${values.client}.xml`);
const cluster = await startCluster({ faults: false, protocols: ['openwire', 'stomp'] });
const url = `failover:(${cluster.nodes.map(({ openwire }) => `tcp://${openwire}`).join()})`;
const application = spawn(java, [...args, `--spring.activemq.broker-url=${url}`, `--messages=${messages}`], {
  stdio: ['pipe', 'pipe', 'inherit'],
});
const handled = new Map(['listener', 'template'].map((queue) => [queue, { bodies: new Set<string>(), calls: 0 }]));
let [permitted, reconnects] = [0, 0];
createInterface(application.stdout).on('line', (line) => {
  const [, queue = '', body = ''] = /^handled (\w+) (\d+)$/.exec(line) ?? [];
  const consumer = handled.get(queue);
  consumer?.bodies.add(body);
  if (consumer !== undefined) consumer.calls += 1;
  else if (line.includes('reconnected to')) reconnects += 1;
  else if (/WARN|ERROR/.test(line) && !line.includes('FailoverTransport')) console.log(line.slice(0, 300));
});

const progress = (): number => Math.min(...[...handled.values()].map(({ bodies }) => bodies.size));

/** False if a consumer has stalled. */
async function workUpTo(goal: number): Promise<boolean> {
  for (; permitted < goal; permitted += 1) {
    application.stdin.write('1\n');
    await sleep(PACE_MS);
  }
  for (let [last, since] = [progress(), Date.now()]; last < goal && Date.now() - since < STALL_MS; await sleep(100))
    if (progress() > last) [last, since] = [progress(), Date.now()];
  return progress() >= goal;
}

try {
  const order = Array.from({ length: rounds }, () => cluster.nodes).flat();
  let [restarts, dead] = [0, 0];
  await workUpTo(1);
  for (const { id } of order) {
    const working = workUpTo(Math.floor((messages * (restarts += 1)) / order.length));
    await cluster.stopNode(id);
    await cluster.start(id);
    if (!(await working)) break;
    console.log(`node ${id} restarted: ${progress()} messages`);
  }
  const reader = await connectStomp(cluster.node(1).stomp ?? '');
  await reader.subscribe('/queue/ActiveMQ.DLQ', {}, () => (dead += 1));
  await sleep(QUIET_MS);
  await reader.close();
  for (const [queue, { bodies, calls }] of handled)
    console.log(`${queue}: ${bodies.size} of ${messages} handled, ${calls - bodies.size} redeliveries`);
  console.log(`${restarts} node restarts, ${reconnects} reconnects, ${dead} dead letters`);
  if (progress() < messages || dead > 0) process.exitCode = 1;
} finally {
  application.kill('SIGKILL');
  await cluster.stop();
}
