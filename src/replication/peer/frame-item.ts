/**
 * What a frame carries: items, in the order in which they were queued.
 *
 *   hello, hello-reply     first on a connection, each way
 *   message                of a group, with its batches or snapshot chunk attached
 *   request, response      calls between nodes; the response travels on the responder's own connection
 *   post                   a one-way message of the queue relay
 *   part                   some bytes of a frame that waited for a full link
 *   identity               the sender's cluster id or emptiness changed
 */
import { directoryId, groupId, incarnation, nodeId, offset, term } from '../../../raft/index.ts';
import type { GroupId, Message, NodeId } from '../../../raft/index.ts';
import type { flotilla } from '../../generated/peer.js';
import { readLevelRange } from '../../platform/feature-level/index.ts';
import type { FlowId } from './flow-queue.ts';
import { FrameError, given, named, whole } from './frame-error.ts';
import { decodeMessage } from './message-decoder.ts';
import { encodeMessage } from './message-encoder.ts';
import type { WireItem } from './message-encoder.ts';
import type { Caller, CallItem, PeerIdentity } from './peer-transport.ts';

/** Stays 1, or a rolling upgrade would be impossible. New items are gated on the cluster feature level. */
export const PROTOCOL_VERSION = 1;

/** `control`: the metadata group, requests, keep-alives. `data`: all other groups. */
export type Lane = 'control' | 'data';
export const LANES: readonly Lane[] = ['control', 'data'];

/** Why a handshake was refused. */
export type HandshakeRefusal = (typeof REFUSALS)[number];
/** A release reads one that it does not know as `version`. */
const REFUSALS = [
  'version',
  'wrong-node',
  'other-cluster',
  'too-many',
  'unknown-caller',
  'node-in-use',
  'replaced',
  'no-peers',
] as const;

export interface Hello extends Caller {
  readonly version: number;
  readonly addressed: NodeId;
  readonly lane: Lane;
}

export interface HelloReply {
  readonly version: number;
  readonly sender: PeerIdentity;
  /** Null: accepted. */
  readonly refusal: HandshakeRefusal | null;
  readonly detail: string;
}

/** An empty one only shows that the sender is alive. If it `isFirst`, it also cancels the frame that is under way. */
export interface Part {
  readonly kind: 'part';
  readonly flow: FlowId;
  readonly isFirst: boolean;
  /** Attached. */
  readonly bytes: number;
}

export type FrameItem =
  | { readonly kind: 'hello'; readonly hello: Hello }
  | { readonly kind: 'hello-reply'; readonly reply: HelloReply }
  | { readonly kind: 'message'; readonly group: GroupId; readonly message: Message }
  | CallItem
  /** `channel` is not sent. */
  | { readonly kind: 'post'; readonly body: Uint8Array; readonly channel?: number }
  | Part
  /** `deaf`: the sender has not had all connections of the receiver for a while. */
  | { readonly kind: 'identity'; readonly clusterId: string | null; readonly empty: boolean; readonly deaf: boolean };

export function encodeItem(item: FrameItem): WireItem {
  switch (item.kind) {
    case 'message':
      return encodeMessage(item.group, item.message);
    case 'request':
      return { request: { id: item.id, method: item.method, body: item.body } };
    case 'answer':
      return { response: { id: item.id, body: item.body } };
    case 'failure':
      return { response: { id: item.id, failed: true, reason: item.reason } };
    case 'post':
      return { post: { body: item.body } };
    case 'part': {
      const { flow, isFirst: first, bytes: attachment } = item;
      return typeof flow === 'number'
        ? { attachment, part: { first, channel: flow } }
        : { group: flow, attachment, part: { first } };
    }
    case 'identity':
      return { identity: { clusterId: item.clusterId ?? '', empty: item.empty, deaf: item.deaf } };
    case 'hello': {
      const { version, sender, addressed, lane, endpoint, machineKey } = item.hello;
      const laneNumber = LANES.indexOf(lane) + 1;
      return {
        hello: {
          version,
          sender: encodeIdentity(sender),
          addressed,
          lane: laneNumber,
          ...endpoint,
          ...(machineKey !== undefined && { machineKey }),
          ...encodeRegistration(item.hello),
        },
      };
    }
    case 'hello-reply': {
      const { version, sender, refusal, detail } = item.reply;
      return { helloReply: { version, sender: encodeIdentity(sender), refusal: refusal ?? '', detail } };
    }
  }
}

