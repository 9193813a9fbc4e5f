/** The mirror engine of a node: one runner for each mirror in the metadata (docs/internals/mirroring.md). */
import { COPIES_GROUP } from '../copied-groups.ts';
import type { MirrorEngine, MirrorHost } from '../service.ts';
import { COPY_COMMITS, writeCommits } from './commit-writer.ts';
import { FetchBudget } from './fetcher.ts';
import { MirrorRunner } from './mirror-runner.ts';
import { PROGRESS } from './progress.ts';
import { mirrorRequests } from './requests.ts';

export function createMirrorEngine(host: MirrorHost): MirrorEngine {
  const runners = new Map<string, MirrorRunner>();
  const budget = new FetchBudget();
  host.rpc.serve(PROGRESS, (name) => runners.get(name)?.progress() ?? null);
  host.rpc.serve(COPY_COMMITS, (request) => writeCommits(host, request));
  host.rpc.serve(COPIES_GROUP, ({ mirror, group }) => runners.get(mirror)?.copiesGroup(group) ?? null);
  return {
    requests: mirrorRequests(host),
    reconcile() {
      const { mirrors } = host.image();
      for (const [name, runner] of runners) {
        if (mirrors.has(name)) continue;
        runner.close();
        runners.delete(name);
      }
      for (const [name, mirror] of mirrors) {
        runners.getOrInsertComputed(name, () => new MirrorRunner(host, budget, mirror)).reconcile(mirror);
      }
    },
    metrics: () => [...runners.values()].flatMap((runner) => runner.metrics()),
    close() {
      for (const runner of runners.values()) runner.close();
      runners.clear();
    },
  };
}
