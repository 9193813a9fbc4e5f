/** Lets an offline command find out whether a node still runs. */
import { millis } from '../../raft/index.ts';
import type { Endpoint, Ports } from '../platform/ports/index.ts';

const PROBE_TIMEOUT = millis(2000);

export function isListening({ network, clock }: Ports, { host, port }: Endpoint): Promise<boolean> {
  return new Promise((resolve) => {
    const settle = (listening: boolean): void => {
      timer.cancel();
      resolve(listening);
    };
    const timer = clock.setTimer(PROBE_TIMEOUT, () => {
      dial.cancel();
      resolve(false);
    });
    const dial = network.connect(
      host,
      port,
      (connection) => {
        clock.defer(() => connection.destroy());
        settle(true);
        return { onData: () => undefined, onDrain: () => undefined, onClose: () => undefined };
      },
      () => settle(false),
    );
  });
}
