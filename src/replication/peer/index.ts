/** The peer transport's face. Outsiders import this file only. */
export { DEFAULT_PEER_LIMITS } from './peer-settings.ts';
export type { CallItem, PeerEvents, PeerIdentity, PeerStatus, PeerTransport } from './peer-transport.ts';
export { createPeerTransport } from './transport.ts';
export type { PeerTransportOptions } from './transport.ts';
export { describeFrames } from './describe-frames.ts';
export type { PeerEndpoint } from './peer-address.ts';
