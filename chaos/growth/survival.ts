/** N9 and N1: what the status says that the cluster survives, and whether it has survived that with all its records. */
import { nodeId, present } from '../../raft/index.ts';
import { requiredReplicas } from '../../src/cluster/metadata/index.ts';
import { NodeView } from '../../src/protocols/http/index.ts';
import { checked } from '../activity.ts';
import { BOUNDS, readPartition, writable } from '../checkers/index.ts';
import { violated } from '../workload/index.ts';
import type { GrowthStage } from './growth-stage.ts';

/** The plain topics. The others have their own audits at the end of the run. */
const PLAIN = /^(t|q|pinned|ballast-.*)$/;
const SERVED_MS = BOUNDS.controller + BOUNDS.leaders;

/** Waits until the controller has noticed every failure so far, as an operator would before the next one. */
export async function claimedFailures(stage: GrowthStage): Promise<number> {
  const { cluster } = stage;
  const controller = () => cluster.node(cluster.controller() ?? 0)?.node;
  const unfenced = () => [...(controller()?.image().brokers.values() ?? [])].filter(({ fenced }) => !fenced);
  const isCurrent = (): boolean =>
    controller() !== undefined && unfenced().every(({ node, incarnation }) => stage.lifeOf(node) === incarnation);
  if (!(await stage.until(isCurrent, SERVED_MS))) violated('N9', 'no controller knows which nodes are down');
  const node = present(controller(), 'the controller');
  const { verdict, membership } = new NodeView(node, () => true).status();
  const claimed = membership?.toleratedFailures ?? 0;
  const serving = unfenced().flatMap((each) => (stage.drained.has(each.node) ? [] : each.node));
  checked('N9');
  if (verdict === 'healthy' && claimed === 0 && serving.length >= 3 && stage.shape.mode !== 'off')
    violated('N9', `the nodes ${serving.join()} are healthy, and survive no failure`);
  return claimed;
}

/** Waits until the controller has unfenced every present node, as an operator would before naming one. */
export async function untilServing(stage: GrowthStage): Promise<void> {
  const serves = (node: number): boolean => stage.image().brokers.get(nodeId(node))?.fenced === false;
  await claimedFailures(stage);
  if (!(await stage.until(() => [...stage.present].every(serves), SERVED_MS)))
    violated('N3', `a node is still fenced ${SERVED_MS} ms after the last fault`);
}

/** After `lost` were destroyed or wiped, every partition is served and has what was acknowledged. */
export async function checkSurvived(stage: GrowthStage, lost: readonly number[]): Promise<void> {
  const { cluster, history } = stage;
  checkCopiesLeft(stage, lost);
  const unserved = (): string | null => {
    const image = cluster.node(cluster.controller() ?? 0)?.node.image();
    if (image === undefined) return 'there is no controller';
    const found = stage
      .owedPartitions(image)
      .find(
        ({ topic, partition }) =>
          !cluster.isReady(partition.leader ?? 0) ||
          partition.isr.filter((node) => cluster.isReady(node)).length < requiredReplicas(image, topic, partition),
      );
    return found === undefined ? null : `${found.name} accepts no write`;
  };
  for (const deadline = stage.now() + SERVED_MS; unserved() !== null; await cluster.run(100))
    if (stage.now() > deadline) violated('N9', `${unserved()} without ${lost.join()}, which the status allowed for`);
  checked('N9');
  const names = [...stage.image().topicsByName.keys()];
  await writable(cluster, history, { skipWrites: names.filter((name) => !PLAIN.test(name)) });
  await checkKept(stage, lost);
}

/** A partition without a copy would only refuse to serve, so its loss is looked for in the logs that remain. */
function checkCopiesLeft(stage: GrowthStage, lost: readonly number[]): void {
  const { cluster, history } = stage;
  const records = history.records();
  for (const { name, topic, partition } of stage.owedPartitions()) {
    const [label, { index }] = [history.label(topic.name, topic.id), partition];
    const end = Math.max(0, ...[...stage.present].map((node) => cluster.replica(node, topic.name, index)?.logEnd ?? 0));
    if (!history.isOwed(label, index)) continue;
    checked('N1');
    const missing = records.find(
      ({ kept, outcome, topic: sentTo, partition: at }) =>
        kept && sentTo === label && at === index && outcome.kind === 'acked' && (outcome.offset ?? -1) >= end,
    );
    if (missing !== undefined) violated('N1', `no node has ${missing.id} of ${name} after the loss of ${lost.join()}`);
  }
}

async function checkKept(stage: GrowthStage, lost: readonly number[]): Promise<void> {
  const { cluster, history } = stage;
  const owed = history.records().filter(({ kept, outcome }) => kept && outcome.kind === 'acked');
  const client = cluster.client('survivor');
  const read = stage
    .owedPartitions()
    .filter(({ topic }) => PLAIN.test(topic.name))
    .map(async ({ name, topic, partition: { index } }) => {
      const label = history.label(topic.name, topic.id);
      const own = owed.filter((record) => record.topic === label && record.partition === index);
      // The writers go on, and may never pause.
      const end = own.reduce(
        (max, { outcome }) => Math.max(max, outcome.kind === 'acked' ? (outcome.offset ?? 0) + 1 : 0),
        0,
      );
      const values = await readPartition(client, topic.name, index, 'uncommitted', end);
      checked('N1', own.length);
      const missing = own.find(
        ({ id, outcome }) => outcome.kind === 'acked' && values.get(outcome.offset ?? -1) !== id,
      );
      return missing === undefined ? [] : [`${name} lacks ${missing.id}`];
    });
  const [first] = (await cluster.wait(Promise.all(read))).flat();
  client.close();
  cluster.clientMachine('survivor').kill();
  if (first !== undefined) violated('N1', `${first} after the loss of ${lost.join()}`);
}
