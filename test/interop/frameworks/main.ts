/**
 * `npm run task -- interop frameworks`: Java frameworks against Flotilla, compared with their recorded outcomes on Kafka.
 * A driver gets two addresses: the cluster, and a second one that MirrorMaker copies to. See `../suite.ts`.
 */
import { join } from 'node:path';
import { startCluster } from '../../../chaos/testing.ts';
import { cache, jarsOfPom, succeed } from '../client.ts';
import { runSuite } from '../suite.ts';

const source = (...names: readonly string[]): string => join(process.cwd(), 'test/interop', 'frameworks', ...names);

function java(folder: string, program: string): readonly string[] {
  const jars = jarsOfPom(source(folder, 'pom.xml'));
  const classes = join(cache, 'frameworks', program);
  const files = [source('Steps.java'), source(folder, `${program}.java`)];
  succeed(`${program}.java cannot be compiled`, 'javac', '-proc:none', '-d', classes, '-cp', jars, ...files);
  const options = [
    '-Xmx768m',
    '-XX:+UseSerialGC',
    '-XX:TieredStopAtLevel=1',
    '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn',
  ];
  return ['java', ...options, '-cp', `${classes}:${jars}`, program];
}

await runSuite({
  server: 'Kafka 4.3.1',
  outcomesFile: source('kafka-outcomes.json'),
  drivers: {
    connect: () => java('connect', 'ConnectDriver'),
    mirrormaker: () => java('connect', 'MirrorDriver'),
    flink: () => java('flink', 'FlinkDriver'),
    'spring-kafka': () => java('spring', 'SpringKafkaDriver'),
    'spring-cloud-stream': () => java('spring', 'CloudStreamDriver'),
  },
  differences: {},
  start: async (nodes) => {
    const clusters = [await startCluster({ nodes, faults: false }), await startCluster({ nodes: 1, faults: false })];
    return {
      addresses: clusters.map(({ bootstrap }) => bootstrap.join(',')),
      close: async () => {
        for (const cluster of clusters) await cluster.stop();
      },
    };
  },
});
