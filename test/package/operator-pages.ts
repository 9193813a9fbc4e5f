/**
 * Executes the pages about running a cluster. They build on each other and are written for several machines, so this file puts their
 * blocks in order and does what the text between the blocks asks for. Machine N is a directory and a set of loopback ports.
 */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { Reader, stepsOf } from './page-runner.ts';

export const OPERATOR_PAGES = [
  'docs/operate/clusters.md',
  'docs/operate/operations.md',
  'docs/operate/rescue.md',
  'docs/operate/scaling.md',
  'docs/operate/security.md',
  'docs/operate/tls.md',
];
const VOTERS = [1, 2, 3];

class Operator extends Reader {
  /** The machine at which commands are typed. */
  machine = 1;
  nodes = [];

  constructor(pages, folder, basePort) {
    super(folder, basePort);
    this.steps = pages.flatMap(stepsOf);
  }

  withPorts(text) {
    return super
      .withPorts(text)
      .replaceAll(
        /10\.0\.0\.(\d):(\d+)/g,
        (_, machine, port) => `127.0.0.1:${this.port(Number(port), Number(machine))}`,
      )
      .replaceAll('/var/lib/flotilla', `machine-${this.machine}/data`)
      .replaceAll(/\/etc\/flotilla(\/tls)?/g, `machine-${this.machine}/tls`);
  }

  port(usual, machine) {
    return usual - 9092 + this.basePort + machine - 1;
  }

  /** Removes the next step whose command or file name contains `text`, and its repetitions on other pages. */
  take(text) {
    const step = this.steps.find(({ file, command }) => (file ?? command).includes(text));
    if (step === undefined) throw new Error(`no page has a block with ${text}`);
    this.steps = this.steps.filter((each) => JSON.stringify(each) !== JSON.stringify(step));
    return step;
  }

  async type(...texts) {
    for (const text of texts) await this.follow(this.take(text));
  }

  saveConfig({ text }, id) {
    this.machine = id;
    const ports = {
      'kafka.port': this.port(9092, id),
      'peer.port': this.port(9192, id),
      'admin.port': this.port(9644, id),
    };
    const config = { ...parse(this.withPorts(text)), 'node.id': id, host: '127.0.0.1', ...ports };
    writeFileSync(join(this.folder, `node${id}.yaml`), stringify(config));
  }

  installCertificate(name, id) {
    this.machine = id;
    const directory = join(this.folder, `machine-${id}/tls`);
    cpSync(join(this.folder, 'flotilla-certs/nodes', name), directory, { recursive: true });
    const config = join(directory, 'security.yaml');
    writeFileSync(config, this.withPorts(readFileSync(config, 'utf8')));
  }

  /** Types a command that is written for node 1 on each of the machines, and waits until their nodes serve. */
  async startNodes(command, ids) {
    const runs = ids.map((id) => {
      this.machine = id;
      return this.start(this.withPorts(command.replace('node1.yaml', `node${id}.yaml`)));
    });
    this.nodes.push(...runs);
    for (const run of runs) await this.see(command, run, /\bserving\b/);
  }

  async stopNodes() {
    // One after the other, each would wait to hand over its leaderships.
    await Promise.all(this.nodes.splice(0).map((run) => this.interrupt(run)));
  }
}

async function localClusters(operator) {
  const forget = () => rmSync(join(operator.folder, 'flotilla-data'), { recursive: true });
  await operator.type('up --secure', 'user create', 'acl add', 'acl add', 'acl check');
  await operator.type('secure.mjs', 'node secure.mjs', 'flotilla down');
  forget();
  await operator.type('rack=zone');
  forget();
}

async function threeMachines(operator) {
  const config = operator.take('node1.yaml');
  for (const id of VOTERS) operator.saveConfig(config, id);
  await operator.startNodes(operator.take('node --config').command, VOTERS);
  await operator.type('cluster status --bootstrap');
  await operator.stopNodes();
  operator.machine = 1;
  await operator.type('cluster rescue');
}

/** Returns the command that starts a secured node. */
async function secureThem(operator) {
  await operator.type('cert node kafka1');
  for (const id of VOTERS) operator.installCertificate(`kafka${id}.example.com`, id);
  const { command } = operator.take('/etc/flotilla/tls/security.yaml');
  await operator.startNodes(command, VOTERS);
  await operator.type('profile set', 'profile use', 'cluster status', 'cluster status');
  return command;
}

/** Node 4 uses the certificate of the rehearsal. Node 5 shares that of machine 1, with the settings of the security page on top. */
async function addNodes(operator, startSecured) {
  for (const id of [4, 5]) operator.saveConfig(operator.take(`node${id}.yaml`), id);
  operator.installCertificate('kafka1.example.com', 5);
  await operator.type('logins.yaml', 'cert node localhost');
  await operator.startNodes(operator.take('nodes/localhost/security.yaml').command, [4]);
  await operator.startNodes(`${startSecured} --config logins.yaml`, [5]);
  await operator.type('voters add', 'voters remove');
}

/** Returns the steps of the pages that it has not executed. */
export async function followOperatorPages(pages, folder, basePort) {
  const operator = new Operator(pages, folder, basePort);
  await operator
    .session(async () => {
      await localClusters(operator);
      await threeMachines(operator);
      await addNodes(operator, await secureThem(operator));
    })
    .finally(() => rmSync(join(folder, '.flotilla/profiles.json'), { force: true }));
  return operator.steps;
}
