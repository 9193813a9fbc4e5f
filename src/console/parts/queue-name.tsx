/** Shows a queue or topic by its own name and virtual host. Links and requests use the stored name. */
import type { VNode } from 'preact';
import type { Query } from '../state/api.ts';
import { clipped, visible } from '../state/format.ts';
import { link } from '../state/router.ts';
import { Badge } from './basics.tsx';

export interface Named {
  readonly topic: string;
  readonly displayName: string;
  readonly vhost: string;
}

export function labelOf({ displayName, vhost }: Named): string {
  return vhost === '/' ? displayName : `${displayName} in ${vhost}`;
}

/** Nothing for the default virtual host. */
export function VhostBadge({ vhost }: Pick<Named, 'vhost'>): VNode | null {
  if (vhost === '/') return null;
  return (
    <Badge title="Virtual host">
      vhost <bdi>{clipped(vhost, 40)}</bdi>
    </Badge>
  );
}

export function QueueLink({
  of,
  to = 'queues',
  tab,
  query,
}: {
  of: Named;
  to?: string;
  tab?: string;
  query?: Query;
}): VNode {
  return (
    <>
      <a class="name" href={link([to, of.topic, ...(tab === undefined ? [] : [tab])], query)} title={of.topic}>
        <bdi>{visible(of.displayName)}</bdi>
      </a>{' '}
      <VhostBadge vhost={of.vhost} />
    </>
  );
}

/** The badges of a heading. Kafka clients and ACLs know a queue by its stored name. */
export function NameBadges({ of }: { of: Named }): VNode {
  return (
    <>
      <VhostBadge vhost={of.vhost} />
      {of.topic !== of.displayName && (
        <Badge title="Its name in ACLs, metrics, the HTTP API and Kafka clients">topic {clipped(of.topic, 60)}</Badge>
      )}
    </>
  );
}
