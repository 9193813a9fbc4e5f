/** Copies the commits of the source's groups to their coordinators here, never beyond what has been mirrored. */
import type { NodeId } from '../../../raft/index.ts';
import { partitionName } from '../../client/index.ts';
import type { CommittedOffset, MirrorStatus } from '../../client/index.ts';
import { mirrorCopyOf } from '../../cluster/metadata/index.ts';
import type { Mirror } from '../../cluster/metadata/index.ts';
import type { MirrorHost } from '../service.ts';
import { COPY_COMMITS } from './commit-writer.ts';
import type { CommitResult, CommitsRequest, CopiedOffset } from './commit-writer.ts';
import type { Progress } from './progress.ts';
import { mayServeRocketMq, readGroups } from './source-groups.ts';
import { chunks } from './source.ts';
import type { Source } from './source.ts';

const GROUPS_PER_CALL = 100;
const SKIPPED_SHOWN_MAX = 100;

/** One for each mirror on the controller. It outlives changes of the mirror's phase. */
export class CommitCopier {
  /** Wall time at which the last complete pass began. */
  copiedAt: number | null = null;
  skipped: MirrorStatus['skippedGroups'] = [];
  readonly #host: MirrorHost;
  /** Null before the first pass. */
  #known: readonly string[] | null = null;
  /** Kept once true, so that a denied request does not fill the source's audit log. */
  #mayBeRocketMq = false;

  constructor(host: MirrorHost) {
    this.#host = host;
  }

  /** Whether the last pass found commits of the group for a mirrored topic. Null before the first pass. */
  copies(group: string): boolean | null {
    return this.#known?.includes(group) ?? null;
  }

  /** Whether a pass would find such commits now. Rejects with `ClientError`. */
  async wouldCopy(source: Source, mirror: Mirror, group: string): Promise<boolean> {
    await source.client.refresh(null);
    const selectsGroup = (each: string): boolean => each === group && source.selectsGroup(each);
    const { commits } = await readGroups({ ...source, selectsGroup }, [], false, () => Promise.resolve(false));
    return commits.get(group)?.some((each) => this.#isMirrored(source, mirror, each)) ?? false;
  }

  /** One pass. Resolves with what a promotion would have to wait for, or null. Rejects with `ClientError`. */
  async copy(
    source: Source,
    mirror: Mirror,
    term: number,
    { copies }: Progress,
    isFinal: boolean,
  ): Promise<string | null> {
    const host = this.#host;
    const startedAt = host.options.ports.clock.wallNow();
    const known = (this.#known ?? []).filter((group) => source.selectsGroup(group));
    const { servesRocketMq = false } = host.coordinators.groups.options;
    const marksRocketMq = async (node: number): Promise<boolean> =>
      servesRocketMq || (this.#mayBeRocketMq ||= await mayServeRocketMq(source, node));
    const { commits, shareGroups, denied } = await readGroups(source, known, isFinal, marksRocketMq);
    const results = new Map<string, CommitResult>([
      ...shareGroups.map(
        (group) =>
          [group, { kind: 'skipped', reason: 'the state of share groups is not copied', isSafe: true }] as const,
      ),
      ...denied.map(
        (group) => [group, { kind: 'skipped', reason: 'the source user may not describe it', isSafe: false }] as const,
      ),
    ]);
    const byNode = new Map<NodeId, CommitsRequest['groups'][number][]>();
    const mirrored = [...commits].map(
      ([group, all]) => [group, all.filter((each) => this.#isMirrored(source, mirror, each))] as const,
    );
    const groups = mirrored.filter(([, all]) => all.length > 0);
    this.#known = groups.map(([group]) => group);
    for (const [group, all] of groups) {
      const offsets = all.flatMap((each): CopiedOffset[] => {
        const copy = copies.get(partitionName(each));
        // Below its start, the copy has no offset that a consumer could resume at.
        if (copy === undefined || copy.end < (mirror.topics.get(each.topic)?.starts[each.partition] ?? 0)) return [];
        return [{ ...each, topicId: copy.topicId, offset: Math.min(each.offset, copy.end) }];
      });
      const node = host.coordinators.groups.topic.leaderOf(group);
      if (node === null || offsets.length < all.length)
        results.set(group, { kind: 'retry', reason: 'a partition is not available here' });
      if (node === null) continue;
      if (!byNode.has(node)) byNode.set(node, []);
      byNode.get(node)?.push({ group, offsets });
    }
    const base = { mirror: mirror.name, version: mirror.version, term, isFinal };
    await Promise.all([...byNode].map(([node, all]) => this.#send(source, node, { ...base, groups: all }, results)));
    const all = [...results];
    this.skipped = all
      .flatMap(([group, each]) => (each.kind === 'skipped' ? [{ group, reason: each.reason }] : []))
      .slice(0, SKIPPED_SHOWN_MAX);
    if (all.every(([, { kind }]) => kind !== 'retry')) this.copiedAt = startedAt;
    const [obstacle = null] = all.flatMap(([group, each]) =>
      each.kind === 'retry' || (each.kind === 'skipped' && !each.isSafe)
        ? [`the commits of group ${group}: ${each.reason}`]
        : [],
    );
    return obstacle;
  }

  /** The commits of a recreated source topic say nothing about the copy of the old one. */
  #isMirrored({ client }: Source, mirror: Mirror, { topic, partition }: CommittedOffset): boolean {
    const isSameTopic = client.metadata.topics.get(topic)?.id === mirror.topics.get(topic)?.sourceTopicId;
    return isSameTopic && partition < (mirrorCopyOf(this.#host.image(), mirror, topic)?.partitions.length ?? 0);
  }

  async #send(
    { client }: Source,
    node: NodeId,
    request: CommitsRequest,
    results: Map<string, CommitResult>,
  ): Promise<void> {
    for (const groups of chunks(request.groups, GROUPS_PER_CALL)) {
      const response = client.closed ? null : await this.#host.rpc.call(node, COPY_COMMITS, { ...request, groups });
      for (const [at, { group }] of groups.entries()) {
        const result = response?.value?.[at] ?? { kind: 'retry', reason: `node ${node} did not answer` };
        if (result.kind !== 'copied') results.set(group, result);
      }
    }
  }
}
