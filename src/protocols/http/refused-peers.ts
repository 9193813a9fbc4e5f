/** The warnings about processes that call with the id of another node, for the status and `doctor`. */
import { formatAddress } from '../../platform/ports/index.ts';
import type { ObservedNode } from './observed-node.ts';

/** The caller chooses its address and directory id. */
const TEXT_MAX = 300;

export function refusedPeers({
  transport,
}: Pick<ObservedNode, 'transport'>): readonly { readonly message: string; readonly fix: string }[] {
  return transport.refusedPeers().map(({ node, directory, address, isFinal }) => {
    const caller = `${formatAddress(address).slice(0, TEXT_MAX)} with directory ${directory.slice(0, TEXT_MAX)}`;
    return isFinal
      ? {
          message: `a former node ${node} at ${caller} was refused, because it was replaced after a recovery`,
          fix: 'it exits by itself: keep it from being restarted',
        }
      : {
          message: `a second node ${node} at ${caller} is refused while the registered one runs`,
          fix: 'stop it, or it takes over when the registered one stops',
        };
  });
}

export function refusedPeerLines(node: Pick<ObservedNode, 'transport'>): readonly string[] {
  return refusedPeers(node).map(({ message, fix }) => `${message}; ${fix}`);
}
