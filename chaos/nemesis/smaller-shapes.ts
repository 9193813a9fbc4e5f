/**
 * Ways to a smaller shape with the same failure: less work, fewer settings, timeouts of the default length.
 */
import { lessAdapterWork } from '../adapters/index.ts';
import { lessTiering } from '../tier/index.ts';
import { lessQueueWork, lessWork } from '../workload/index.ts';
import { timeoutSettings } from './shape.ts';
import type { CampaignShape } from './shape.ts';

/** Each makes one thing of a shape smaller, and leaves a cluster that can be configured so. */
export function smallerShapes({
  workload,
  settings,
  timeouts,
  sizes = {},
  adapters,
  tiering,
  quietOutage,
  unequalLinks,
  busyNode,
  mishaps = [],
}: CampaignShape): readonly ((shape: CampaignShape) => Partial<CampaignShape>)[] {
  const withoutWork = lessWork(workload).map((less) => (shape: CampaignShape) => ({
    workload: { ...shape.workload, ...less },
  }));
  const withLessQueueWork = (workload.queues ? lessQueueWork(workload.queues) : []).map(
    (less) => (shape: CampaignShape) => ({
      workload: { ...shape.workload, queues: shape.workload.queues ? { ...shape.workload.queues, ...less } : null },
    }),
  );
  const withLessAdapterWork = (adapters ? lessAdapterWork(adapters) : []).map((less) => (shape: CampaignShape) => ({
    adapters: shape.adapters ? less(shape.adapters) : null,
  }));
  const withLessTiering = (tiering ? lessTiering(tiering) : []).map((less) => (shape: CampaignShape) => ({
    tiering: shape.tiering ? { ...shape.tiering, ...less } : null,
  }));
  const without = (shape: CampaignShape, unwanted: readonly string[]): readonly string[] =>
    shape.settings.filter((setting) => !unwanted.includes(setting));
  // They fit each other, and no single one fits the defaults of the others.
  const slow = timeoutSettings(timeouts);
  const withDefaultTimeouts = (shape: CampaignShape): Partial<CampaignShape> => ({
    timeouts: 1,
    settings: without(shape, slow),
  });
  const withoutSetting = settings
    .filter((setting) => !slow.includes(setting))
    .map((setting) => (shape: CampaignShape) => ({ settings: without(shape, [setting]) }));
  const withoutSize = Object.keys(sizes).map((name) => (shape: CampaignShape) => ({
    sizes: Object.fromEntries(Object.entries(shape.sizes ?? {}).filter(([other]) => other !== name)),
  }));
  return [
    ...(quietOutage === true ? [() => ({ quietOutage: false })] : []),
    ...(unequalLinks === true ? [() => ({ unequalLinks: false })] : []),
    ...(busyNode === true ? [() => ({ busyNode: false })] : []),
    ...(mishaps.length > 0 ? [() => ({ mishaps: [] })] : []),
    ...withLessAdapterWork,
    ...withLessTiering,
    ...withoutWork,
    ...withLessQueueWork,
    ...(slow.length > 0 ? [withDefaultTimeouts] : []),
    ...withoutSetting,
    ...withoutSize,
  ];
}
