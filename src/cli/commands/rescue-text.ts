/** The plan of a rescue as text, and its losses as `flotilla explain` shows them afterwards. */
import { nodesText } from '../../cluster/health/index.ts';
import { mayLoseRecords } from '../../cluster/metadata/index.ts';
import type { RescuedPartition } from '../../cluster/metadata/index.ts';
import { emptySurvivors, machinesOf } from '../../node/index.ts';
import type { RescuePlan, RescueResult } from '../../node/index.ts';
import { bytesText, counted, facts, table } from '../output.ts';
import { offsetsText } from './integrity-facts.ts';

interface Setting {
  /** Given if the survivors are on several machines. Null: their plan was not saved. */
  readonly planFile: string | null | undefined;
  /** The command that starts all nodes of a local cluster. */
  readonly upCommand: string | null;
}

export function planText({ plan, applied }: RescueResult, setting: Setting): string {
  const { metadata, lostNodes, nodesNeededForWrites: needed, setAside, recreated, unknown } = plan;
  const names = (logs: RescuePlan['recreated'] | RescuePlan['setAside']): string =>
    [...new Set(logs.map(({ topic }) => topic))].join(', ');
  const summary = facts([
    ['newest metadata', `node ${metadata.node}, up to offset ${metadata.end} in term ${metadata.term}`],
    [
      'quorum',
      metadata.isForced ? `forced, with node ${metadata.node} as its first voter` : 'kept: a majority is undamaged',
    ],
    ['lost nodes', lostNodes.join(', ') || 'none'],
    ['writes', needed === 0 ? 'need only the survivors' : `some wait for ${counted(needed, 'more node')}`],
  ]);
  const survivors = table(
    ['node', 'directory', 'metadata end', 'space needed', 'free', 'state'],
    plan.survivors.map(({ node, directory, metadataEnd, neededBytes, freeBytes, damage }) => [
      ...[node, directory, metadataEnd, bytesText(neededBytes), bytesText(freeBytes)],
      damage === null ? 'starts' : 'to be salvaged',
    ]),
  );
  return [
    summary,
    survivors,
    plan.survivors.flatMap(({ node, damage }) => (damage === null ? [] : `node ${node}: ${damage}`)).join('\n'),
    lossTable(plan.partitions) ?? 'No partition loses a record that was acknowledged with acks=all.',
    recreated.length > 0 &&
      `Recreated without their configs, with unlimited retention: ${names(recreated)}\n` +
        'One that is internal, or whose name is taken, is called salvaged.NAME.ID.\n' +
        'If one was tiered, its earlier records stay in the store: see `flotilla tier restore`.',
    setAside.length > 0 &&
      `Moved to the quarantine, because they were deleted or moved, or their creation is lost: logs of ${names(setAside)}`,
    unknown.length > 0 && ['What no survivor can know:', ...unknown.map((line) => `  ${line}`)].join('\n'),
    metadata.isForced && lostNodes.length > 0 && splitWarning(machinesOf(plan, lostNodes)),
    applied ? nextSteps(plan, setting) : howToApply(setting.planFile),
  ]
    .filter((part) => part !== false && part !== '')
    .join('\n\n');
}

/** Null if none may lose records. The empty partitions of an internal topic share a row. */
export function lossTable(partitions: readonly RescuedPartition[]): string | null {
  const rows = new Map<string, { readonly first: RescuedPartition; count: number }>();
  for (const each of partitions.filter(mayLoseRecords)) {
    const key = each.logEnd === 0 && each.topic.startsWith('__') ? each.topicId : `${each.topicId}/${each.partition}`;
    const row = rows.get(key) ?? { first: each, count: 0 };
    row.count += 1;
    rows.set(key, row);
  }
  if (rows.size === 0) return null;
  return table(
    ['partition', 'best copy', 'may be lost'],
    [...rows.values()].map(({ first, count }) => [
      count === 1 ? `${first.topic}-${first.partition}` : `${first.topic} (${count} partitions)`,
      first.best === null ? 'none is left' : `node ${first.best}${first.logEnd === 0 ? ', empty' : ''}`,
      lossText(first),
    ]),
    { wrap: ['may be lost'] },
  );
}

export function lossText({ logEnd, tieredEnd = 0, mayLoseTail, damaged, best }: RescuedPartition): string {
  const end = Math.max(logEnd, tieredEnd);
  if (end === 0) return 'all records, if it had any';
  return [
    ...(damaged.length > 0 ? [`offsets ${damaged.map(offsetsText).join(', ')}, unless another copy has them`] : []),
    ...(mayLoseTail || best === null ? [`any records from offset ${end} on`] : []),
    ...(tieredEnd > 0 ? [`the offsets below ${tieredEnd} are in the store`] : []),
  ].join('; ');
}

function splitWarning(lost: readonly number[]): string {
  return (
    `Warning: this plan counts ${nodesText(lost)} as lost. A separate rescue of a lost node's directory splits the cluster.\n` +
    'If one is left on another machine, make one plan for all: run `flotilla cluster rescue DIR --write-report FILE` on each machine.'
  );
}

function howToApply(planFile: string | null | undefined): string {
  if (planFile === undefined) return 'Nothing was changed. Repeat with --accept-loss to apply this plan.';
  if (planFile === null) return 'Nothing was changed. Repeat with --write-plan FILE to save this plan.';
  return `Nothing was changed. On each machine, run \`flotilla cluster rescue DIR --plan ${planFile} --accept-loss\`.`;
}

function nextSteps(plan: RescuePlan, { planFile, upCommand }: Setting): string {
  const { survivors } = plan;
  const [lost, emptyNodes] = [machinesOf(plan, plan.lostNodes), emptySurvivors(plan)];
  const start = `${nodesText(
    machinesOf(
      plan,
      survivors.map(({ node }) => node),
    ),
  )} with the same configuration`;
  const lines = [
    planFile === undefined
      ? `Applied. Start ${start}.`
      : `Applied here. Once it is applied on every machine, start ${start}.`,
  ];
  const each = lost.length > 1 ? 'each of ' : '';
  const workers = lost.length < plan.lostNodes.length ? ', with as many workers as before' : '';
  if (lost.length > 0)
    lines.push(`Then start an empty node with \`join\` in place of ${each}${nodesText(lost)}${workers}.`);
  if (lost.length > 0 && emptyNodes.length > 0)
    lines.push(`You can use ${nodesText(emptyNodes)} for that, which never joined.`);
  if (upCommand !== null) lines.push(`\`${upCommand}\` starts them all.`);
  lines.push('The cluster finishes by itself; `flotilla cluster status` says what it waits for.');
  return lines.join('\n');
}
