/**
 * `npm run task -- NAME [arguments]`: the long-running checks and measurements that are not part of `npm test`.
 * It builds what the task needs and runs its TypeScript entry. Without a name, it lists the tasks.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

/** Tasks by purpose: what to build first (`all`, only the `bin` bundles, or `none`), the entry with its arguments, and a description. */
const GROUPS = {
  'Measure speed and size': {
    bench: ['all', 'bench/main.ts', 'measure throughput, latency and scale'],
    'jobs:speed': ['bin', 'bench/jobs/main.ts', 'compare jobs a second with BullMQ on Redis'],
    'client:speed': ['bin', 'bench/client/main.ts', 'compare flotilla/client with kafkajs, and time parallel keys'],
    'log:speed': ['none', 'bench/log/main.ts', 'compare flotilla/log with etcd and DLedger'],
    'openwire:speed': ['bin', 'bench/openwire.ts', 'compare JMS messages a second with ActiveMQ'],
    'mirror:speed': ['bin', 'bench/mirror.ts', "compare a mirror's speed with a producer's"],
    'workers:speed': ['bin', 'bench/workers.ts', 'compare the CPU of two workers with that of one process'],
    'scrub:speed': ['bin', 'bench/scrub.ts', 'time partition verify, and a producer beside the scrub'],
    'console:bench': ['bin', 'bench/console.ts', 'time the console'],
    backlog: ['bin', 'bench/backlog/main.ts', 'drain five million jobs within 512 MiB, through a failover'],
    'autopilot:scale': ['none', 'bench/autopilot.ts', 'repair 25 simulated nodes, and time the turns that plan'],
    'links:layouts': ['none', 'bench/links/layouts.ts', 'time both replication modes across simulated zones and sites'],
    'links:sharing': ['none', 'bench/links/sharing.ts', 'time quiet sends beside bulk traffic on simulated links'],
    work: ['bin', 'bench/message-work/main.ts', 'count the calls and allocated bytes of one message, by folder'],
  },
  'Search for bugs': {
    compare: ['bin', 'test/e2e/compare/main.ts', 'run generated programs on this build and on a release, and compare'],
    pairs: ['all', 'test/e2e/run-pairs.ts', 'run 1,000 generated programs in two ways each, and compare'],
    matrix: ['none', 'test/simulation/matrix/main.ts', 'count what each queue operation costs at ten times the size'],
    fuzz: ['none', 'fuzz/main.ts', 'fuzz the decoders'],
    'fuzz:queues': ['none', 'fuzz/queues/main.ts', 'send any queue request to a simulated cluster with messages'],
    'chaos:damage': ['bin', 'chaos/main.ts damage', "damage real nodes' data directories"],
    'every-file': ['bin', 'test/e2e/operations/every-file/main.ts', 'damage each kind of file, and read all back'],
    'connection-memory': ['bin', 'bench/connection-memory/main.ts', 'hold what the limits allow on 1,000 connections'],
    'library:calls': ['all', 'test/e2e/library-calls/main.ts', 'run every documented library call as a plain script'],
    'log:slow-snapshot': ['none', 'test/e2e/operations/log-slow-snapshot.ts', 'keep a leader through slow snapshots'],
    soak: [
      'bin',
      'bench/soak/main.ts',
      'live through a year on real nodes, and expect steady disk, heap and descriptors',
    ],
  },
  'Test procedures on real processes': {
    growth: ['bin', 'test/e2e/operations/growth/main.ts', 'add, lose, balance and replace real nodes under load'],
    'backup-restore': ['bin', 'test/e2e/operations/backup-restore.ts', 'restore copies of data directories'],
    'backup:disaster': ['bin', 'bench/restore.ts', 'lose all disks, restore, and time the restore'],
    'backup:s3': ['bin', 'test/e2e/operations/backup-s3.ts', 'back up to SeaweedFS and restore from it'],
    'tls:migrate': ['bin', 'test/e2e/operations/migrate-to-tls.ts', 'move a running cluster to TLS'],
    'deploy:check': ['bin', 'test/e2e/deploy/check-settings.ts', 'start nodes with the settings in deploy/'],
    'monitoring:check': ['bin', 'test/e2e/deploy/check-monitoring.ts', 'check the alert rules and the dashboard'],
    platform: ['none', 'test/e2e/platform/main.ts', 'install the tarball and use it with any Node, also under Wine'],
  },
  'Compare with the servers that Flotilla replaces': {
    interop: ['bin', 'interop/main.ts', 'compare stock clients with the real servers'],
    'interop:amqp': ['bin', 'interop/amqp/main.ts', 'compare the AMQP clients'],
    'interop:beanstalk': ['bin', 'interop/beanstalk/main.ts', 'compare the beanstalkd clients'],
    'interop:frameworks': ['bin', 'interop/frameworks/main.ts', 'compare Connect, MirrorMaker, Flink and Spring'],
    'interop:rabbit-hole': ['bin', 'interop/rabbitmq-management/rabbit-hole.ts', "run rabbit-hole's specs"],
    'interop:rocketmq': ['bin', 'interop/rocketmq/main.ts', 'compare the RocketMQ clients'],
    'interop:rocketmq-grpc': ['bin', 'interop/rocketmq/grpc/main.ts', 'compare the RocketMQ gRPC clients'],
    'interop:stomp': ['bin', 'interop/stomp/main.ts', 'compare the STOMP clients'],
    'generated:amqp': ['bin', 'interop/amqp/generated/main.ts', 'compare generated AMQP sequences with RabbitMQ'],
    'generated:beanstalk': ['none', 'interop/beanstalk/generated.ts', 'compare generated sequences with beanstalkd'],
    'generated:openwire': ['bin', 'interop/openwire/generated.ts', 'compare generated JMS sequences with ActiveMQ'],
    'migrate:rabbitmq': ['bin', 'interop/amqp/migration.ts', 'import and drain a running RabbitMQ'],
    'mirror:first-copy': ['bin', 'interop/mirror/first-copy.ts', 'mirror a real Kafka while its retention runs'],
  },
  'Stop nodes under stock clients': {
    'failover:amqp': ['bin', 'interop/amqp/failover.ts', 'kill nodes under AMQP load'],
    'failover:openwire': ['bin', 'interop/openwire/failover.ts', "kill nodes under Spring's transacted JMS listener"],
    'failover:rocketmq': ['bin', 'interop/rocketmq/failover.ts', 'kill nodes under RocketMQ load'],
    'failover:rocketmq-grpc': ['bin', 'interop/rocketmq/grpc/failover.ts', 'kill nodes under RocketMQ gRPC load'],
    'failover:stomp': ['bin', 'interop/stomp/failover.ts', 'kill nodes under STOMP load'],
    'restarts:openwire': ['bin', 'interop/openwire/restarts.ts', "roll the nodes under Spring's JMS consumers"],
  },
  'Make a release': {
    upgrade: [
      'bin',
      'test/e2e/compatibility/rolling-upgrade.ts',
      'upgrade and downgrade a released cluster under load',
    ],
    'log:upgrade': ['none', 'test/e2e/compatibility/log-upgrade.ts', 'upgrade a released embedded log under load'],
    'upgrade:api': ['all', 'test/e2e/compatibility/write-public-api.ts', "add a build's public API to the snapshot"],
    'upgrade:fixtures': [
      'bin',
      'test/e2e/compatibility/write-fixtures.ts',
      'archive the data directories that a build writes',
    ],
    'backup:fixture': ['none', 'test/e2e/compatibility/write-backup-fixture.ts', "archive a release's backup"],
    'fault:fixture': ['none', 'test/e2e/compatibility/write-fault-fixture.ts', 'archive the state that faults leave'],
    'log:fixture': ['none', 'test/e2e/compatibility/write-log-fixture.ts', 'archive the directories of embedded logs'],
  },
};
const TASKS = Object.assign({}, ...Object.values(GROUPS));

const [name = '--help', ...rest] = process.argv.slice(2);
if (!Object.hasOwn(TASKS, name)) {
  const asked = name === '--help' || name === '-h';
  const lines = Object.entries(GROUPS).flatMap(([purpose, tasks]) => [
    `\n${purpose}:`,
    ...Object.entries(tasks).map(([task, [, , description]]) => `  ${task.padEnd(24)}${description}`),
  ]);
  if (!asked) console.error(`unknown task ${name}`);
  console.log(`usage: npm run task -- NAME [arguments]\n${lines.join('\n')}`);
  process.exit(asked ? 0 : 64);
}

const [needs, entry] = TASKS[name];
if (needs !== 'none') {
  const args = [join(import.meta.dirname, 'build.mjs'), '--if-stale', ...(needs === 'bin' ? ['--bin'] : [])];
  if (spawnSync(process.execPath, args, { stdio: 'inherit' }).status !== 0) process.exit(1);
}
process.argv = [process.execPath, 'run.mjs', ...entry.split(' '), ...rest];
await import('./run.mjs');
