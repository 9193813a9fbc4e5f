/**
 * Stands in for a container engine. A container is a network namespace on a bridge, and a PID namespace whose process 1 runs the
 * image's command with the image's environment. Names come from a private /etc/hosts.
 */
import assert from 'node:assert/strict';
import { execFile, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { within } from '../deadline.ts';
import { directory, FLOTILLA, read, running } from './processes.ts';

export const dockerfile = read('docker/Dockerfile');
const imageEnv = Object.fromEntries([...dockerfile.matchAll(/^ENV (\w+)=(.*)$/gm)].map((match) => match.slice(1)));
const instruction = (name) => JSON.parse(new RegExp(`^${name} (.*)$`, 'm').exec(dockerfile)[1]);
const sh = (script) => execFileSync('sh', ['-ec', script]);
const hostsFile = join(directory, 'hosts');
let networks = 0;

/** Runs this program again in namespaces of its own, and returns only there. */
export function isolate() {
  if (process.env['DEPLOY_CHECK_ISOLATED'] === undefined) {
    const flags = ['--net', '--mount', ...(process.getuid() === 0 ? [] : ['--map-root-user'])];
    const env = { ...process.env, DEPLOY_CHECK_ISOLATED: '1' };
    const ran = spawnSync('unshare', [...flags, process.execPath, ...process.argv.slice(1)], { stdio: 'inherit', env });
    assert.ifError(ran.error);
    process.exit(ran.status ?? 1);
  }
  writeFileSync(hostsFile, '');
  writeFileSync(join(directory, 'nsswitch.conf'), 'hosts: files\n');
  sh(`mount --bind "${hostsFile}" /etc/hosts; mount --bind "${directory}/nsswitch.conf" /etc/nsswitch.conf
    mount -t tmpfs none /run; ip link set lo up`);
}

export const withPort = (ip, port) => (ip.includes(':') ? `[${ip}]:${port}` : `${ip}:${port}`);

/** Replaces the names of the previous network. `families` lists 4, 6 or both. */
export function createNetwork(families, names) {
  const id = (networks += 1);
  const ipsAt = (at) => families.map((family) => (family === 4 ? `10.244.${id}.${at}` : `fd00:244:${id}::${at}`));
  const assign = (ip, device, at) =>
    ipsAt(at)
      .map((each) => `${ip} addr add ${each}${each.includes(':') ? '/64 nodad' : '/24'} dev ${device}`)
      .join(';');
  // Without an address of its own, a bridge changes it with its ports.
  sh(
    `ip link add br${id} address 02:00:00:00:00:01 type bridge; ${assign('ip', `br${id}`, 1)}; ip link set br${id} up`,
  );
  const hosts = names.map((name, at) => {
    const net = `net${id}-${at}`;
    sh(`ip netns add ${net}
      ip netns exec ${net} sh -c 'echo ${Number(!families.includes(6))} > /proc/sys/net/ipv6/conf/all/disable_ipv6'
      ip netns exec ${net} sh -c 'echo ${Number(!families.includes(6))} > /proc/sys/net/ipv6/conf/default/disable_ipv6'
      ip link add ${net} type veth peer name eth0 netns ${net}; ip link set ${net} master br${id} up
      ${assign(`ip -n ${net}`, 'eth0', at + 2)}; ip -n ${net} link set eth0 up; ip -n ${net} link set lo up`);
    return { name, net, ips: ipsAt(at + 2), gateways: ipsAt(1) };
  });
  const lines = hosts.flatMap(({ name, ips }) => ips.map((ip) => `${ip} ${name}\n`));
  writeFileSync(hostsFile, `127.0.0.1 localhost\n${lines.join('')}`);
  return hosts;
}

export const childrenOf = (pid) =>
  readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number);

function command([program, ...args]) {
  assert.match(program, /^(flotilla|node)$/, 'the image has no such program');
  return [process.execPath, ...(program === 'flotilla' ? [FLOTILLA] : []), ...args];
}

/** Its volume belongs to `host`, so a later container there finds the data. */
export class Container {
  log = '';

  constructor(host, settings, args = instruction('CMD')) {
    this.host = host;
    this.env = { PATH: process.env['PATH'], FLOTILLA_OFFSETS_TOPIC_NUM_PARTITIONS: '3', ...imageEnv, ...settings };
    this.env.FLOTILLA_DATA_DIR = this.env.FLOTILLA_DATA_DIR.replace('/var/lib/flotilla', join(directory, host.net));
    const unshare = ['unshare', '--pid', '--mount-proc', '--kill-child'];
    this.child = spawn(
      'ip',
      ['netns', 'exec', host.net, ...unshare, ...command([...instruction('ENTRYPOINT'), ...args])],
      {
        cwd: directory,
        env: this.env,
        stdio: ['ignore', 'ignore', 'pipe'],
      },
    );
    running.add(this.child);
    this.child.stderr.on('data', (chunk) => (this.log += chunk));
    this.exited = once(this.child, 'close').then(([code]) => code);
  }

  /** Of its process 1, as seen from outside. */
  get pid() {
    return childrenOf(this.child.pid)[0];
  }

  /** As `docker exec`. Resolves to the output, and rejects unless the exit code is 0. */
  async exec(words) {
    const args = ['netns', 'exec', this.host.net, ...command(words)];
    return (await promisify(execFile)('ip', args, { cwd: directory, env: this.env })).stdout;
  }

  async stop(signal = 'SIGTERM', exitCode = 0) {
    process.kill(this.pid, signal);
    const code = await within(`${this.host.name} exits after ${signal}`, 60_000, this.exited);
    assert.equal(code, exitCode, `exited with ${code} after ${signal}:\n${this.log}`);
  }
}
