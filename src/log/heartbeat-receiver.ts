/** Takes the connections of the peers' heartbeat threads. After the preface comes `NODE INCARNATION\n`, and then a byte per heartbeat. */
import type { NodeId } from '../../raft/index.ts';
import type { Connection, ConnectionHandler } from '../platform/ports/index.ts';
import type { Host } from './contract.ts';

const GREETING_BYTES_MAX = 128;

export class HeartbeatReceiver {
  readonly #host: Host;
  /** At most one for each connected peer. */
  readonly #connections = new Map<NodeId, Connection>();
  readonly #heard = new Set<NodeId>();

  constructor(host: Host) {
    this.#host = host;
  }

  /** Whether a heartbeat has come since the last call. */
  takeNews(node: NodeId): boolean {
    return this.#heard.delete(node);
  }

  accept(connection: Connection, onAdmitted: () => void): ConnectionHandler {
    let text = '';
    let node: NodeId | null = null;
    return {
      onData: (chunk) => {
        if (node !== null) return this.#onHeartbeat(node);
        text += chunk.toString('latin1', 0, GREETING_BYTES_MAX);
        const end = text.indexOf('\n');
        if (end < 0 && text.length < GREETING_BYTES_MAX) return;
        node = end < 0 ? null : this.#senderOf(text.slice(0, end));
        if (node === null) return connection.destroy();
        this.disconnect(node);
        this.#connections.set(node, connection);
        onAdmitted();
        if (text.length > end + 1) this.#onHeartbeat(node);
      },
      onDrain: () => undefined,
      onClose: () => {
        if (node !== null && this.#connections.get(node) === connection) this.#connections.delete(node);
      },
    };
  }

  disconnect(node: NodeId): void {
    this.#connections.get(node)?.destroy();
  }

  close(): void {
    for (const connection of this.#connections.values()) connection.destroy();
  }

  #senderOf(greeting: string): NodeId | null {
    const [node, incarnation] = greeting.split(' ');
    const status = this.#host.transport.status(Number(node) as NodeId);
    return status?.connected === true && status.identity?.incarnation === incarnation ? status.node : null;
  }

  #onHeartbeat(peer: NodeId): void {
    this.#heard.add(peer);
    for (const group of this.#host.groups.values())
      if (group.stopped === null && group.peers().some(({ node }) => node === peer))
        group.replica.input({ kind: 'peer-alive', peer });
  }
}
