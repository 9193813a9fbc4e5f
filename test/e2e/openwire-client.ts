/** The simulator's OpenWire client on a real socket, until the end of the test. */
import { randomUUID } from 'node:crypto';
import { connect } from 'node:tls';
import { onTestFinished } from 'vitest';
import { OpenWireClient } from '../../chaos/wire/openwire-client.ts';
import { NodeNetwork } from '../../src/platform/runtime/index.ts';

/** @param ca turns on TLS */
export function connectOpenWire(address: string, ca?: Buffer): Promise<OpenWireClient> {
  const [host = '', port] = address.split(':');
  const network = new NodeNetwork(() => undefined).secured(
    ca ? { handshake: (socket) => connect({ socket, host, ca }) } : {},
  );
  const client = new OpenWireClient(randomUUID());
  onTestFinished(() => client.destroy());
  return client.connect(network, host, Number(port));
}
