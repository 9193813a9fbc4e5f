/** Opens and closes the queue protocols' ports as the node's state requires. The Kafka and HTTP ports always stay open. */
import type { Serving } from '../cluster/serving/index.ts';
import type { LogSink } from '../platform/ports/index.ts';
import type { ProtocolServer } from '../protocols/index.ts';

/** Returns the function to call when the state may have changed. */
export function protocolGate(
  serving: Serving,
  servers: Readonly<Record<string, ProtocolServer>>,
  log: LogSink,
  onChange: (isOpen: boolean) => void,
): () => void {
  let wasOpen = true;
  return () => {
    const isOpen = serving.admission.queueClients !== 'disconnect';
    if (isOpen === wasOpen) return;
    wasOpen = isOpen;
    onChange(isOpen);
    for (const [protocol, server] of Object.entries(servers)) {
      if (server.setAvailable === undefined) continue;
      if (!isOpen) log.log('warn', 'closing client connections while this node is fenced or demoted', { protocol });
      server.setAvailable(isOpen);
    }
  };
}
