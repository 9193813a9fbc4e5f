/** What a node must set before it founds a cluster or has peers, and what to tell its operator. See docs/internals/node-settings.md. */

export type RequiredSetting = 'peer.tls' | 'join' | 'beanstalk.host' | `${string}.tls`;

/** Whether it protects a port for clients, which a single node needs too. */
export function isClientPortSetting(key: string): boolean {
  return key !== 'peer.tls' && key !== 'join';
}

/** The risk and its fix. `nodes` is the subject, such as `node 1`. */
export function exposedClientPort(key: string, nodes: string): string {
  if (key === 'beanstalk.host')
    return (
      `the beanstalk port of ${nodes} gives full access to queues without a login: ` +
      'set beanstalk.host to 127.0.0.1 or to an address that only trusted clients reach, or set beanstalk.tls=mutual'
    );
  return (
    `the ${key.replace(/\.tls$/, '')} port of ${nodes} takes passwords without TLS, unlike the Kafka port: ` +
    `set ${key}=true, or ${key}=false if a proxy or the network protects it`
  );
}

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
