/** `flotilla cert`: writes a directory for each machine of a cluster, and certificates for clients. */
import { existsSync, readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { followedProtocol, PASSWORD_PROTOCOLS } from '../../config/index.ts';
import { NODE_CERTIFICATE_NAME } from '../../platform/ports/index.ts';
import { absolutePath } from '../../platform/runtime/index.ts';
import { clientAccess, describeClientAccess, secureNodeSettings } from '../certificates/secure-settings.ts';
import {
  nodeRequest,
  openAuthority,
  replaceFile,
  WORLD_READABLE,
  writeAdminFiles,
  writeCertificate,
} from '../certificates/security-directory.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { PROGRAM, render, table } from '../output.ts';
import type { Format } from '../output.ts';

export interface CertOptions {
  readonly dir: string;
  readonly days: number;
  readonly output: Format;
}

const HOSTS_MAX = 100;
const DNS_NAME = /^(\*\.)?\w[\w-]{0,62}(\.\w[\w-]{0,62})*$/;
const CLIENT_NAME = /^\w[\w.@-]{0,63}$/;

/** Also for protocols that are enabled later. A port that follows another takes its mode. */
const PROTOCOL_TLS = PASSWORD_PROTOCOLS.filter((name) => followedProtocol(name) === null).map(
  (name) => [`${name}.tls`, 'true'] as const,
);

function parseHosts(list: string): readonly string[] {
  const hosts = list.split(',').map((host) => host.trim().toLowerCase());
  if (hosts.length > HOSTS_MAX)
    throw new CliError(EXIT.usage, `${hosts.length} names exceed the limit of ${HOSTS_MAX} for a certificate`);
  const invalid = hosts.find((host) =>
    isIP(host) === 0 ? host.length > 253 || !DNS_NAME.test(host) : host.includes('%'),
  );
  if (invalid === undefined) return hosts;
  throw new CliError(
    EXIT.usage,
    `"${invalid}" is not a DNS name or IP address`,
    'leave out ports, as in kafka1.example.com,10.0.0.1',
  );
}

export async function certNode(
  machines: readonly string[],
  options: CertOptions & { readonly installDir: string },
): Promise<void> {
  const root = absolutePath(options.dir);
  const planned = machines
    .map(parseHosts)
    .map((hosts) => ({ hosts, directory: join(root, 'nodes', (hosts[0] ?? '').replaceAll(/[*:]/g, '_')) }));
  if (new Set(planned.map(({ directory }) => directory)).size < planned.length)
    throw new CliError(
      EXIT.usage,
      'two machines have the same first name',
      'start each list with a name of that machine only',
    );
  const authority = await openAuthority(root, 'create');
  const password = await writeAdminFiles(root);
  const settings = [...secureNodeSettings(options.installDir, 'node.pem'), ...PROTOCOL_TLS].map(
    ([key, value]) => `${key}: ${JSON.stringify(value)}\n`,
  );
  const nodes: { readonly hosts: readonly string[]; readonly directory: string; readonly expires: string }[] = [];
  const kept: string[] = [];
  for (const { hosts, directory } of planned) {
    const expires = await writeCertificate(join(directory, 'node.pem'), authority, nodeRequest(hosts, options.days));
    replaceFile(clientAccess(directory).caFile, authority.cert, WORLD_READABLE);
    replaceFile(clientAccess(directory).passwordFile, `${password}\n`);
    const config = join(directory, 'security.yaml');
    if (!existsSync(config)) replaceFile(config, settings.join(''), WORLD_READABLE);
    else if (readFileSync(config, 'utf8') !== settings.join('')) kept.push(config);
    nodes.push({ hosts, directory, expires });
  }
  const security = clientAccess(root);
  const text = [
    table(
      ['names', 'directory', 'expires'],
      nodes.map(({ hosts, directory, expires }) => [hosts.join(','), directory, expires]),
    ),
    '',
    ...kept.map(
      (file) =>
        `Kept ${file}, which was edited, is from an older release or has another --install-dir. Delete it to get a new one.`,
    ),
    `Copy each directory to ${options.installDir} on its machine, and start the node:`,
    `  ${PROGRAM} node --config node.yaml --config ${join(options.installDir, 'security.yaml')}`,
    '',
    ...describeClientAccess(security),
    `Keep ${join(root, 'ca.key')} private. The nodes do not need it.`,
  ];
  process.stdout.write(await render({ value: { nodes, security }, table: () => text.join('\n') }, options.output));
}

export async function certClient(name: string, { dir, days, output }: CertOptions): Promise<void> {
  if (!CLIENT_NAME.test(name) || name === NODE_CERTIFICATE_NAME)
    throw new CliError(
      EXIT.usage,
      `invalid client name "${name}"`,
      `use up to 64 letters, digits and . _ @ -; ${NODE_CERTIFICATE_NAME} is reserved`,
    );
  const root = absolutePath(dir);
  const file = join(root, 'clients', `${name}.pem`);
  const expires = await writeCertificate(file, await openAuthority(root, 'fail'), {
    commonName: name,
    hosts: [],
    days,
  });
  const value = { file, principal: `User:CN=${name}`, expires };
  process.stdout.write(
    await render(
      { value, table: () => `wrote the key and certificate of ${value.principal} to ${file}, valid until ${expires}` },
      output,
    ),
  );
}
