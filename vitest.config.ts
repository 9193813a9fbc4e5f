/**
 * The test suites, as vitest projects. Each has an npm script. A file that no list names is a unit test.
 *
 * `npm test`:
 *   unit         test/<room>/**          pure or on simulated ports, without isolation (the product has no module state)
 *   scripts      test/raft/*script*      golden scripts of the replication core; `UPDATE=1` rewrites them
 *   properties   *.property.test.ts      fast-check, with the seed of test/seed.ts
 *   sample       listed below            a sample of the simulations, and the property test of whole clusters
 *   tools        tidy, lint, documents   the tree itself
 *   e2e          test/e2e/**             real processes, one file after the other
 *
 * `npm run test:all` adds:
 *   arrows       test/arrows.test.ts     the rules for imports
 *   simulation   test/simulation/**      whole clusters under virtual time, and the sweeps listed below
 *   campaigns    listed below            long simulations, the fuzzer, and the chaos suite's own tests that run whole clusters
 *   drills       listed below            the slow tests on real processes: released data, recovery procedures, faults
 *   pairs        test/pairs/**           generated programs that run in two ways; `PROGRAMS` sets their number
 *   package      test/package/**         the tarball
 *
 * CI adds:
 *   browser      test/e2e/console/**     the console in Chromium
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

/** Its dependencies ask for Node 22, so it is installed apart from the development dependencies. */
const importFromDrivers: Plugin = {
  name: 'import-from-drivers',
  enforce: 'pre',
  async resolveId(id) {
    if (id !== '@platformatic/kafka') return null;
    const found = await this.resolve(id, join(import.meta.dirname, 'interop/drivers/platformatic.mjs'));
    return found ?? this.error(`${id} is not installed: run npm run drivers:install`);
  },
};

const scripts = ['test/raft/*script*.test.ts', 'test/raft/scripts/**/*.test.ts'];
const tools = ['test/tidy.test.ts', 'test/tools/**/*.test.ts'];
const arrows = ['test/arrows.test.ts'];
const properties = ['test/**/*.property.test.ts'];
const simulation = [
  'test/simulation/**/*.test.ts',
  // The slowest simulated clusters in other folders.
  'test/security/{queue-operations,acl-matrix,fair-shares,tls,quotas,slow-and-many}.test.ts',
  'test/log/{remote,failures,backup,machine/health,machine/versions,machine/deployments,admin/membership}.test.ts',
  'test/mirror/{live-source,operator,credentials,promotion}.test.ts',
  'test/schema/registry/{commands,reimport,import}.test.ts',
  'test/{backup/create,cli/queue-names,replication/rpc/streams}.test.ts',
  'test/{security/http,security/acl,cli/data-commands,cli/top,log/repair,log/machine/cluster}.test.ts',
  'test/mirror/{copying,compaction,rescue}.test.ts',
  'test/chaos/{checkers/declared-loss,machine/log-campaign,schedule/damage-decisions}.test.ts',
  // Sweeps over every crash point, fault or input.
  'test/storage/{repair-hazards,salvage,restored,batch-list,batch-checksums,foreign-checksums,quarantine,failed-write}.test.ts',
  'test/storage/{compaction,level-key-value-space,snapshot-files,references,tombstones}.test.ts',
  'test/{storage/repair,security/vhost-permissions,schema/formats/json}.property.test.ts',
  'test/{kafka-wire/golden,schema/formats/json}.test.ts',
];
// The clusters' property tests are here, not in `properties`, because this process has already compiled the simulator.
const sample = [
  'test/simulation/{cluster-model.property,disasters/disasters.property,controllers,upgrade,client-queues}.test.ts',
];
const processes = ['test/e2e/**/*.test.ts'];
const browser = ['test/e2e/console/**/*.test.ts'];
const drills = [
  'test/e2e/compatibility/{data-directories,released-backups,public-api}.test.ts',
  'test/e2e/{mirror-procedures,restore-procedure,log-cli,live,live-end,metadata-repair,rescue}.test.ts',
  'test/e2e/{processes,kill,embedded-log,environment,faults,zero-copy,log-tls,access}.test.ts',
  'test/e2e/{workers,queue-faults,secure,connect,heap,log-examples,beanstalk,s3-proxy}.test.ts',
  'test/e2e/handlers/*.test.ts',
  // These need `npm run drivers:install`.
  'test/e2e/{platformatic,refusals,transactions}.test.ts',
];
const pairs = ['test/pairs/**/*.test.ts'];
const tarball = ['test/package/**/*.test.ts'];
const campaigns = [
  'test/simulation/campaign.test.ts',
  'test/simulation/rollback.test.ts',
  'test/simulation/{blocked-replicas,offline-voters,rebuild}.test.ts',
  'test/simulation/restore-salvage.test.ts',
  'test/simulation/{impaired-node,compaction,forwarding-backlogs,repair,repair-full-disk,group-migration}.test.ts',
  'test/chaos/machine/check-machine.test.ts',
  'test/chaos/{explore,report/page,nemesis/constant-graph}.test.ts',
  'test/chaos/year.test.ts',
  'test/fuzz/fuzz.test.ts',
  'test/package/canaries.test.ts',
  'test/chaos/workload/**/*.test.ts',
];
// Threads cannot take V8 flags.
const shared = {
  pool: 'forks',
  execArgv: V8_FLAGS,
  isolate: false,
  // A limit for hangs. Under `npm run check` these tests may wait long for a core.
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
          exclude: [
            ...scripts,
            ...tools,
            ...arrows,
            ...properties,
            ...simulation,
            ...processes,
            ...tarball,
            ...campaigns,
            ...pairs,
          ],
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
      { test: { name: 'sample', include: sample, ...shared, testTimeout: 240_000 } },
      {
        test: {
          name: 'simulation',
          include: simulation,
          exclude: [...sample, ...campaigns],
          ...shared,
          testTimeout: 240_000,
        },
      },
      { test: { name: 'tools', include: tools, ...shared, testTimeout: 180_000 } },
      { test: { name: 'arrows', include: arrows, ...shared, testTimeout: 180_000 } },
      { test: { name: 'e2e', include: processes, exclude: [...browser, ...drills], ...real, testTimeout: 120_000 } },
      { test: { name: 'drills', include: drills, ...real, maxConcurrency: 2, testTimeout: 120_000 } },
      { test: { name: 'browser', include: browser, ...real, testTimeout: 120_000 } },
      { test: { name: 'package', include: tarball, exclude: campaigns, ...real, testTimeout: 240_000 } },
      { test: { name: 'pairs', include: pairs, ...shared, hookTimeout: 120_000, testTimeout: 240_000 } },
      { test: { name: 'campaigns', include: campaigns, ...shared, testTimeout: 240_000 } },
    ].map(({ test }) => ({
      plugins: [importFromDrivers, ...(usesBuild ? [importFromBuild] : [])],
      test: { ...test, ...modules, setupFiles: ['test/setup.ts'] },
    })),
  },
});
