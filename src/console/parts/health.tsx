/** Shows the health that the node reports, and says when the page shows only the last known state. */
import type { VNode } from 'preact';
import type { Api } from '../state/api.ts';
import { visible } from '../state/format.ts';
import { connected, knownNodes, staleness } from '../state/live.ts';
import { usePlace } from '../state/router.ts';
import { useStore } from '../state/store.ts';
import { Badge, Notice } from './basics.tsx';

type Health = Api<'Cluster'>['health'];

const TONES = { healthy: 'ok', degraded: 'warn', unavailable: 'bad', unknown: 'plain' } as const;
const UNKNOWN: Health = { state: 'unknown', reasons: [] };

/** Why the page may be out of date, as the rest of a sentence about the serving node. Null if it is current. */
export function useOutdated(): string | null {
  const [isConnected, reason] = [useStore(connected), useStore(staleness)];
  return isConnected ? (reason?.replace(/^this node /, '') ?? null) : 'is not responding';
}

/** The banner gives the reason for `unknown`. */
function useCurrent(health: Health): Health {
  return useOutdated() === null && health.state !== 'unknown' ? health : UNKNOWN;
}

export function HealthBadge({ of = UNKNOWN }: { of: Health | undefined }): VNode {
  const { state } = useCurrent(of);
  return <Badge tone={TONES[state]}>{state}</Badge>;
}

/** For a table. */
export function HealthCell({ of }: { of: Health }): VNode {
  const { reasons } = useCurrent(of);
  return (
    <div>
      <HealthBadge of={of} />
      {reasons.length > 0 && <small class="wrap reasons">{visible(reasons.join('\n'))}</small>}
    </div>
  );
}

export function HealthNotice({ of }: { of: Health }): VNode | null {
  const { state, reasons } = useCurrent(of);
  return reasons.length === 0 ? null : <Notice tone={TONES[state]}>{visible(reasons.join(' · '))}</Notice>;
}

export function LastKnownState({ node: self }: { node: number }): VNode | null {
  const reason = useOutdated();
  const others = useStore(knownNodes).filter(({ node }) => node !== self);
  const isChaos = usePlace().segments[0] === 'chaos';
  if (reason === null) return null;
  return (
    <div class="notice bad banner" role="status" aria-label="Last known state">
      <span>
        <b>Last known state.</b> Node {self}, which serves this page, {reason}.{' '}
        {isChaos ? 'This panel does not depend on it.' : 'What you see may be out of date.'}
      </span>
      {others.map(({ node, admin }) => (
        <a key={node} href={`${location.protocol}//${admin}/${location.hash}`}>
          Open on node {node}
        </a>
      ))}
    </div>
  );
}
