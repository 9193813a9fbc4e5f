/** The faults of the `mirror` profile: those of one cluster, and those of the links between two. */
import { FAULTS, PROFILES } from '../nemesis/index.ts';
import type { FaultContext, FaultName } from '../nemesis/index.ts';
import { block, duration } from '../nemesis/harm.ts';
import type { OnLink } from '../schedule/act.ts';

/** Both directions between each node of the source and each node of the target. The source's nemesis applies these faults. */
function links({ cluster }: FaultContext): readonly OnLink[] {
  const targets = cluster.world.machines().flatMap(({ name }) => (/^target\d+$/.test(name) ? [name] : []));
  const sources = cluster.name === null ? cluster.numbers().map((node) => cluster.host(node)) : [];
  return sources.flatMap((source) =>
    targets.flatMap((target) => [
      { from: source, to: target },
      { from: target, to: source },
    ]),
  );
}

const LINK_FAULTS = {
  sever: (context: FaultContext): void => {
    const milliseconds = duration(context.random, 100, 6000);
    for (const { from, to } of links(context)) block(context, from, to, milliseconds);
  },
  /** The target reaches only some of the source's nodes. */
  'sever-node': (context: FaultContext): void => {
    const { cluster, random } = context;
    const host = cluster.host(1 + random.below(cluster.numbers().length));
    const milliseconds = duration(random, 500, 8000);
    for (const { from, to } of links(context)) if (from === host || to === host) block(context, from, to, milliseconds);
  },
  'slow-link': (context: FaultContext): void => {
    const { random, act, later } = context;
    const [least, milliseconds] = [duration(random, 20, 400), duration(random, 500, 6000)];
    for (const link of links(context))
      if (act({ kind: 'latency', ...link, least, tail: least / 4 }))
        later(milliseconds, () => act({ kind: 'usual-latency', ...link }));
  },
  'thin-link': (context: FaultContext): void => {
    const { random, act, later } = context;
    const [bytesPerSecond, milliseconds] = [
      Math.round(duration(random, 10_000, 200_000)),
      duration(random, 1000, 8000),
    ];
    for (const link of links(context))
      if (act({ kind: 'drip', ...link, bytesPerSecond }))
        later(milliseconds, () => act({ kind: 'drip', ...link, bytesPerSecond: 0 }));
  },
  'cut-link': (context: FaultContext): void => {
    const { random, act } = context;
    for (const link of links(context))
      act({
        kind: 'cut',
        ...link,
        how: random.below(2) === 0 ? 'end' : 'reset',
        after: random.below(2000),
        which: null,
      });
  },
  'swallow-link': (context: FaultContext): void => {
    for (const link of links(context))
      if (context.random.below(3) === 0) context.act({ kind: 'swallow', ...link, which: null });
  },
} as const;

export type MirrorFaultName = FaultName | keyof typeof LINK_FAULTS;

export const LINK_FAULT_NAMES = Object.keys(LINK_FAULTS) as readonly MirrorFaultName[];
export const MIRROR_FAULT_NAMES: readonly MirrorFaultName[] = [...PROFILES.adapters.faults, ...LINK_FAULT_NAMES];
export const MIRROR_FAULTS: Readonly<Record<MirrorFaultName, (context: FaultContext) => void>> = {
  ...FAULTS,
  ...LINK_FAULTS,
};
