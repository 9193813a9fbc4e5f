/** DescribeCluster: brokers and controller (endpoint type 1); asked for controllers (type 2), Kafka's brokers refuse. */
import type { NodeId } from '../../../../raft/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler } from '../server/index.ts';
import { API_TABLE, CLUSTER_OPERATIONS, errorCode } from '../../../kafka-wire/index.ts';
import type { BrokerView } from './broker-view.ts';
import { brokersOn } from '../../../cluster/metadata/index.ts';

const BROKERS = 1;

export function describeClusterHandler(broker: BrokerView, controller: () => NodeId | null): ApiHandler {
  return apiHandler(API_TABLE.describeCluster, (request, context) => {
    const image = broker.image();
    const clusterId = image.clusterId ?? '';
    if (request.endpointType !== BROKERS) {
      const code = errorCode(request.endpointType === 2 ? 'MISMATCHED_ENDPOINT_TYPE' : 'UNSUPPORTED_ENDPOINT_TYPE');
      return respond({
        errorCode: code,
        errorMessage: 'only endpoint type 1 (brokers) is served',
        clusterId,
        brokers: [],
      });
    }
    const brokers = brokersOn(image, context.listener?.name)
      .filter(({ fenced }) => !fenced || request.includeFencedBrokers)
      .map(({ node, kafka, rack, fenced, machine }) => ({
        brokerId: node,
        host: kafka.host,
        port: kafka.port,
        rack,
        isFenced: fenced,
        ...(request.includeMachines && machine !== undefined && { machineId: machine }),
      }));
    const isAvoided = !broker.serving.admission.isAuthoritative || broker.serving.staleness !== null;
    const contact = request.includeMachines ? broker.voterContact?.() : undefined;
    return respond({
      errorCode: 0,
      endpointType: BROKERS,
      clusterId,
      ...(contact && { voterContact: { ...contact, nodeId: broker.self, leaderId: contact.leader ?? -1 } }),
      controllerId: controller() ?? -1,
      brokers,
      impairedNodeId: request.includeMachines && isAvoided ? broker.self : -1,
      ...(request.includeClusterAuthorizedOperations && { clusterAuthorizedOperations: CLUSTER_OPERATIONS }),
    });
  });
}
