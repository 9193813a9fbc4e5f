/**
 * Starts real nodes with the commands and settings in deploy/, then produces, consumes and sends signals.
 * Needs Linux, iproute2, and root or user namespaces. `ONLY` is a pattern for the names of the checks to run.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import '../kafkajs-timer.ts';
import { checkCommand, checkFirstProcess } from './check-first-process.ts';
import { checkCompose, checkImage, checkStatefulSet } from './check-networks.ts';
import { isolate } from './containers.ts';
import { checkListener, directory, read, startFlotilla, untilReady } from './processes.ts';

/** The unit's command with the configuration file that the manual shows. Its hosts become addresses in 127.0.0.0/8. */
async function checkUnit() {
  const [command, ...args] = /^ExecStart=(.*)$/m.exec(read('systemd/flotilla.service'))[1].split(' ');
  assert.match(command, /\/flotilla$/);
  const config = parse(/```yaml node1.yaml\n(.*?)```/s.exec(read('../docs/operate/clusters.md'))[1]);
  const hosts = config.voters.map((_, at) => `127.0.0.${at + 2}`);
  const voters = config.voters.map((voter, at) => voter.replace(/@.*:/, `@${hosts[at]}:`));
  const stops = hosts.map((host, at) => {
    const file = join(directory, `${host}.yaml`);
    const text = JSON.stringify({ ...config, 'node.id': at + 1, host, voters });
    writeFileSync(file, text.replace('/var/lib/flotilla', join(directory, host)));
    const words = args.map((word) => word.replace('/etc/flotilla/node.yaml', file));
    return startFlotilla(words, { FLOTILLA_OFFSETS_TOPIC_NUM_PARTITIONS: 3 });
  });
  for (const host of hosts) await untilReady(`${host}:9644`);
  await checkListener(hosts.map((host) => `${host}:9092`));
  await Promise.all(stops.map((stop) => stop()));
}

async function check(name, run) {
  if (!new RegExp(process.env['ONLY'] ?? '').test(name)) return;
  await run();
  console.log(`ok: ${name}`);
}

isolate();
for (const [network, families] of Object.entries({ IPv4: [4], IPv6: [6], 'both families': [4, 6] })) {
  await check(`image, ${network}`, () => checkImage(families));
  await check(`Compose, ${network}`, () => checkCompose(families));
  await check(`StatefulSet, ${network}`, () => checkStatefulSet(families));
}
await check('process 1: a node', () => checkFirstProcess('1'));
await check('process 1: a supervisor', () => checkFirstProcess('2'));
await check('process 1: a command', checkCommand);
await check('systemd unit', checkUnit);
