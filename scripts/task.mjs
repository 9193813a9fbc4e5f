/**
 * `npm run task -- NAME [arguments]`: the long-running checks and measurements that are not part of `npm test`.
 * It builds what the task needs and runs its TypeScript entry in the repository's root. Without a name, it lists the
 * tasks, and `NAME --about` prints the
 * comment at the top of that task's entry.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import Module from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import nodeVersion from './node-version.cjs';

nodeVersion.requireNode(true);

const JAVA = 'JDK 25 and Maven';
const S3_SERVER = 'minio or weed (conda-forge: minio-server, seaweedfs)';

/** `build` is `all`, only the `bin` bundles, or `none`. `needs` is what the task needs besides Node. */
const task = (build, entry, about, needs) => ({ build, entry, about, needs });

/** A name has one or two words. */
// prettier-ignore
const GROUPS = {
  'Search for bugs': {
    'search': task('all', 'chaos/command/search-main.ts',
      'run fresh chaos seeds and 20 planted bugs; also `npm run search`'),
    'compare': task('bin', 'test/e2e/compare/main.ts',
      'find generated programs that work worse than on the last release', 'git and an npm registry'),
    'pairs': task('all', 'test/e2e/run-pairs.ts',
      'check that commits, worker threads and connectLog give the results of the plain calls'),
    'matrix': task('none', 'test/queue/matrix/main.ts',
      'check that no queue operation costs twice as much at ten times the size'),
    'fuzz': task('none', 'test/fuzz/main.ts',
      'check that no input crashes a decoder'),
    'fuzz:queues': task('none', 'test/fuzz/queues/main.ts',
      'check that no queue request crashes a simulated cluster'),
    'library:calls': task('all', 'test/e2e/library-calls/main.ts',
      'check that a script with any documented library call finishes and exits by itself'),
  },
  'Check real processes under load and damage': {
    'every-file': task('bin', 'test/e2e/operations/every-file/main.ts',
      'damage each kind of file; it must heal, or an error must name the command that recovers it'),
    'connection-memory': task('bin', 'test/bench/connection-memory/main.ts',
      'check that 1,000 greedy connections keep a node within twice its memory budget', 'Linux'),
    'soak': task('bin', 'test/bench/soak/main.ts',
      'check that disk, heap and descriptors stay level through a year of moved clocks', 'Linux and 25 minutes'),
    'log:slow-snapshot': task('none', 'test/e2e/operations/log-slow-snapshot.ts',
      'check that an embedded log keeps its leader through snapshots that block the event loop'),
  },
  "Follow the manual's procedures on real processes": {
    'growth': task('bin', 'test/e2e/operations/growth/main.ts',
      'add, lose, balance and replace nodes under load'),
    'backup-restore': task('bin', 'test/e2e/operations/backup-restore.ts',
      'copy data directories and restore them'),
    'backup:disaster': task('bin', 'test/bench/restore.ts',
      'back up under load, lose all disks, and resume a killed restore', 'Linux'),
    'backup:s3': task('bin', 'test/e2e/operations/backup-s3.ts',
      'back up to S3, prune and restore', "SeaweedFS's weed (conda-forge: seaweedfs)"),
    'tier:s3': task('bin', 'test/e2e/tier/drill.ts',
      'write, read and restore a tiered topic ten times the size of the disks, through kills and outages',
      `Linux, root or user namespaces, and ${S3_SERVER}`),
    'tls:migrate': task('bin', 'test/e2e/operations/migrate-to-tls.ts',
      'move a cluster to TLS under load'),
    'deploy:check': task('bin', 'test/e2e/deploy/check-settings.ts',
      'start each deployment in deploy/', 'Linux, iproute2, and root or user namespaces'),
    'monitoring:check': task('bin', 'test/e2e/deploy/check-monitoring.ts',
      "check the dashboard's queries and the alert rules", 'prometheus'),
    'platform': task('none', 'test/e2e/platform/main.ts',
      'install the tarball and use it with any Node, also under Wine', 'an npm registry'),
  },
  'Measure the figures in docs/': {
    'bench': task('all', 'test/bench/main.ts',
      'start-up, failover, throughput, latency and scale; also of another build, Kafka or RabbitMQ', 'Linux'),
    'backlog': task('bin', 'test/bench/backlog/main.ts',
      'draining five million jobs within 512 MiB, through a failover', 'Linux'),
    'jobs:speed': task('bin', 'test/bench/jobs/main.ts',
      'jobs a second, against BullMQ', 'redis-server and an npm registry'),
    'client:speed': task('bin', 'test/bench/client/main.ts',
      'records a second of flotilla/client, against kafkajs'),
    'log:speed': task('none', 'test/bench/log/main.ts',
      'writes a second and latency of flotilla/log, against etcd and DLedger', 'Go, JDK 25 and Maven for those'),
    'calls:speed': task('bin', 'test/bench/calls/main.ts',
      "each interface's operations, ranked by their cost over a plain send"),
    'openwire:speed': task('bin', 'test/bench/openwire.ts',
      'JMS messages a second, against ActiveMQ', JAVA),
    'mirror:speed': task('bin', 'test/bench/mirror.ts',
      'how fast a mirror catches up, against a producer', 'Linux'),
    'tier:speed': task('bin', 'test/bench/tier.ts',
      'the requests, rates and latency of tiered storage', `Linux, and ${S3_SERVER}`),
    'workers:speed': task('bin', 'test/bench/workers.ts',
      'the CPU time of two workers, against one process', 'Linux'),
    'scrub:speed': task('bin', 'test/bench/scrub.ts',
      "the speed of partition verify, and a producer's p99 beside the scrub", 'Linux'),
    'autopilot:scale': task('none', 'test/bench/autopilot.ts',
      'how long Autopilot takes to replace one of 25 simulated nodes'),
    'links:layouts': task('none', 'test/bench/links/layouts.ts',
      'the latency of both replication modes across simulated zones and sites'),
    'links:sharing': task('none', 'test/bench/links/sharing.ts',
      'the latency of quiet sends beside bulk traffic on simulated links'),
    'work': task('bin', 'test/bench/message-work/main.ts',
      'the calls and allocated bytes of one message, by folder'),
  },
  'Compare with the servers that Flotilla replaces (see test/interop/README.md)': {
    'interop': task('bin', 'test/interop/main.ts',
      "compare stock clients' outcomes with Kafka's; `interop PROTOCOL` for the others", "each client's toolchain"),
    'interop rabbit-hole': task('bin', 'test/interop/rabbitmq-management/rabbit-hole.ts',
      "run rabbit-hole's specs, which delete every queue and policy", "Go and RabbitMQ's default ports"),
    'generated amqp': task('bin', 'test/interop/amqp/generated/main.ts',
      'compare generated AMQP sequences', 'a RabbitMQ at RABBITMQ_URL'),
    'generated beanstalk': task('none', 'test/interop/beanstalk/generated.ts',
      'compare generated beanstalkd sequences', 'beanstalkd'),
    'generated openwire': task('bin', 'test/interop/openwire/generated.ts',
      "compare generated JMS sequences with ActiveMQ's outcomes", JAVA),
    'migrate:rabbitmq': task('bin', 'test/interop/amqp/migration.ts',
      "import a RabbitMQ's definitions and drain its queues", 'a RabbitMQ on this machine'),
    'mirror:first-copy': task('bin', 'test/interop/mirror/first-copy.ts',
      'mirror a real Kafka while its retention runs', JAVA),
  },
  'Stop nodes under stock clients, and count lost messages': {
    'failover amqp': task('bin', 'test/interop/amqp/failover.ts',
      'kill nodes under amqplib'),
    'failover amqp1': task('bin', 'test/interop/amqp1/failover.ts',
      "kill nodes under Spring Boot's AMQP 1.0 starters", JAVA),
    'failover stomp': task('bin', 'test/interop/stomp/failover.ts',
      'kill nodes under @stomp/stompjs'),
    'failover rocketmq': task('bin', 'test/interop/rocketmq/failover.ts',
      "kill nodes under RocketMQ's Java client", JAVA),
    'failover rocketmq/grpc': task('bin', 'test/interop/rocketmq/grpc/failover.ts',
      'kill nodes under rocketmq-client-nodejs'),
    'failover openwire': task('bin', 'test/interop/openwire/failover.ts',
      "kill nodes under Spring's transacted JMS listener", JAVA),
    'restarts:openwire': task('bin', 'test/interop/openwire/restarts.ts',
      "restart the nodes in turn under Spring's JMS consumers", JAVA),
  },
  'Make a release (see docs/internals/feature-levels.md; a released build needs git and an npm registry)': {
    'upgrade': task('bin', 'test/e2e/compatibility/rolling-upgrade.ts',
      'upgrade and downgrade a released cluster under load'),
    'upgrade:releases': task('bin', 'test/e2e/compatibility/full-stop-upgrade.ts',
      'start this build on the directories of a stopped cluster of each release'),
    'upgrade:mistaken': task('bin', 'test/e2e/compatibility/mistaken-upgrade.ts',
      'start this build beside a released cluster below the floor'),
    'log:upgrade': task('none', 'test/e2e/compatibility/log-upgrade.ts',
      'upgrade and downgrade a released embedded log under load'),
    'upgrade:api': task('all', 'test/e2e/compatibility/write-public-api.ts',
      "add a build's public API to the snapshot"),
    'upgrade:fixtures': task('bin', 'test/e2e/compatibility/write-fixtures.ts',
      'archive the data directories that a build writes'),
    'backup:fixture': task('none', 'test/e2e/compatibility/write-backup-fixture.ts',
      "archive a release's backup"),
    'fault:fixture': task('none', 'test/e2e/compatibility/write-fault-fixture.ts',
      'archive the state that faults leave'),
    'rescue:fixtures': task('none', 'test/e2e/compatibility/write-rescue-fixtures.ts',
      "archive a release's directories after a rescue"),
    'log:fixture': task('none', 'test/e2e/compatibility/write-log-fixture.ts',
      'archive the directories of embedded logs'),
  },
};
const TASKS = Object.assign({}, ...Object.values(GROUPS));

