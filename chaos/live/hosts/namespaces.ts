/**
 * The network of one round: a namespace for each node, joined by a bridge in the namespace of the clients.
 *
 * Every link is created inside these namespaces and none has a default route, so the machine's own network never changes and no
 * packet leaves. The names contain the owner's process id, by which a later run recognises leftovers.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { UsageError } from '../../command/options.ts';

export const CLIENT_HOST = 'clients';

/** Reserved for documentation by RFC 5737. */
const SUBNET = '192.0.2';
const REGISTRY = '/var/run/netns';
const TOOLS = { ip: 'iproute2', nft: 'nftables' };

export const hostOf = (node: number): string => `node${node}`;
export const addressOf = (host: string): string => `${SUBNET}.${host === CLIENT_HOST ? 254 : host.replace('node', '')}`;

/** A process id means something only within its PID namespace. */
const namePrefix = (): string => `flotilla-hosts-${statSync('/proc/self/ns/pid').ino}-`;
const existing = (): readonly string[] => (existsSync(REGISTRY) ? readdirSync(REGISTRY) : []);

function run([program, ...args]: readonly [string, ...string[]], input?: string): void {
  const { status, stderr, error } = spawnSync(program, args, { input, encoding: 'utf8' });
  if (status !== 0) throw new Error(`\`${program} ${args.join(' ')}\` failed: ${error?.message ?? stderr.trim()}`);
}

export function requireTools(platform: NodeJS.Platform = process.platform): void {
  if (platform !== 'linux')
    throw new UsageError('--hosts needs Linux; `chaos run --profile lasting` simulates the same faults');
  const missing = Object.entries(TOOLS).filter(([program]) => spawnSync(program, ['-V']).error !== undefined);
  if (missing.length === 0) return;
  const [programs, packages] = [missing.map(([program]) => program), missing.map(([, name]) => name)];
  throw new UsageError(
    `--hosts needs ${programs.join(' and ')} on the PATH; install ${packages.join(' and ')}, and run it as root`,
  );
}

export class Namespaces {
  /** Holds the round's data and logs. The namespaces are named after it. */
  readonly directory: string;

  constructor(directory: string = mkdtempSync(join(tmpdir(), `${namePrefix()}${process.pid}-`))) {
    this.directory = directory;
  }

  /** Removes the namespaces and data of runs that were killed. */
  static removeLeftovers(): void {
    const ours = new RegExp(`^(${namePrefix()}(\\d+)-\\w{6})-(?:${CLIENT_HOST}|node\\d)$`);
    for (const name of existing()) {
      const [, round, owner] = ours.exec(name) ?? [];
      if (round === undefined || existsSync(`/proc/${owner}`)) continue;
      const leftover = new Namespaces(join(tmpdir(), round));
      leftover.remove();
      leftover.removeData();
    }
  }

  create(nodes: number): void {
    const hosts = Array.from({ length: nodes }, (_, index) => hostOf(index + 1));
    try {
      for (const host of [CLIENT_HOST, ...hosts]) run(['ip', 'netns', 'add', this.#name(host)]);
      this.#configure(CLIENT_HOST, [
        'link add eth0 type bridge',
        ...hosts.flatMap((host) => [
          `link add ${host} type veth peer name eth0 netns ${this.#name(host)}`,
          `link set ${host} master eth0 up`,
        ]),
      ]);
      for (const host of hosts) this.#configure(host, []);
      this.filter(CLIENT_HOST, []);
    } catch (cause) {
      throw new UsageError(
        `cannot create the hosts: ${(cause as Error).message}\n` +
          '--hosts needs root (in a container, CAP_SYS_ADMIN and CAP_NET_ADMIN) and a kernel with veth, bridge and nf_tables',
        { cause },
      );
    }
  }

  /** The words to put before a command that is to run on `host`. */
  launcher(host: string): readonly [string, ...string[]] {
    return ['ip', 'netns', 'exec', this.#name(host)];
  }

  /** Atomically replaces the rules for packets that arrive at `host`. A drop on the way out would be reported to the sender. */
  filter(host: string, rules: readonly string[]): void {
    const commands = [
      'add table ip faults',
      'add chain ip faults arriving { type filter hook input priority 0; }',
      'flush chain ip faults arriving',
      ...rules.map((rule) => `add rule ip faults arriving ${rule}`),
    ];
    run([...this.launcher(host), 'nft', commands.join('; ')]);
  }

  /** The kernel frees a namespace's links and rules with its last process. */
  remove(): void {
    for (const name of existing().filter((each) => each.startsWith(this.#name('')))) {
      try {
        run(['ip', 'netns', 'delete', name]);
      } catch (error) {
        // Two runs may remove the same leftover.
        if (existing().includes(name)) throw error;
      }
    }
  }

  removeData(): void {
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 });
  }

  #name(host: string): string {
    return `${basename(this.directory)}-${host}`;
  }

  #configure(host: string, links: readonly string[]): void {
    const commands = [...links, `address add ${addressOf(host)}/24 dev eth0`, 'link set eth0 up', 'link set lo up'];
    run(['ip', '-netns', this.#name(host), '-batch', '-'], `${commands.join('\n')}\n`);
  }
}
