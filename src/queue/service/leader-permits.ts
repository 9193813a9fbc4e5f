/** Carries the permits of rate and concurrency limits between the leader of partition 0 and the other leaders of a subscription. */
import { hasFields, isCount } from '../../replication/rpc/index.ts';
import { LEDGER_PARTITION } from '../engine/flow/index.ts';
import type { PermitHello, PermitRelay, PermitReport } from '../engine/flow/index.ts';
import type { QueueEngine, Subscription } from '../engine/index.ts';
import { LEADERSHIP_LOST } from './leader-calls.ts';
import { Attachment } from './relay/router.ts';
import type { LeaderMethod, Router } from './relay/router.ts';
import { queueError } from './result.ts';

interface PermitRequest extends PermitHello {
  readonly group: string;
}

const isReport = hasFields({
  received: isCount,
  slots: isCount,
  pending: isCount,
  delivered: isCount,
  returned: isCount,
  wanted: isCount,
});

/** Its events are grants. */
const PERMITS: LeaderMethod<PermitRequest, PermitReport, number> = {
  name: 'permits',
  isRequest: hasFields({ partition: isCount, term: isCount, logEnd: isCount }),
};
const NO_LEDGER = queueError('unavailable', 'partition 0 does not serve the limits of this subscription yet');

function relayOf(router: Router, { partition, group }: Subscription): PermitRelay {
  const target = { topicId: partition.id.topicId, partition: LEDGER_PARTITION };
  return (holder) => {
    const attachment = new Attachment(router, PERMITS, target, {
      request: (): PermitRequest => ({ ...holder.onOpen(), group }),
      onMessage: (count) => holder.onGrant(count),
      onInterrupted: () => holder.onBroken(),
      onEnd: () => holder.onBroken(),
    });
    return { report: (report) => attachment.send(report), close: () => attachment.stop() };
  };
}

export function relayPermits(router: Router, engine: QueueEngine): void {
  engine.onSubscription((subscription) => {
    if (subscription.partition.id.index !== LEDGER_PARTITION) subscription.flow.useRelay(relayOf(router, subscription));
  });
  router.serve(PERMITS, (partition, { group, ...hello }, stream) => {
    const link = engine
      .leader(partition)
      ?.subscription(group)
      ?.flow.join(hello, { onGrant: (count) => stream.send(count), onBroken: () => stream.end(LEADERSHIP_LOST) });
    if (link == null) return NO_LEDGER;
    return {
      onMessage: (report) => {
        if (isReport(report)) return link.report(report);
        link.close();
        stream.end(queueError('invalid', 'malformed permit report'));
      },
      onAbort: () => link.close(),
    };
  });
}
