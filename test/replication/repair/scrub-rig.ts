/** Logs with known batches, damage to single batches, and the CLI against a simulated cluster. */
import { ClusterAccess } from '../../../src/cli/cluster-access.ts';
import { CliError, EXIT } from '../../../src/cli/exit-code.ts';
import { Producer } from '../../../src/client/index.ts';
import { Inspection, NodeView } from '../../../src/protocols/http/index.ts';
import { crc32c } from '../../../storage/index.ts';
import { scanSegmentBytes } from '../../../storage/segment/batch-scan.ts';
import { openPort } from '../../protocols/http/open-port.ts';
import { segments } from '../../rigs/damage.ts';

/** One batch for each record. */
export async function write({ cluster }, count, key = null) {
  const producer = new Producer(cluster.client(`writer${cluster.world.now()}`), { acks: 'all', idempotent: false });
  for (let sent = 0; sent < count; sent += 1)
    await cluster.wait(
      producer.send({ topic: 't', partition: 0, key, value: Buffer.from(`<${sent}>`.padEnd(10_000)) }),
    );
  await cluster.run(500);
  for (const { store } of cluster.nodes()) await cluster.wait(store.checkpoint());
}

export function logBytes(stage, node) {
  return Buffer.concat(segments(stage, node, 't').map((path) => stage.cluster.machine(node).disk.cachedBytes(path)));
}

export function isIntact(stage, node, record) {
  return logBytes(stage, node).includes(`<${record}>`.padEnd(10_000));
}

/** Flips a bit in a record of the first segment, and returns its offsets. `staysValid` corrects the batch's CRC. */
export function flip(stage, node, record, staysValid = false) {
  const { disk } = stage.cluster.machine(node);
  const [path] = segments(stage, node, 't');
  const at = logBytes(stage, node).indexOf(`<${record}> `) + 100;
  disk.flipBit(path, 8 * at);
  const bytes = logBytes(stage, node);
  let [start, end] = [0, 0];
  while (end <= at) [start, end] = [end, end + 12 + bytes.readInt32BE(end + 8)];
  const wrong = staysValid ? crc32c(bytes.subarray(start + 21, end)) ^ bytes.readInt32BE(start + 17) : 0;
  for (let bit = 0; bit < 32; bit += 1)
    if ((wrong >>> bit) & 1) disk.flipBit(path, 8 * (start + 20 - (bit >> 3)) + (bit & 7));
  const firstOffset = Number(bytes.readBigInt64BE(start));
  return { firstOffset, endOffset: firstOffset + 1 };
}

/** Lists a segment's batches again, as if the node had received them as they are now. */
export function listAsWritten({ cluster }, node, index = 0) {
  const { log } = cluster.replica(node, 't', 0).replica;
  const { list, path, base } = log.set.segments.at(index);
  list.truncate({ count: 0, to: 0, end: base, hash: 0 });
  for (const { header } of scanSegmentBytes(Buffer.from(cluster.machine(node).disk.cachedBytes(path))).batches)
    list.add(header);
  // The next checkpoint must record the new hash.
  log.set.onListRebuilt(list);
}

/** The node responds to the calls of a verification with an error. */
export function refuseVerification({ cluster }, node) {
  const { rpc } = cluster.node(node).node;
  const onCall = rpc.onCall.bind(rpc);
  rpc.onCall = (from, item) => onCall(from, item.method?.startsWith('verify.') ? { ...item, method: 'unknown' } : item);
}

export function commandLine({ cluster }, timeoutMs = 30_000) {
  const ports = cluster.clientPorts('operator');
  const servers = new WeakMap();
  const request = (number, target, { method = 'GET', confirm } = {}) => {
    const node = cluster.node(number)?.node;
    if (node === undefined) throw new CliError(EXIT.unreachable, `cannot reach node ${number}`);
    const view = new NodeView(node, () => true);
    if (!servers.has(node)) servers.set(node, openPort(view, { inspection: new Inspection(node, view, () => 65_536) }));
    return servers.get(node)({ method, target, headers: { 'flotilla-confirm': confirm } });
  };
  const ask = async (address, target, options) => {
    const { status, body } = await request(Number(/\d+/.exec(address)[0]), target, options);
    if (status !== 200) throw new CliError(EXIT.data, JSON.parse(body).error);
    return JSON.parse(body);
  };
  const access = new ClusterAccess({ ports, bootstrap: cluster.bootstrap(), adminAddresses: [], ask, timeoutMs });
  const bars = [];
  const execute = async (format, command, args) => {
    let output = '';
    const context = {
      ...{ access, format, timeoutMs },
      now: () => ports.clock.wallNow(),
      note: () => undefined,
      progress: (line) => bars.push(line),
      onInterrupt: () => undefined,
      write: (text) => (output += text),
    };
    const code = await cluster.wait(command(context, ...args));
    return format === 'json' ? { code, ...JSON.parse(output) } : output;
  };
  return {
    bars,
    request: (...args) => cluster.wait(Promise.resolve(request(...args))),
    run: (command, ...args) => execute('json', command, args),
    text: (command, ...args) => execute('table', command, args),
  };
}