/** Throws {@link FrameError}. */
export function decodeItem(wire: WireItem): FrameItem {
  const message = decodeMessage(wire);
  if (message !== null) return { kind: 'message', group: groupId(named(wire.group, 'group')), message };
  const bytes = whole(wire.attachment, 'attachment');
  if (wire.part) {
    const flow = wire.group ? groupId(wire.group) : whole(wire.part.channel, 'channel');
    return { kind: 'part', flow, isFirst: wire.part.first === true, bytes };
  }
  if (bytes > 0) throw new FrameError('only group messages have attachments');
  if (wire.request) {
    const { id, method, body } = wire.request;
    return { kind: 'request', id: whole(id, 'id'), method: named(method, 'method'), body: body ?? NO_BYTES };
  }
  if (wire.response) {
    const { failed, reason, body } = wire.response;
    const id = whole(wire.response.id, 'id');
    return failed === true
      ? { kind: 'failure', id, reason: reason ?? '' }
      : { kind: 'answer', id, body: body ?? NO_BYTES };
  }
  if (wire.post) return { kind: 'post', body: wire.post.body ?? NO_BYTES };
  if (wire.identity) {
    const { clusterId, empty, deaf } = wire.identity;
    return { kind: 'identity', clusterId: clusterId || null, empty: empty === true, deaf: deaf === true };
  }
  if (wire.hello) return { kind: 'hello', hello: decodeHello(wire.hello) };
  if (wire.helloReply) return { kind: 'hello-reply', reply: decodeHelloReply(wire.helloReply) };
  throw new FrameError('an item of unknown kind');
}

const NO_BYTES: Uint8Array = new Uint8Array(0);

function decodeHello(wire: flotilla.peer.Hello.$Properties): Hello {
  const lane = LANES[whole(wire.lane, 'lane') - 1];
  if (lane === undefined) throw new FrameError(`unknown lane ${wire.lane ?? 0}`);
  return {
    version: whole(wire.version, 'version'),
    sender: decodeIdentity(wire.sender),
    addressed: nodeId(whole(wire.addressed, 'addressed')),
    lane,
    endpoint: { host: named(wire.host, 'host'), port: whole(wire.port, 'port') },
    ...(wire.machineKey && { machineKey: wire.machineKey }),
    ...(wire.registeredDirectory && {
      registered: {
        directory: directoryId(wire.registeredDirectory),
        peer: { host: named(wire.registeredHost, 'host'), port: whole(wire.registeredPort, 'port') },
      },
    }),
  };
}

function encodeRegistration({ registered }: Hello): flotilla.peer.Hello.$Properties {
  if (registered === undefined) return {};
  const { directory, peer } = registered;
  return { registeredDirectory: directory, registeredHost: peer.host, registeredPort: peer.port };
}

function decodeHelloReply(wire: flotilla.peer.HelloReply.$Properties): HelloReply {
  const text = wire.refusal ?? '';
  const refusal = text === '' ? null : (REFUSALS.find((each) => each === text) ?? 'version');
  return {
    version: whole(wire.version, 'version'),
    sender: decodeIdentity(wire.sender),
    refusal,
    detail: wire.detail ?? '',
  };
}

function encodeIdentity(identity: PeerIdentity): flotilla.peer.Identity.$Properties {
  const { node, incarnation: life, directory, clusterId, empty, registeredIn } = identity;
  const position = registeredIn && { registeredTerm: registeredIn.term, registeredEnd: registeredIn.end };
  const own = { node, incarnation: life, directory, clusterId: clusterId ?? '', empty };
  return { ...own, ...identity.software, ...position, missingSettings: [...(identity.missingSettings ?? [])] };
}

function decodeIdentity(wire: flotilla.peer.Identity.$Properties | null | undefined): PeerIdentity {
  const sender = given(wire, 'sender');
  const end = offset(whole(sender.registeredEnd, 'registered end'));
  return {
    node: nodeId(whole(sender.node, 'node')),
    incarnation: incarnation(named(sender.incarnation, 'incarnation')),
    directory: directoryId(named(sender.directory, 'directory')),
    software: { version: sender.version || '0.1.0', ...readLevelRange(sender) },
    clusterId: sender.clusterId || null,
    empty: sender.empty === true,
    ...(sender.missingSettings?.length && { missingSettings: sender.missingSettings }),
    ...(end > 0 && { registeredIn: { term: term(whole(sender.registeredTerm, 'registered term')), end } }),
  };
}
