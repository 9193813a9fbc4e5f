/** A node, a supervisor and another command as process 1. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, readlinkSync, realpathSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { childrenOf, Container, createNetwork } from './containers.ts';
import { eventually, untilReady } from './processes.ts';

const SIGTERM_BIT = 1n << 14n;

/** Returns as soon as Node has set its own handlers, long before it runs JavaScript. Until then the kernel drops every signal. */
function untilNodeRuns(container) {
  const node = realpathSync(process.execPath);
  for (const deadline = Date.now() + 60_000; Date.now() < deadline;) {
    const { pid } = container;
    if (pid === undefined || readlinkSync(`/proc/${pid}/exe`) !== node) continue;
    const [, caught] = /SigCgt:\s*(\w+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'));
    if ((BigInt(`0x${caught}`) & SIGTERM_BIT) !== 0n) return;
  }
  assert.fail('Node did not start');
}

/** Stops each start later than the one before, until one has become ready. All use one volume. */
async function checkSignalsWhileStarting(host, settings) {
  const isReady = () =>
    fetch(`http://${host.name}:9644/readyz`).then(
      ({ ok }) => ok,
      () => false,
    );
  for (let delayMs = 0, wasReady = false; !wasReady; delayMs = delayMs * 1.5 + 20) {
    assert.ok(delayMs < 60_000, 'the node does not become ready after interrupted starts');
    const container = new Container(host, settings);
    untilNodeRuns(container);
    if (delayMs > 0) {
      await sleep(delayMs);
      wasReady = await isReady();
    }
    await container.stop();
  }
  for (const signal of ['SIGTERM', 'SIGINT']) {
    const container = new Container(host, settings);
    untilNodeRuns(container);
    await container.stop(signal);
  }
}

async function checkChildren(host, settings) {
  const container = new Container(host, settings);
  await untilReady(`${host.name}:9644`);
  const workers = childrenOf(container.pid);
  execFileSync('nsenter', ['--target', String(container.pid), '--pid', 'sh', '-c', 'sleep 0.2 & sleep 0.2 &']);
  await eventually(() => assert.deepEqual(childrenOf(container.pid), workers, 'orphans are reaped'));
  for (const worker of workers) process.kill(worker, 'SIGKILL');
  await eventually(() =>
    assert.equal(childrenOf(container.pid).filter((pid) => !workers.includes(pid)).length, workers.length),
  );
  await untilReady(`${host.name}:9644`);
  await container.stop('SIGQUIT', 131);
}

async function checkWithoutVoters(host, settings) {
  const container = new Container(host, { ...settings, FLOTILLA_VOTERS: `1@${host.name}:9192,2@${host.name}:9292` });
  await eventually(() => fetch(`http://${host.name}:9644/readyz`));
  await container.stop();
}

export async function checkFirstProcess(workers) {
  const [first, second] = createNetwork([4], ['first', 'second']);
  const settings = ({ name }) => ({ FLOTILLA_NODE_ID: '1', FLOTILLA_ADVERTISED_HOST: name, FLOTILLA_WORKERS: workers });
  await checkSignalsWhileStarting(first, settings(first));
  await checkChildren(first, settings(first));
  await checkWithoutVoters(second, settings(second));
}

/** A command without a handler of its own ends as any other process would. */
export async function checkCommand() {
  const [server, host] = createNetwork([4], ['server', 'command']);
  const node = new Container(server, { FLOTILLA_NODE_ID: '1', FLOTILLA_ADVERTISED_HOST: server.name });
  await untilReady('server:9644');
  await node.exec(['flotilla', 'topic', 'create', 'orders']);
  const consumer = new Container(host, { FLOTILLA_BOOTSTRAP: 'server:9092' }, ['consume', 'orders', '--follow']);
  await eventually(async () =>
    assert.match(await node.exec(['flotilla', 'connection', 'list']), new RegExp(host.ips[0])),
  );
  await consumer.stop('SIGTERM', 143);
  await node.stop();
}
