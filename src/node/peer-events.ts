/** Builds the calls between nodes, and passes the peer transport's messages and events to the parts that need them. */
import { METADATA_GROUP } from '../../raft/index.ts';
import type { BrokerLife } from '../cluster/controller/index.ts';
import { isBelowFloor } from '../cluster/metadata/index.ts';
import type { PeerEvents } from '../replication/peer/index.ts';
import { linkAllowance, Rpc } from '../replication/rpc/index.ts';
import type { Needs } from './builder-context.ts';
import { firstPeerEvents } from './first-peer.ts';
import { refusalBelowFloor } from './floor-raise.ts';
import type { NodeParts } from './node-parts.ts';
import { peerAddresses } from './peer-wiring.ts';
import { directoryEvents } from './replaced-directories.ts';
import { describeVoters, DISCOVER_VOTERS } from './voter-discovery.ts';

export function makeRpc(parts: Needs<'transport'>, self: BrokerLife): Rpc {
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

export function peerEvents(parts: Needs<'replicas'>): PeerEvents {
  return {
    onMessage: (from, group, message, attachment) => {
      if (parts.metadata === null && group === METADATA_GROUP) parts.later.hasHeardLeader ||= message.kind === 'append';
      if (group !== METADATA_GROUP && isBelowFloor(parts.image())) return;
      if (parts.later.hosting.isPremature(group, message)) return;
      parts.later.hosting.beforeMessage(group, message.kind);
      if (message.kind === 'pre-vote') parts.later.quorums.offlineVoters.onPreVote(from.node, group, message);
      parts.replicas.onMessage(from.node, group, message, attachment);
    },
    onPart: (from, group) => parts.replicas.onPart(from.node, group),
    onQueued: (node, group, queuedAppends) => parts.replicas.onQueued(node, group, queuedAppends),
    ...directoryEvents(parts),
    ...firstPeerEvents(parts),
    isNew: () => parts.options.store.identity.clusterId === null,
    onGreeted: (greeting) => parts.later.bootstrap.onGreeted(greeting),
    registrationOf: (node) => parts.metadata?.knownBrokers.get(node),
    onConnected: (peer) => {
      parts.options.ports.clock.onConnected(peer.node);
      parts.later.bootstrap.onConnected(peer);
      parts.replicas.onConnected(peer);
      parts.later.rpc.streams.onConnected(peer.node);
      parts.later.startupRepair.onConnected(peer.node);
      parts.later.repairs.onConnected();
    },
    onDisconnected: (node) => {
      parts.options.ports.clock.onDisconnected(node);
      parts.later.bootstrap.onDisconnected(node);
      parts.replicas.onDisconnected(node);
      parts.later.rpc.onDisconnected(node);
    },
    onCall: (from, item) => parts.later.rpc.onCall(from, item),
    onPost: (from, body) => parts.later.rpc.streams.onPost(from.node, body),
    onSuspect: (node, incarnation) => {
      parts.options.ports.log.log('info', 'peer suspected down', { node, incarnation });
      parts.replicas.onSuspect(node);
      parts.later.controller.onSuspect(node, incarnation);
    },
  };
}

export function connectPeers(parts: NodeParts): void {
  const brokers = parts.metadata?.knownBrokers ?? parts.startupRepair.brokers;
  parts.transport.setPeers(peerAddresses(brokers, parts.options.config, parts.discovery.addresses));
}
