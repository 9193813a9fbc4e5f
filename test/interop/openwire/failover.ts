/**
 * `npm run task -- failover openwire [5|6]`: Spring Boot's transacted listener, with ActiveMQ's client of that version. Each node is killed
 * in turn. Every input must give exactly one output.
 */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { startCluster } from '../../../chaos/testing.ts';
import type { RealCluster } from '../../../chaos/testing.ts';
import { connectStomp } from '../../e2e/stomp-client.ts';
import { javaProgram } from './java.ts';

const INPUTS_PER_NODE = 80;
const DEADLINE_MS = 120_000;
/** Longer than a dead node's locks and the client's redeliveries last. */
const QUIET_MS = 12_000;

async function until(isDone: () => boolean): Promise<boolean> {
  for (const end = Date.now() + DEADLINE_MS; !isDone() && Date.now() < end;) await sleep(20);
  return isDone();
}

async function check(cluster: RealCluster, sent: number): Promise<string> {
  const [outputs, dead]: [string[], string[]] = [[], []];
  const reader = await connectStomp(cluster.node(1).stomp ?? '');
  await reader.subscribe('/queue/outputs', {}, ({ body }) => outputs.push(body));
  await reader.subscribe('/queue/ActiveMQ.DLQ', {}, ({ body }) => dead.push(body));
  await until(() => outputs.length + dead.length >= sent);
  await sleep(QUIET_MS);
  await reader.close();
  const { size } = new Set(outputs);
  if (size !== sent || outputs.length !== sent || dead.length > 0) process.exitCode = 1;
  return `${sent} inputs, ${sent - size} missing, ${outputs.length - size} duplicates, ${dead.length} dead letters`;
}

async function run(version: string): Promise<void> {
  const [java = '', ...args] = javaProgram('spring/Relay.java', `client-${version}.xml`);
  const cluster = await startCluster({ faults: false, protocols: ['openwire', 'stomp'] });
  // The client takes the first node that is up, so the first two kills hit its connections.
  const url = `failover:(${cluster.nodes.map(({ openwire }) => `tcp://${openwire}`).join()})?randomize=false`;
  const application = spawn(java, [...args, `--spring.activemq.broker-url=${url}`], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  let [sent, isFinished] = [0, false];
  createInterface(application.stdout).on('line', (line) => {
    if (line.startsWith('sent ')) sent = Number(line.slice(5));
    else if (/WARN|ERROR|connected to/.test(line)) console.log(line.slice(0, 300));
    isFinished ||= line === 'finished';
  });
  const progress = async (goal = sent + INPUTS_PER_NODE): Promise<void> => {
    if (!(await until(() => sent >= goal))) throw new Error(`the application has stopped after ${sent} inputs`);
  };
  try {
    for (const { id } of cluster.nodes) {
      await progress();
      await cluster.kill(id);
      const killedAt = Date.now();
      await progress(sent + 10);
      console.log(`node ${id} killed: ten more inputs took ${Date.now() - killedAt} ms`);
      await cluster.start(id);
    }
    application.stdin.write('\n');
    if (!(await until(() => isFinished))) throw new Error('the last send has not returned');
    console.log(`client ${version}: ${await check(cluster, sent)}`);
  } finally {
    application.kill('SIGKILL');
    await cluster.stop();
  }
}

for (const version of process.argv.length > 2 ? process.argv.slice(2) : ['6', '5']) await run(version);
