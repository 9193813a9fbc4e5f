/** Keeps a command from showing the status of another cluster, whose node has taken over an admin address. */
import { ClientError, ClusterBinding } from '../client/index.ts';
import type { ClusterView, KafkaClient } from '../client/index.ts';
import type { ClusterStatusView } from '../protocols/http/index.ts';
import type { AskAdmin } from './admin-servers.ts';
import { CliError, EXIT } from './exit-code.ts';

function viewOf({ clusterId, brokers }: ClusterStatusView): ClusterView {
  return { clusterId, nodes: new Map(brokers.map(({ node, admin }) => [node, admin])) };
}

export class StatusCheck {
  /** For admin addresses that were given. Those that the Kafka port has told belong to the cluster of that client. */
  readonly binding: ClusterBinding | null = null;
  readonly #kafka: KafkaClient;

  constructor(kafka: KafkaClient, given: readonly string[], ask: AskAdmin) {
    this.#kafka = kafka;
    if (given.length === 0) return;
    const probe = async (address: string): Promise<ClusterView | null> => {
      try {
        return viewOf((await ask(address, '/v1/status')) as ClusterStatusView);
      } catch (error) {
        if (!(error instanceof CliError)) throw error;
        return null;
      }
    };
    this.binding = new ClusterBinding({ clock: kafka.ports.clock, bootstrap: given, probe });
  }

  /** Rejects with {@link CliError}. A node that has joined no cluster yet may say so. */
  async check(address: string, status: ClusterStatusView): Promise<void> {
    if (status.clusterId === null) return;
    const expected = await this.#expected(address, status);
    if (expected === null || expected === status.clusterId) return;
    throw new CliError(
      EXIT.unreachable,
      `${address} is now cluster ${status.clusterId}, but cluster ${expected} is expected`,
      'run the command again if that is the cluster you mean',
    );
  }

  /** A status of another cluster gives the command the chance to move there. */
  async #expected(address: string, status: ClusterStatusView): Promise<string | null> {
    if (this.binding !== null) {
      if (this.binding.check(address, viewOf(status)) !== null) await this.binding.whenDecided();
      return this.binding.id;
    }
    const { binding } = this.#kafka;
    if (binding?.id != null && binding.id !== status.clusterId)
      await this.#kafka.refresh([]).catch((error: unknown) => {
        if (!(error instanceof ClientError)) throw error;
      });
    return binding?.id ?? null;
  }
}
