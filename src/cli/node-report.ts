/** What a node says about its contact with the metadata voters, in one form for the Kafka port and the admin port. */
import type { Address, NodeDescription } from '../client/index.ts';
import type { ClusterStatusView } from '../protocols/http/index.ts';

interface Reporter {
  readonly node: number;
  /** Asks for a new report, through the same kind of port. */
  readonly ask: () => Promise<NodeReport>;
}

export interface NodeReport extends Reporter {
  /** Undefined on the admin port of a node that has no metadata replica yet. */
  readonly contact: ClusterStatusView['voterContact'];
  /** All registered nodes, itself included. */
  readonly peers: readonly Reporter[];
}

export function kafkaReport(
  address: Address,
  { voterContact, brokers }: NodeDescription,
  describe: (address: Address) => Promise<NodeDescription>,
): NodeReport {
  const askAt = (target: Address) => async (): Promise<NodeReport> =>
    kafkaReport(target, await describe(target), describe);
  const { nodeId, leaderId, voters, missing } = voterContact;
  return {
    node: nodeId,
    ask: askAt(address),
    contact: { leader: leaderId < 0 ? null : leaderId, voters, missing },
    peers: brokers.map((broker) => ({ node: broker.brokerId, ask: askAt(broker) })),
  };
}

export function adminReport(
  address: string,
  { node, voterContact, brokers }: ClusterStatusView,
  get: (address: string, path: string) => Promise<unknown>,
): NodeReport {
  const askAt = (target: string) => async (): Promise<NodeReport> =>
    adminReport(target, (await get(target, '/v1/status')) as ClusterStatusView, get);
  return {
    node,
    ask: askAt(address),
    contact: voterContact,
    peers: brokers.map((broker) => ({ node: broker.node, ask: askAt(broker.admin) })),
  };
}
