/** A node that is cut off keeps responding, with outdated metadata, because it may be the last survivor. This finds that out. */
import { API_TABLE } from '../kafka-wire/index.ts';
import type { Address } from './address.ts';
import type { BrokerLink } from './broker-link.ts';
import type { OnFirstNode } from './client-options.ts';

export const DESCRIBE_NODE = {
  includeClusterAuthorizedOperations: false,
  includeFencedBrokers: true,
  includeMachines: true,
};

/** Empty if the node is sound, or cannot say. */
export interface FirstNode {
  /** Its advertised address, and the one that was used. */
  readonly impaired?: readonly Address[];
  readonly peers?: readonly Address[];
}

export async function checkNode(
  link: BrokerLink,
  address: Address,
  timeoutMs: number,
  observe?: OnFirstNode,
): Promise<FirstNode> {
  const api = API_TABLE.describeCluster.schema;
  if (link.version(api) === null) return {};
  const description = await link.request(api, DESCRIBE_NODE, timeoutMs);
  observe?.(address, description);
  const { impairedNodeId, brokers } = description;
  if (impairedNodeId < 0) return {};
  const own = brokers.filter(({ brokerId }) => brokerId === impairedNodeId);
  return { impaired: [...own, address], peers: brokers.filter(({ isFenced }) => !isFenced) };
}