function list() {
  const line = ([name, { about, needs }]) => `  ${name.padEnd(24)}${about}${needs ? ` [needs ${needs}]` : ''}`;
  return [
    'usage: npm run task -- NAME [arguments]',
    "       npm run task -- NAME --about      the task's method and arguments",
    ...Object.entries(GROUPS).flatMap(([purpose, tasks]) => [`\n${purpose}:`, ...Object.entries(tasks).map(line)]),
  ].join('\n');
}

function headerOf(entry) {
  const [, comment] = /\/\*\*(.*?)\*\//s.exec(readFileSync(join(import.meta.dirname, '..', entry), 'utf8'));
  return `${comment.replaceAll(/^ \* ?/gm, '').trim()}\n\nsource: ${entry}`;
}

const words = process.argv.slice(2);
const length = [2, 1].find((count) => Object.hasOwn(TASKS, words.slice(0, count).join(' ')));
if (length === undefined) {
  const asked = [undefined, '--help', '-h'].includes(words[0]);
  console.log(list());
  if (!asked) console.error(`\nunknown task ${words.slice(0, 2).join(' ')}`);
  process.exit(asked ? 0 : 64);
}

const { build, entry } = TASKS[words.slice(0, length).join(' ')];
const rest = words.slice(length);
if (rest.includes('--about')) {
  console.log(headerOf(entry));
  process.exit(0);
}
if (build !== 'none') {
  const args = [join(import.meta.dirname, 'build.mjs'), '--if-stale', ...(build === 'bin' ? ['--bin'] : [])];
  if (spawnSync(process.execPath, args, { stdio: 'inherit' }).status !== 0) process.exit(1);
}
process.chdir(join(import.meta.dirname, '..'));
// Tasks write their logs and scratch files there.
mkdirSync('dist/run', { recursive: true });
// Stripping the types of the whole product takes seconds.
Module.enableCompileCache(join(process.cwd(), 'dist/run/compile-cache'));
process.argv = [process.execPath, join(process.cwd(), entry), ...rest];
await import(pathToFileURL(process.argv[1]).href);
