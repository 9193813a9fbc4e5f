/** What a node says about its contact with the metadata voters, in one form for the Kafka port and the admin port. */
import type { Address, NodeDescription } from '../client/index.ts';
import type { ClusterStatusView } from '../protocols/http/index.ts';

interface Reporter {
  readonly node: number;
  /** Asks for a new report, through the same kind of port. */
  readonly ask: () => Promise<NodeReport>;
}

export interface NodeReport extends Reporter {
  /** Undefined from older releases. */
  readonly contact: ClusterStatusView['voterContact'];
  /** It has no controller, or is demoted. */
  readonly isImpaired: boolean;
  /** All registered nodes, itself included. */
  readonly peers: readonly Reporter[];
}

export function kafkaReport(
  address: Address,
  { voterContact, impairedNodeId, brokers }: NodeDescription,
  describe: (address: Address) => Promise<NodeDescription>,
): NodeReport {
  const askAt = (target: Address) => async (): Promise<NodeReport> =>
    kafkaReport(target, await describe(target), describe);
  const { nodeId, leaderId, voters, missing } = voterContact;
  return {
    node: nodeId < 0 ? impairedNodeId : nodeId,
    ask: askAt(address),
    contact: nodeId < 0 ? undefined : { leader: leaderId < 0 ? null : leaderId, voters, missing },
    isImpaired: impairedNodeId >= 0,
    peers: brokers.map((broker) => ({ node: broker.brokerId, ask: askAt(broker) })),
  };
}

export function adminReport(
  address: string,
  { node, voterContact, controller, brokers }: ClusterStatusView,
  get: (address: string, path: string) => Promise<unknown>,
): NodeReport {
  const askAt = (target: string) => async (): Promise<NodeReport> =>
    adminReport(target, (await get(target, '/v1/status')) as ClusterStatusView, get);
  return {
    node,
    ask: askAt(address),
    contact: voterContact,
    isImpaired: controller === null,
    peers: brokers.map((broker) => ({ node: broker.node, ask: askAt(broker.admin) })),
  };
}
