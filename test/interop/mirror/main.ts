/**
 * `npm run task -- interop mirror [--kafka-nodes 3] [--keep]`: a migration from a real Kafka. Two mirrors copy it, one over SASL_SSL, while
 * stock clients write and a node of each cluster is killed. After the promotion the same clients compare both clusters.
 */
import { execFile, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';
import { connectClient } from '../../bench/bench-cluster.ts';
import { startCluster } from '../../../chaos/testing.ts';
import { AdminClient } from '../../../src/client/index.ts';
import { jarsOfPom } from '../client.ts';
import { JVM_OPTIONS, KafkaCluster, LOGIN } from './kafka-cluster.ts';

const STEP_MS = 8000;
const DRIVER_MS = 900_000;

const { values } = parseArgs({
  options: { 'kafka-nodes': { type: 'string', default: '3' }, keep: { type: 'boolean' } },
});
const folder = mkdtempSync(join(tmpdir(), 'flotilla-mirror-'));
const jars = jarsOfPom(join(process.cwd(), 'test/interop', 'drivers', 'java', 'pom.xml'));
const target = await startCluster({ faults: false });
const kafka = await KafkaCluster.start(folder, jars, Number(values['kafka-nodes']));
const program = join('test/interop', 'mirror', 'MigrationDriver.java');
const driver = spawn(
  'java',
  [...JVM_OPTIONS, '-cp', jars, program, kafka.bootstrap('plain'), target.bootstrap.join(',')],
  {
    stdio: ['pipe', 'pipe', 'inherit'],
    timeout: DRIVER_MS,
  },
);
const answers = createInterface({ input: driver.stdout })[Symbol.asyncIterator]();
let printed = '';

async function tell(command: string): Promise<void> {
  driver.stdin.write(`${command}\n`);
  const answer = await answers.next();
  if (answer.done === true) throw new Error(`the driver failed in "${command}"`);
  console.log(`${command}: ${answer.value.replace(/^done /, '')}`);
}

async function mirror(...args: readonly string[]): Promise<string> {
  const command = [join('dist', 'bin', 'flotilla.js'), 'mirror', ...args, '--bootstrap', target.bootstrap.join(',')];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, command);
  printed += stdout + stderr;
  return stdout;
}

async function createMirrors(): Promise<void> {
  const passwordFile = join(folder, 'password');
  writeFileSync(passwordFile, LOGIN.password, { mode: 0o600 });
  await mirror('create', 'plain', '--from', kafka.bootstrap('plain'), '--topics', '.*', '--exclude', 'secure-.*');
  const login = [
    '--from-sasl-user',
    LOGIN.user,
    '--from-sasl-password-file',
    passwordFile,
    '--from-tls-ca',
    kafka.caFile,
  ];
  await mirror('create', 'secure', '--from', kafka.bootstrap('secure'), '--topics', 'secure-.*', ...login);
}

async function killNodes(): Promise<void> {
  await kafka.kill(1);
  console.log('killed node 1 of Kafka');
  await sleep(2 * STEP_MS);
  kafka.launch(1);
  const client = connectClient(target.bootstrap);
  const { controller } = await new AdminClient(client).describeCluster().finally(() => client.close());
  if (controller === null) throw new Error('Flotilla has no controller');
  await target.kill(controller);
  console.log(`killed node ${controller} of Flotilla, its controller`);
  await sleep(STEP_MS);
  await target.start(controller);
  await sleep(STEP_MS);
}

try {
  await tell('load');
  await kafka.warmUpTls();
  await createMirrors();
  await sleep(STEP_MS);
  await killNodes();
  await tell('grow');
  await sleep(STEP_MS / 4);
  await tell('stop');
  for (const name of ['plain', 'secure']) {
    await mirror('status', name, '-o', 'json');
    console.log((await mirror('promote', name)).trim());
  }
  await mirror('list', '-o', 'json');
  await tell('verify');
  if ((printed + target.log).includes(LOGIN.password)) throw new Error("the source's password was printed or logged");
} catch (error) {
  console.error(error, `\nFlotilla's log:\n${target.log.slice(-4000)}`);
  process.exitCode = 1;
} finally {
  driver.kill('SIGKILL');
  await kafka.close();
  await target.stop();
  if (values.keep === true) console.log(`Kafka's data is in ${folder}`);
  else rmSync(folder, { recursive: true });
}
