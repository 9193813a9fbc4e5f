/** What a node must set before it has peers, and what to tell its operator. See docs/internals/node-settings.md. */

export type RequiredSetting = 'peer.tls' | 'join';

export const CHOOSE_PEER_TLS =
  'set peer.tls=require on every node (see docs/operate/tls.md), or peer.tls=off if only the nodes can reach their peer ports';

/** @param nodes the subject, such as `node 1` */
export function openPeerPort(nodes: string): string {
  return `the peer port of ${nodes} bypasses the logins, and peer.tls is not set`;
}

/** @param peers the peer addresses of other machines */
export function missingJoin(founder: number, peers: readonly string[]): string {
  return (
    `node ${founder} would found a second cluster if it lost its disk: ` +
    `add join=${peers.join(',')} to the settings of node ${founder}, and restart it`
  );
}
