/** What the Kafka workloads run against: a local cluster of this build, or any running cluster given by `--bootstrap`. */
import { AdminClient } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { connectClient, makeTopic, startBenchCluster } from './bench-cluster.ts';

export interface RunningCluster {
  readonly bootstrap: readonly string[];
  /** Of its servers on this machine. Without them, server CPU and memory are not reported. */
  readonly pids: readonly number[];
  /** Of every topic that the benchmark creates. */
  readonly topicConfig: Readonly<Record<string, string>>;
}

export interface BenchTarget {
  readonly pids: readonly number[];
  client(): KafkaClient;
  /** Creates a topic with three replicas under a name of its own, and returns that name. `close` deletes it. */
  topic(client: KafkaClient, label: string, partitions: number): Promise<string>;
  close(): Promise<void>;
}

export async function openTarget(flush: string, running: RunningCluster | null): Promise<BenchTarget> {
  const local = running === null ? await startBenchCluster(flush) : null;
  const clients: KafkaClient[] = [];
  const topics: string[] = [];
  const client = (): KafkaClient => {
    const opened = local?.client() ?? connectClient(running?.bootstrap ?? []);
    clients.push(opened);
    return opened;
  };
  return {
    pids: local?.pids() ?? running?.pids ?? [],
    client,
    topic: async (owner, label, partitions) => {
      const name = `flotilla-bench-${label}-${Date.now()}`;
      topics.push(name);
      await makeTopic(owner, name, partitions, running?.topicConfig);
      return name;
    },
    close: async () => {
      if (local !== null) return local.close();
      try {
        const admin = new AdminClient(client());
        for (const name of topics) await admin.deleteTopic(name);
      } finally {
        for (const each of clients) each.close();
      }
    },
  };
}
