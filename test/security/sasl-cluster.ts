/** A simulated cluster with SASL and ACLs, and a bare client that can send any bytes to it. */
import { createHash, createHmac, pbkdf2Sync } from 'node:crypto';
import { expect } from 'vitest';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { encodeAcl, encodeAclFilter } from '../../src/cluster/metadata/index.ts';
import { API_TABLE, FrameReader, readResponseHeader, requestFrame, WireCodec } from '../../src/kafka-wire/index.ts';

const codec = new WireCodec();
const ANY_ACL = {
  resourceType: null,
  name: null,
  pattern: null,
  principal: null,
  host: null,
  operation: null,
  permission: null,
};

export const passwordOf = (user) => `${user}-s3cret`;

export function acl(operation, resourceType, name = 'kafka-cluster', more = {}) {
  return {
    resourceType,
    name,
    pattern: 'literal',
    principal: 'User:alice',
    host: '*',
    operation,
    permission: 'allow',
    ...more,
  };
}

export function upsertion(name, password = passwordOf(name), iterations = 4096) {
  const salt = Buffer.from(`salt of ${name}`);
  return { name, mechanism: 1, iterations, salt, saltedPassword: pbkdf2Sync(password, salt, iterations, 32, 'sha256') };
}

/** The distinct non-zero error codes anywhere in a response. */
export function errorsIn(response) {
  const codes = [...JSON.stringify(response).matchAll(/"(?:errorCode|partitionErrorCode)":(-?\d+)/g)].map(([, code]) =>
    Number(code),
  );
  return [...new Set(codes)].filter((code) => code !== 0);
}

/** The client-final message of RFC 5802, and the server-final message that must follow. */
export function scramFinal(
  clientFirstBare,
  serverFirst,
  password,
  { hash = 'sha256', nonce = (text) => text, binding = 'biws' } = {},
) {
  const [r, salt, iterations] = serverFirst.split(',').map((field) => field.slice(2));
  const hmac = (key, text) => createHmac(hash, key).update(text).digest();
  const salted = pbkdf2Sync(password, Buffer.from(salt, 'base64'), Number(iterations), hmac('', '').length, hash);
  const clientKey = hmac(salted, 'Client Key');
  const head = `c=${binding},r=${nonce(r)}`;
  const transcript = `${clientFirstBare},${serverFirst},${head}`;
  const proof = hmac(createHash(hash).update(clientKey).digest(), transcript).map((byte, at) => byte ^ clientKey[at]);
  return {
    message: `${head},p=${proof.toString('base64')}`,
    verifier: `v=${hmac(hmac(salted, 'Server Key'), transcript).toString('base64')}`,
  };
}

class Socket {
  closed = false;
  clientId = 'test';
  connection = null;
  #frames = [];
  #reader = new FrameReader(1 << 30);

  constructor(cluster) {
    this.cluster = cluster;
  }

  onData(chunk) {
    this.#reader.push(chunk);
    for (let next = this.#reader.next(); next.kind === 'frame'; next = this.#reader.next())
      this.#frames.push(next.bytes);
  }
  onDrain() {}
  onClose() {
    this.closed = true;
  }

  /** Null: the node closed the connection. */
  async nextFrame() {
    await this.cluster.until(() => this.closed || this.#frames.length > 0, 60_000, 'a response');
    return this.#frames.shift() ?? null;
  }

  /** Returns the function that waits for the response. */
  send(api, body, version = API_TABLE[api].accepted[1]) {
    const { schema } = API_TABLE[api];
    this.connection.write(requestFrame(codec, schema, version, { correlationId: 1, clientId: this.clientId }, body));
    return async () => {
      const frame = await this.nextFrame();
      return frame && codec.decodeResponse(schema, version, frame, readResponseHeader(frame, schema, version).bodyAt);
    };
  }

  ask(...request) {
    return this.send(...request)();
  }

  async sasl(message, mechanism = null) {
    if (mechanism !== null) expect((await this.ask('saslHandshake', { mechanism })).errorCode).toBe(0);
    const response = await this.ask('saslAuthenticate', { authBytes: Buffer.from(message) });
    return response && { ...response, text: Buffer.from(response.authBytes).toString() };
  }

  plain(user, password = passwordOf(user)) {
    return this.sasl(`\0${user}\0${password}`, 'PLAIN');
  }
}

export class SaslCluster extends SimCluster {
  log = [];
  #network = this.clientPorts().network;

  constructor(settings = [], nodes = 1) {
    super({
      seed: 1,
      nodes,
      settings: [
        'security.protocol=SASL_PLAINTEXT',
        'authorizer=true',
        'super.users=User:admin',
        'bootstrap.user=admin',
        `bootstrap.password=${passwordOf('admin')}`,
        'group.initial.rebalance.delay.ms=0',
        ...settings,
      ],
    });
    for (const node of this.numbers())
      this.machine(node).log.listener = (message, fields) => this.log.push({ message, ...fields });
  }

  /** Starts a cluster with the super user `admin` and the user `alice`, both logged in to node 1. */
  static async start(...options) {
    const cluster = new SaslCluster(...options);
    await cluster.startAll();
    cluster.admin = await cluster.login('admin');
    await cluster.addUser('alice');
    cluster.alice = await cluster.login('alice');
    return cluster;
  }

  async connect(node = 1) {
    const socket = new Socket(this);
    this.#network.connect(
      `node${node}`,
      9092,
      (connection) => Object.assign(socket, { connection }),
      () => socket.onClose(),
    );
    await this.until(() => socket.connection !== null, 5000, 'connected');
    return socket;
  }

  async login(user, node = 1) {
    const socket = await this.connect(node);
    expect(await socket.plain(user)).toMatchObject({ errorCode: 0 });
    return socket;
  }

  async asAdmin(...request) {
    const response = await this.admin.ask(...request);
    expect(response && errorsIn(response), request[0]).toEqual([]);
    return response;
  }

  addUser(...user) {
    return this.asAdmin('alterUserScramCredentials', { deletions: [], upsertions: [upsertion(...user)] });
  }

  /** Replaces all ACLs. */
  async setAcls(acls) {
    await this.asAdmin('deleteAcls', { filters: [encodeAclFilter(ANY_ACL)] });
    await this.addAcls(acls);
  }

  async addAcls(acls) {
    await this.asAdmin('createAcls', {
      creations: acls.map(encodeAcl).map((each) => ({ ...each, resourcePatternType: each.patternType })),
    });
  }

  /** Creates the topic if needed, and returns its id. */
  async topic(name) {
    if (!this.image().topicsByName.has(name)) {
      await this.asAdmin('createTopics', {
        topics: [{ name, numPartitions: 1, replicationFactor: -1, assignments: [], configs: [] }],
      });
      await this.run(200);
    }
    return this.image().topicsByName.get(name).id;
  }

  async startCoordinators() {
    for (const keyType of [0, 1]) await this.admin.ask('findCoordinator', { keyType, coordinatorKeys: ['any'] });
    await this.run(1000);
  }

  /** Removes and returns the audit entries of one kind. */
  takeAudit(kind) {
    for (const { node } of this.nodes()) node.security.audit.flush();
    return this.log.splice(0).filter(({ audit }) => audit === kind);
  }
}
