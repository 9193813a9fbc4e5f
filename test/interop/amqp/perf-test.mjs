/** RabbitMQ's PerfTest in several modes. It must end by itself, having confirmed and received every message. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const [classPath, ...addresses] = process.argv.slice(2);
const name = `perf${Date.now().toString(36)}`;
const MODES = {
  'server-named queue': ['-f', 'persistent', '-c', '50'],
  'quorum queue': ['--quorum-queue', '-u', name, '-c', '100', '-q', '100', '-A', '10', '-s', '1000'],
  transactions: ['-u', `${name}tx`, '-f', 'persistent', '-ad', 'false', '-m', '50', '-n', '50'],
};

for (const [mode, flags] of Object.entries(MODES)) {
  const java = ['-Xmx256m', '-XX:TieredStopAtLevel=1', '-cp', classPath, 'com.rabbitmq.perf.PerfTest'];
  const uris = addresses.map((address) => `amqp://${address}`).join(',');
  const counts = ['-C', '1000', '-D', '1000', '-z', '60'];
  const { stdout } = await promisify(execFile)('java', [...java, '-H', uris, ...counts, ...flags]);
  const reasons = [...(/test stopped \((.*)\)/.exec(stdout)?.[1] ?? '').matchAll(/[A-Z][a-z ]+[a-z]/g)].map(String);
  console.log(JSON.stringify([mode, reasons.sort()]));
}
