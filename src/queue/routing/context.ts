/** What routing needs from its node, and the calls that it makes to other nodes through the queue service's relay. */
import { millis } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import type { CommandPort } from '../../cluster/controller/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import type { IgnoredArgument } from '../../cluster/metadata/routing/index.ts';
import type { Ports } from '../../platform/ports/index.ts';
import type { Security } from '../../security/index.ts';
import type { QueueEngine } from '../index.ts';
import type { NodeQueues, Result } from '../service/index.ts';
import { timedOut } from '../service/relay/router.ts';

export interface RoutingContext {
  readonly self: NodeId;
  readonly incarnation: string;
  readonly ports: Pick<Ports, 'clock' | 'log' | 'crypto'>;
  readonly security: Security;
  readonly engine: QueueEngine;
  readonly queues: NodeQueues;
  readonly commands: CommandPort;
  readonly image: () => MetadataImage;
  readonly untilApplied: (applied: (image: MetadataImage) => boolean, timeoutMs: number) => Promise<boolean>;
  /** A client has set an option that has no effect. */
  readonly onIgnored: (ignored: IgnoredArgument & { readonly protocol: string; readonly resource: string }) => void;
  readonly sessionMs: number;
  /** When this node sent the last heartbeat that found it unfenced. The controller waits `sessionMs` from then. */
  readonly heardAt: () => number;
}

export const RETRY_MS = 20;
/** Timers are set again after this long, because a longer delay would overflow. */
export const TIMER_MAX_MS = 3_600_000;

export type NodeCall<Request, Response> = (
  node: NodeId,
  request: Request,
  timeoutMs: number,
) => Promise<Result<Response>>;

/** Registers a method and returns the function that calls it on a node. A call is not retried. */
export function defineNodeCall<Request, Response>(
  { queues: { relay }, ports: { clock } }: RoutingContext,
  method: string,
  handler: (request: Request) => Result<Response> | Promise<Result<Response>>,
): NodeCall<Request, Response> {
  relay.serveNode(method, (request: Request, stream) => void Promise.resolve(handler(request)).then(stream.end));
  return (node, request, timeoutMs) =>
    new Promise((resolve) => {
      const timer = clock.setTimer(millis(timeoutMs), () => {
        stream.abort();
        resolve(timedOut(timeoutMs, `node ${node} did not respond`));
      });
      const stream = relay.open(node, method, { topicId: '', partition: 0 }, request, {
        onMessage: () => undefined,
        onEnd: (result) => {
          timer.cancel();
          resolve(result as Result<Response>);
        },
      });
    });
}

export function isServing(image: MetadataImage, node: NodeId): boolean {
  return image.brokers.get(node)?.fenced === false;
}
