/**
 * The test suites, as vitest projects. `npm run check` runs all but the last four; each has its own npm script.
 *
 *   unit         test/<room>/**          pure or on simulated ports, without isolation (the product has no module state)
 *   scripts      test/raft/*script*      golden scripts of the replication core; `UPDATE=1` rewrites them
 *   properties   *.property.test.ts      fast-check, fixed seed
 *   simulation   test/simulation/**      whole clusters under virtual time
 *   tools        tidy, arrows, lint      the tree itself
 *   e2e          test/e2e/**             real processes, one file after the other
 *   drills       listed below            the slow tests on real processes: released data, recovery procedures, live faults
 *   browser      test/e2e/console/**     the console in Chromium; not part of `npm run check`, which needs no browser
 *   package      test/package/**         the tarball
 *   campaigns    listed below            long simulations, and the chaos suite's own tests that run whole clusters
 *
 * With `TEST_BUILD=1`, as under `npm run check`, tests import the product from dist/lib. Node then loads it directly. Through vitest,
 * each module is transformed first and each use of an import is a getter call, which together double the CPU time of a simulation.
 *
 * Nothing is retried, focused or skipped: a flaky test is a bug.
 */
import { existsSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { defineConfig } from 'vitest/config';
import type { Plugin } from 'vitest/config';
import { V8_FLAGS } from './chaos/sim/v8-flags.ts';

const usesBuild = process.env['TEST_BUILD'] === '1';

const importFromBuild: Plugin = {
  name: 'import-from-build',
  enforce: 'pre',
  resolveId(id, importer) {
    if (importer === undefined || !id.startsWith('.')) return null;
    const path = relative(import.meta.dirname, resolve(dirname(importer), id));
    const built = join(import.meta.dirname, 'dist/lib', path.replace(/\.ts$/, '.js'));
    return /^(raft|storage|src|chaos)\b.*\.[jt]s$/.test(path) && existsSync(built) ? built : null;
  },
};

const scripts = ['test/raft/*script*.test.ts', 'test/raft/scripts/**/*.test.ts'];
const tools = ['test/tidy.test.ts', 'test/arrows.test.ts', 'test/tools/**/*.test.ts'];
const properties = ['test/**/*.property.test.ts'];
const simulation = ['test/simulation/**/*.test.ts'];
const processes = ['test/e2e/**/*.test.ts'];
const browser = ['test/e2e/console/**/*.test.ts'];
const drills = [
  'test/e2e/compatibility/{data-directories,released-backups}.test.ts',
  'test/e2e/{mirror-procedures,restore-procedure,log-cli,live,live-end}.test.ts',
];
const tarball = ['test/package/**/*.test.ts'];
const campaigns = [
  'test/simulation/campaign.test.ts',
  'test/simulation/rollback.test.ts',
  'test/simulation/restore-salvage.test.ts',
  'test/simulation/{impaired-node,compaction,forwarding-backlogs,repair,repair-full-disk,group-migration}.test.ts',
  'test/chaos/machine/check-machine.test.ts',
  'test/package/canaries.test.ts',
  'test/chaos/workload/**/*.test.ts',
];
// Threads cannot take V8 flags.
const shared = {
  pool: 'forks',
  execArgv: V8_FLAGS,
  isolate: false,
  // A limit for hangs. Under `npm run check` these tests run at low priority, and may wait long for a core.
  testTimeout: 120_000,
  experimental: { fsModuleCache: !usesBuild },
} as const;
const real = { pool: 'forks', isolate: false, fileParallelism: false, hookTimeout: 120_000 } as const;
const modules = usesBuild ? { server: { deps: { external: [/\/dist\/lib\//] } } } : {};

// `defineConfig` is the shape vitest asks for, and a default export is where it looks.
export default defineConfig({
  test: {
    allowOnly: false,
    retry: 0,
    maxWorkers: 2,
    slowTestThreshold: 2000,
    coverage: { provider: 'v8', include: ['raft/**', 'storage/**', 'src/**', 'chaos/**'] },
    projects: [
      {
        test: {
          name: 'unit',
          include: ['test/**/*.test.ts'],
          exclude: [...scripts, ...tools, ...properties, ...simulation, ...processes, ...tarball, ...campaigns],
          ...shared,
        },
      },
      { test: { name: 'scripts', include: scripts, ...shared } },
      {
        test: {
          name: 'properties',
          include: properties,
          exclude: [...simulation, ...campaigns],
          ...shared,
          testTimeout: 120_000,
        },
      },
      { test: { name: 'simulation', include: simulation, exclude: campaigns, ...shared, testTimeout: 240_000 } },
      { test: { name: 'tools', include: tools, ...shared, testTimeout: 180_000 } },
      { test: { name: 'e2e', include: processes, exclude: [...browser, ...drills], ...real, testTimeout: 120_000 } },
      { test: { name: 'drills', include: drills, ...real, maxConcurrency: 2, testTimeout: 120_000 } },
      { test: { name: 'browser', include: browser, ...real, testTimeout: 120_000 } },
      { test: { name: 'package', include: tarball, exclude: campaigns, ...real, testTimeout: 240_000 } },
      { test: { name: 'campaigns', include: campaigns, ...shared, testTimeout: 240_000 } },
    ].map(({ test }) => ({
      plugins: usesBuild ? [importFromBuild] : [],
      test: { ...test, ...modules, setupFiles: ['test/setup.ts'] },
    })),
  },
});
