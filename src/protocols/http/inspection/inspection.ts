/**
 * The routes behind `explain`, `cluster status --at`, `doctor`, `top` and `partition verify`. Unlike the status routes, they may wait.
 */
import { inSlices, Scheduler } from '../../../../storage/index.ts';
import type { WorkBudget } from '../../../../storage/index.ts';
import { imageAt, partitionEvents } from '../../../cluster/metadata-log/index.ts';
import type { PartitionEvent } from '../../../cluster/metadata-log/index.ts';
import { mayLoseRecords, runningRescue } from '../../../cluster/metadata/index.ts';
import type { ClusterEvent, MetadataImage, RescuedPartition } from '../../../cluster/metadata/index.ts';
import type { Rebalance } from '../../../coordinators/groups/index.ts';
import type { Finding } from '../../../operations/index.ts';
import type { HttpAnswer } from '../../../platform/ports/index.ts';
import { activityView } from '../activity-view.ts';
import { failure, get, json, onCluster, onTopic } from '../route.ts';
import type { Permission, Route } from '../route.ts';
import type { NodeView } from '../node-view.ts';
import type { ObservedNode } from '../observed-node.ts';
import { verifyRoutes } from '../verify-routes.ts';
import { checkNode } from './node-checks.ts';
import { DiskProbe } from './probes.ts';

export interface RescueView {
  readonly isFinished: boolean;
  readonly lostNodes: readonly number[];
  readonly losses: readonly RescuedPartition[];
}

export interface ClusterHistoryView {
  readonly events: readonly ClusterEvent[];
  /** The last one, with the partitions that may have lost records. */
  readonly rescue?: RescueView;
}

export interface PartitionHistoryView {
  readonly topicId: string;
  /** The partition's current version. */
  readonly version: number;
  readonly events: readonly PartitionEvent[];
  /** What the last rescue may have lost of it. */
  readonly rescue?: RescuedPartition | undefined;
}

export interface RebalanceHistoryView {
  readonly node: number;
  readonly rebalances: readonly Rebalance[];
}

const EVENTS_MAX = 1000;

const DESCRIBE_GROUP: Permission = {
  operation: 'describe',
  type: 'group',
  resource: ({ query }) => query.get('group') ?? '',
};

function wholeNumber(text: string | null): number | null {
  return text !== null && /^\d{1,15}$/.test(text) ? Number(text) : null;
}

export class Inspection {
  readonly #node: ObservedNode;
  readonly #view: NodeView;
  readonly #descriptorLimit: () => number;
  readonly #disk: DiskProbe;
  readonly #budget: WorkBudget;
  #replays: Promise<unknown> = Promise.resolve();

  constructor(node: ObservedNode, view: NodeView, descriptorLimit: () => number) {
    const { ports, config } = node.options;
    this.#node = node;
    this.#view = view;
    this.#descriptorLimit = descriptorLimit;
    this.#disk = new DiskProbe(ports, config.dataDirectory);
    node.load.eventLoop.start();
    this.#budget = Scheduler.of(ports.clock).background;
  }

  routes(): readonly Route[] {
    const { config, ports } = this.#node.options;
    return [
      ...verifyRoutes(this.#node),
      get('/v1/clock', onCluster('describe'), () => json({ node: config.node, time: ports.clock.local.wallNow() })),
      get('/v1/doctor', onCluster('describe'), async () =>
        json({ node: config.node, findings: await this.findings() }),
      ),
      get('/v1/activity', onCluster('describe'), async (call) => json(await activityView(this.#node, call))),
      get('/v1/history/cluster', onCluster('describe'), () => json(clusterHistory(this.#node.image()))),
      get('/v1/history/rebalances', DESCRIBE_GROUP, ({ query }) => this.#rebalances(query.get('group'))),
      get('/v1/history/status', onCluster('describe'), ({ query }) =>
        this.#replay(() => this.#status(wholeNumber(query.get('at')))),
      ),
      get('/v1/history/partitions/:topic/:index', onTopic('describe'), (call) =>
        this.#replay(() =>
          this.#partition(
            call.param('topic'),
            wholeNumber(call.param('index')),
            wholeNumber(call.query.get('limit') ?? '100'),
          ),
        ),
      ),
    ];
  }

  /** One at a time, because each holds a history file in memory. A failed replay changes no state and must not stop the node. */
  #replay(work: () => Promise<HttpAnswer>): Promise<HttpAnswer> {
    const result = this.#replays.then(work).then(undefined, (error: unknown) => {
      this.#node.options.ports.log.log('error', 'cannot replay the metadata history', { reason: String(error) });
      return failure(500, `cannot replay the metadata history: ${String(error)}`);
    });
    this.#replays = result;
    return result;
  }

  async findings(): Promise<readonly Finding[]> {
    const disk = await this.#disk.sample();
    return checkNode(this.#node, {
      disk,
      eventLoopLagMs: this.#node.load.eventLoop.lagMs,
      descriptorLimit: this.#descriptorLimit(),
      unrepairable: (await this.#node.controller.autopilot?.unrepairableLosses()) ?? [],
    });
  }

  #rebalances(group: string | null): HttpAnswer {
    if (group === null) return failure(400, 'the parameter group is missing');
    const { options, coordinators } = this.#node;
    return json({
      node: options.config.node,
      rebalances: coordinators.groups.rebalances.of(group),
    } satisfies RebalanceHistoryView);
  }

  async #partition(topic: string, index: number | null, limit: number | null): Promise<HttpAnswer> {
    if (limit === null || limit < 1 || limit > EVENTS_MAX) return failure(400, `limit must be 1 to ${EVENTS_MAX}`);
    const partition = this.#node.image().topicsByName.get(topic)?.partitions[index ?? -1];
    if (partition === undefined) return failure(404, 'no such partition');
    const events = await partitionEvents(this.#node.history, partition, limit, this.#budget);
    const { topicId, version } = partition;
    const losses = clusterHistory(this.#node.image()).rescue?.losses;
    const rescue = losses?.find((each) => each.topicId === topicId && each.partition === index);
    return json({ topicId, version, events, rescue } satisfies PartitionHistoryView);
  }

  async #status(at: number | null): Promise<HttpAnswer> {
    if (at === null) return failure(400, 'at must be a time in milliseconds since 1970');
    const image = await imageAt(this.#node.history, at, this.#budget);
    if (!('resumesAt' in image)) return json({ at, ...(await inSlices(this.#budget, this.#view.pastStatus(image))) });
    const next = image.resumesAt === null ? '' : `; the next retained time is @${image.resumesAt}`;
    return failure(404, `no history for @${at}${next}`);
  }
}

export function clusterHistory(image: MetadataImage): ClusterHistoryView {
  const { events, rescue } = image;
  if (rescue === undefined) return { events };
  const losses = rescue.partitions.filter(mayLoseRecords);
  return { events, rescue: { isFinished: runningRescue(image) === null, lostNodes: rescue.lost, losses } };
}
