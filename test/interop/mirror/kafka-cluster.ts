/** A real Kafka cluster on loopback, with a plaintext and a SASL_SSL listener on each node. */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { succeed } from '../client.ts';

export const JVM_OPTIONS = ['-Xmx384m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'];
export const LOGIN = { user: 'mirror', password: 'password-of-the-source' };
const CLUSTER_ID = 'bWlycm9yLWludGVyb3AtMQ';
const STORE_PASSWORD = 'changeit';

interface Node {
  readonly id: number;
  readonly plain: number;
  readonly secure: number;
  readonly controller: number;
}

async function freePorts(count: number): Promise<readonly number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}

export class KafkaCluster {
  readonly caFile: string;
  readonly #folder: string;
  readonly #jars: string;
  readonly #nodes: readonly Node[];
  readonly #processes = new Map<number, ChildProcess>();

  private constructor(folder: string, jars: string, nodes: readonly Node[]) {
    this.#folder = folder;
    this.#jars = jars;
    this.#nodes = nodes;
    this.caFile = join(folder, 'ca.pem');
  }

  /** Formats and starts the nodes. Clients wait until they serve. */
  static async start(folder: string, jars: string, count: number): Promise<KafkaCluster> {
    const ports = await freePorts(3 * count);
    const nodes = Array.from({ length: count }, (_, at) => {
      const [plain = 0, secure = 0, controller = 0] = ports.slice(3 * at);
      return { id: at + 1, plain, secure, controller };
    });
    const cluster = new KafkaCluster(folder, jars, nodes);
    cluster.#createCertificate();
    for (const node of nodes) cluster.#format(node);
    for (const { id } of nodes) cluster.launch(id);
    return cluster;
  }

  bootstrap(listener: 'plain' | 'secure'): string {
    return this.#nodes.map((node) => `127.0.0.1:${node[listener]}`).join(',');
  }

  /** A JVM's first handshake can take longer than a mirror waits for a connection. */
  async warmUpTls(): Promise<void> {
    for (const { secure: port } of this.#nodes) {
      const socket = connect({ host: '127.0.0.1', port, ca: readFileSync(this.caFile) });
      await once(socket, 'secureConnect');
      socket.destroy();
    }
  }

  launch(id: number): void {
    const log = openSync(join(this.#folder, `kafka-${id}.log`), 'a');
    const args = [...JVM_OPTIONS, '-cp', this.#jars, 'kafka.Kafka', this.#configFile(id)];
    this.#processes.set(id, spawn('java', args, { stdio: ['ignore', log, log] }));
    closeSync(log);
  }

  async kill(id: number): Promise<void> {
    const child = this.#processes.get(id);
    this.#processes.delete(id);
    if (child?.kill('SIGKILL') === true) await once(child, 'exit');
  }

  async close(): Promise<void> {
    await Promise.all(this.#nodes.map(({ id }) => this.kill(id)));
  }

  #configFile(id: number): string {
    return join(this.#folder, `kafka-${id}.properties`);
  }

  #createCertificate(): void {
    const store = ['-alias', 'kafka', '-keystore', join(this.#folder, 'kafka.p12'), '-storepass', STORE_PASSWORD];
    const subject = ['-dname', 'CN=kafka', '-ext', 'SAN=ip:127.0.0.1', '-ext', 'BC=ca:true'];
    succeed('no certificate', 'keytool', '-genkeypair', '-keyalg', 'EC', ...subject, ...store);
    succeed('no CA file', 'keytool', '-exportcert', '-rfc', '-file', this.caFile, ...store);
  }

  #format({ id, plain, secure, controller }: Node): void {
    const replicas = Math.min(3, this.#nodes.length);
    const config = `
process.roles=broker,controller
node.id=${id}
listeners=PLAINTEXT://127.0.0.1:${plain},SASL_SSL://127.0.0.1:${secure},CONTROLLER://127.0.0.1:${controller}
controller.listener.names=CONTROLLER
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT
controller.quorum.voters=${this.#nodes.map((node) => `${node.id}@127.0.0.1:${node.controller}`).join(',')}
log.dirs=${join(this.#folder, `kafka-${id}`)}
sasl.enabled.mechanisms=SCRAM-SHA-512
listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
ssl.keystore.type=PKCS12
ssl.keystore.location=${join(this.#folder, 'kafka.p12')}
ssl.keystore.password=${STORE_PASSWORD}
default.replication.factor=${replicas}
min.insync.replicas=${Math.min(2, replicas)}
offsets.topic.replication.factor=${replicas}
offsets.topic.num.partitions=6
transaction.state.log.replication.factor=${replicas}
transaction.state.log.min.isr=${Math.min(2, replicas)}
transaction.state.log.num.partitions=3
group.initial.rebalance.delay.ms=0
log.cleaner.backoff.ms=500
log.initial.task.delay.ms=500
log.retention.check.interval.ms=500
log.cleaner.dedupe.buffer.size=8388608
`;
    writeFileSync(this.#configFile(id), config);
    const user = `SCRAM-SHA-512=[name=${LOGIN.user},password=${LOGIN.password}]`;
    const format = [
      'kafka.tools.StorageTool',
      'format',
      '-t',
      CLUSTER_ID,
      '-c',
      this.#configFile(id),
      '--add-scram',
      user,
    ];
    succeed(`node ${id} of Kafka cannot be formatted`, 'java', ...JVM_OPTIONS, '-cp', this.#jars, ...format);
  }
}
