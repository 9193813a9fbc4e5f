/** Serves the controller's methods. A broker speaks only for itself: a command must name the incarnation that sent it. */
import type { Rpc } from '../../../replication/rpc/index.ts';
import type { Controller } from '../controller.ts';
import type { BrokerLife } from './broker-reports.ts';
import { CONTROLLER_METHODS } from './controller-codec.ts';

/** @param isTrusted whether a node may forward its clients' commands. If not, it retries as if there were no controller. */
export function serveController(
  rpc: Pick<Rpc, 'serve'>,
  controller: Pick<Controller, 'submit'>,
  isTrusted: (sender: BrokerLife) => boolean = () => true,
): void {
  for (const method of CONTROLLER_METHODS)
    rpc.serve(method, (command, { node, incarnation }) => {
      if ('incarnation' in command && (command.node !== node || command.incarnation !== incarnation))
        throw new Error(`${command.kind} names a different incarnation than its sender ${node}/${incarnation}`);
      if (!('incarnation' in command) && !isTrusted({ node, incarnation }))
        return { kind: 'not-controller', controller: null } as const;
      return controller.submit(command);
    });
}
