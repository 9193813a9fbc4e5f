/** Why a node that cannot listen does not start, and what to do about it. */
import type { ListenError } from '../platform/ports/index.ts';

/** @param settings which ports are meant, such as `kafka.port, peer.port` */
export function listenRefusal(
  error: ListenError,
  settings: string,
): { readonly message: string; readonly next: string } {
  const { address, kind } = error;
  const message = `cannot listen on ${address}: ${kind === 'in-use' ? 'the port is in use' : error.message}`;
  switch (kind) {
    case 'handles':
      return { message, next: 'raise the open file limit (ulimit -n)' };
    case 'unavailable':
      return { message, next: 'choose an address of this machine (host)' };
    case 'denied':
      return { message, next: `choose other ports, above 1023 (${settings})` };
    case 'in-use':
      return {
        message,
        next:
          `\`flotilla up --base-port 0\` starts a local cluster on free ports.\n` +
          `Otherwise stop the process that uses this port, or change the node's ports (${settings}).`,
      };
  }
}
