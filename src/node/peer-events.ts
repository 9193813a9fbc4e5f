/** Builds the calls between nodes, and passes the peer transport's messages and events to the parts that need them. */
import { METADATA_GROUP } from '../../raft/index.ts';
import type { BrokerLife } from '../cluster/controller/index.ts';
import { isBelowFloor } from '../cluster/metadata/index.ts';
import type { PeerEvents } from '../replication/peer/index.ts';
import { linkAllowance, Rpc } from '../replication/rpc/index.ts';
import { refusalBelowFloor } from './floor-raise.ts';
import type { NodeParts } from './node-parts.ts';
import { peerAddresses } from './peer-wiring.ts';
import { directoryEvents } from './replaced-directories.ts';
import { describeVoters, DISCOVER_VOTERS } from './voter-discovery.ts';

export function makeRpc(parts: NodeParts, self: BrokerLife): Rpc {
  const { ports, config } = parts.options;
  const rpc = new Rpc({
    self,
    ports,
    transport: parts.transport,
    refusalOf: (method) => refusalBelowFloor(parts.image(), method),
    allowanceMs: linkAllowance(config.timing),
    largeItemBytes: config.thresholds?.relayedItem,
  });
  rpc.serve(DISCOVER_VOTERS, () => describeVoters(parts.image()));
  return rpc;
}

export function peerEvents(parts: NodeParts): PeerEvents {
  return {
    onMessage: (from, group, message, attachment) => {
      if (parts.metadata === null && group === METADATA_GROUP) parts.hasHeardLeader ||= message.kind === 'append';
      if (group !== METADATA_GROUP && isBelowFloor(parts.image())) return;
      if (parts.hosting.isPremature(group, message)) return;
      parts.hosting.beforeMessage(group, message.kind);
      if (message.kind === 'pre-vote') parts.quorums.offlineVoters.onPreVote(from.node, group, message);
      parts.replicas.onMessage(from.node, group, message, attachment);
    },
    onPart: (from, group) => parts.replicas.onPart(from.node, group),
    onQueued: (node, group, queuedAppends) => parts.replicas.onQueued(node, group, queuedAppends),
    ...directoryEvents(parts),
    isNew: () => parts.options.store.identity.clusterId === null,
    onGreeted: (greeting) => parts.bootstrap.onGreeted(greeting),
    registrationOf: (node) => parts.metadata?.knownBrokers.get(node),
    onConnected: (peer) => {
      parts.options.ports.clock.onConnected(peer.node);
      parts.bootstrap.onConnected(peer);
      parts.replicas.onConnected(peer);
      parts.rpc.streams.onConnected(peer.node);
      parts.startupRepair.onConnected(peer.node);
      parts.repairs.onConnected();
    },
    onDisconnected: (node) => {
      parts.options.ports.clock.onDisconnected(node);
      parts.bootstrap.onDisconnected(node);
      parts.replicas.onDisconnected(node);
      parts.rpc.onDisconnected(node);
    },
    onCall: (from, item) => parts.rpc.onCall(from, item),
    onPost: (from, body) => parts.rpc.streams.onPost(from.node, body),
    onSuspect: (node, incarnation) => {
      parts.options.ports.log.log('info', 'peer suspected down', { node, incarnation });
      parts.replicas.onSuspect(node);
      parts.controller.onSuspect(node, incarnation);
    },
  };
}

export function connectPeers(parts: NodeParts): void {
  const brokers = parts.metadata?.knownBrokers ?? parts.startupRepair.brokers;
  parts.transport.setPeers(peerAddresses(brokers, parts.options.config, parts.discovery.addresses));
}
