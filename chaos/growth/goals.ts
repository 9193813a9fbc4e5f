/** N3: Autopilot comes to rest, and then every goal is met or cannot be, in which case its report says so. */
import type { AutopilotReport } from '../../src/cluster/controller/index.ts';
import { checked } from '../activity.ts';
import { violated } from '../workload/index.ts';
import { hasUnevenBytes, INTERVAL_MS, partitionsOf } from './growth-stage.ts';
import type { GrowthStage, NamedPartition } from './growth-stage.ts';

const SETTLED_MS = 120_000;

type Goal = AutopilotReport['goals'][number]['goal'];

/** A goal that is not met. */
interface Gap {
  readonly goal: Goal;
  readonly text: string;
  /** Whether the present nodes could certainly meet it. */
  readonly isFixable: boolean;
}

export async function settle(stage: GrowthStage): Promise<AutopilotReport> {
  const { cluster } = stage;
  const deadline = stage.now() + SETTLED_MS;
  for (;;) {
    const autopilot = cluster.node(cluster.controller() ?? 0)?.node.controller.autopilot;
    const report = autopilot && whyBusy(stage) === null ? await cluster.wait(autopilot.describe(null)) : null;
    const open = whyBusy(stage) ?? (report === null ? 'there is no controller' : whyUnsettled(stage, report));
    if (report !== null && open === null) {
      checked('N3');
      if (report.goals.some(({ state }) => state === 'blocked')) stage.reached.add('goal-blocked');
      return report;
    }
    if (stage.now() > deadline) violated('N3', `after ${SETTLED_MS} ms, ${open}\n${JSON.stringify(report)}`);
    await cluster.run(INTERVAL_MS);
  }
}

function whyBusy(stage: GrowthStage): string | null {
  const [image, { cluster, present }] = [stage.image(), stage];
  const starting = [...present].find((node) => !cluster.isReady(node));
  if (starting !== undefined) return `node ${starting} is not ready`;
  const voteless = image.assignedVoters.find((node) => present.has(node) && !votes(stage, node));
  if (voteless !== undefined) return `node ${voteless} has no vote`;
  const behind = stage
    .owedPartitions()
    .find(({ partition: { replicas, isr } }) => replicas.some((node) => present.has(node) !== isr.includes(node)));
  if (behind !== undefined) return `${behind.name} has ${behind.partition.isr.join()} in sync`;
  // Redirecting a move starts a copy, which a paused Autopilot must not. The old replicas stay, and the report names the pause.
  const waits = (target: readonly number[]): boolean =>
    isMostlyAbsent(stage) && target.some((node) => !present.has(node));
  const moving = partitionsOf(image).find(
    ({ partition: { reassignment } }) => reassignment && !waits(reassignment.target),
  );
  return moving === undefined ? null : `${moving.name} still moves: ${JSON.stringify(moving.partition.reassignment)}`;
}

function votes(stage: GrowthStage, number: number): boolean {
  const { voters, brokers } = stage.image();
  return voters.some(({ node, directory }) => node === number && brokers.get(node)?.directory === directory);
}

function whyUnsettled(stage: GrowthStage, report: AutopilotReport): string | null {
  const unsure = report.nodes.find(({ node, state }) => state !== (stage.present.has(node) ? 'stable' : 'dead'));
  if (unsure !== undefined) return `node ${unsure.node} is ${unsure.state}`;
  if (stage.mode === 'off') return null;
  if (isMostlyAbsent(stage)) return report.paused === null ? 'Autopilot does not say that it is paused' : null;
  const working = report.goals.find(({ state }) => state === 'working');
  if (working !== undefined) return `Autopilot still works on ${working.goal}`;
  for (const { goal, text, isFixable } of gapsOf(stage)) {
    if (isFixable) return text;
    const { obstacle = null } = report.goals.find((each) => each.goal === goal) ?? {};
    if (obstacle === null) return `${text}, and the goal ${goal} names no obstacle`;
  }
  return null;
}

function isMostlyAbsent(stage: GrowthStage): boolean {
  const image = stage.image();
  const holders = new Set([...image.assignedVoters, ...partitionsOf(image).flatMap((each) => each.partition.replicas)]);
  return [...holders].filter((node) => stage.gone.has(node)).length > 0.4 * holders.size;
}

function* gapsOf(stage: GrowthStage): Generator<Gap> {
  const [image, receivers] = [stage.image(), stage.receivers()];
  const voters: readonly number[] = image.assignedVoters;
  const observers = receivers.filter((node) => !voters.includes(node));
  const agreeing = observers.filter((node) => !stage.isLastResort(node));
  const text = `the voters are ${voters.join()}`;
  if (voters.some((node) => stage.gone.has(node))) yield { goal: 'voters', text, isFixable: observers.length > 0 };
  else if ((voters.length < 3 && voters.length + observers.length >= 3) || canSpread(stage, voters, agreeing))
    yield { goal: 'voters', text, isFixable: true };
  else if (canSpread(stage, voters, observers)) yield { goal: 'voters', text, isFixable: false };
  for (const each of partitionsOf(image)) yield* partitionGaps(stage, each);
  if (stage.mode !== 'balance') return;
  for (const node of receivers.filter((each) => stage.isLastResort(each)))
    yield { goal: 'balance', text: `node ${node} has other settings`, isFixable: false };
  for (const load of stage.loads()) {
    const { node, bytes, byteShare } = load;
    if (stage.fillOf(node) > 0.85) yield { goal: 'disks', text: `node ${node} is nearly full`, isFixable: false };
    if (hasUnevenBytes(load, 1.2))
      yield {
        goal: 'balance',
        text: `node ${node} has ${bytes} bytes, not ${Math.round(byteShare)}`,
        isFixable: false,
      };
  }
}

function* partitionGaps(stage: GrowthStage, named: NamedPartition): Generator<Gap> {
  const { name, topic, partition } = named;
  const replicas: readonly number[] = partition.replicas;
  const spare = stage.receivers().filter((node) => !replicas.includes(node));
  const text = `${name} is on ${replicas.join()}`;
  const isWhole = replicas.every((node) => stage.present.has(node));
  const hasReceiver = spare.some((node) => stage.fillOf(node) < 0.84);
  if (!isWhole) yield { goal: 'copies', text, isFixable: hasReceiver && topic.name !== stage.lostTopic };
  else if (replicas.some((node) => stage.drained.has(node))) yield { goal: 'drains', text, isFixable: hasReceiver };
  if (!isWhole || stage.pinnedTopics.has(topic.name)) return;
  const possible = Math.min(3, replicas.length + spare.length);
  const grows = partition.replication === 'isr' || possible === 3;
  if (grows && replicas.length < possible)
    yield {
      goal: 'copies',
      text,
      isFixable: !stage.isPinned(named) && spare.every((node) => stage.fillOf(node) < 0.84),
    };
  if (stage.isPinned(named)) return;
  const roomy = spare.filter((node) => stage.fillOf(node) < 0.7 && !stage.isLastResort(node));
  if (canSpread(stage, replicas, spare)) yield { goal: 'racks', text, isFixable: canSpread(stage, replicas, roomy) };
}

/** Whether one of `spare` is in a rack that has at least two fewer of `nodes` than another. */
function canSpread(stage: GrowthStage, nodes: readonly number[], spare: readonly number[]): boolean {
  const inRackOf = (node: number): number => nodes.filter((each) => stage.rackOf(each) === stage.rackOf(node)).length;
  const most = Math.max(...nodes.map(inRackOf));
  return spare.some((node) => inRackOf(node) + 2 <= most);
}
