/** A client's network that breaks the connection of some commits, so that the client has to repeat them. */
import { millis } from '../../../raft/index.ts';
import type { KafkaClient } from '../../../src/client/index.ts';
import { API_TABLE } from '../../../src/kafka-wire/index.ts';
import type { Connection, ConnectionHandler } from '../../../src/platform/ports/index.ts';

type Ports = KafkaClient['ports'];
type Opened = (connection: Connection) => ConnectionHandler;

/** About the duration of a commit. */
const HANG_UP_MS = 16;

/** A frame starts with its length and its API key. */
const isCommit = (frame: readonly Uint8Array[]): boolean =>
  Buffer.concat(frame, 6).readInt16BE(4) === API_TABLE.queueCommit.schema.key;

/** @param loses asked for each commit request. Half of the losses happen while the node may still be working on it. */
export function losingCommits(ports: Ports, loses: () => boolean): Ports {
  const { network, clock, random } = ports;
  const watch = (connection: Connection, opened: Opened): ConnectionHandler => {
    let isDoomed = false;
    const write = connection.write.bind(connection);
    connection.write = (frame) => {
      if (!isDoomed && isCommit(frame) && loses()) {
        isDoomed = true;
        if (random.below(2) === 0) clock.setTimer(millis(random.below(HANG_UP_MS)), () => connection.destroy());
      }
      return write(frame);
    };
    const handler = opened(connection);
    return {
      onData: (chunk) => (isDoomed ? connection.destroy() : handler.onData(chunk)),
      onDrain: () => handler.onDrain(),
      onClose: (reason, tlsFailure) => handler.onClose(isDoomed ? 'reset' : reason, tlsFailure),
    };
  };
  return {
    ...ports,
    network: {
      listen: (host, port, accept) => network.listen(host, port, accept),
      connect: (host, port, opened, failed) => network.connect(host, port, (made) => watch(made, opened), failed),
    },
  };
}
