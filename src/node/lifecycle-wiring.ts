/** Connects the broker's registration, heartbeats and health to the node's serving state. */
import { HEAP_SHORT_STATE_BYTES } from '../cluster/memory/index.ts';
import { FeatureLevel } from '../platform/feature-level/index.ts';
import { millis } from '../../raft/index.ts';
import { SMALL_WRITE_BYTES } from '../../storage/index.ts';
import { BrokerLifecycle } from '../cluster/controller/index.ts';
import type { BrokerLife, LifecycleState } from '../cluster/controller/index.ts';
import { NodeServing } from '../cluster/serving/index.ts';
import type { ServingSources } from '../cluster/serving/index.ts';
import { isLowOnSpace, REQUEST_TIMEOUT } from '../partition/index.ts';
import type { Needs } from './builder-context.ts';
import { registration } from './controller-wiring.ts';
import type { NodeParts } from './node-parts.ts';

/** Between heartbeats while something is being waited for: what a start or a shutdown costs. */
const EAGER_INTERVAL = millis(5);

export function makeServing(parts: Needs, self: BrokerLife): NodeServing {
  const { config, ports } = parts.options;
  const onChange = (): void => {
    parts.later.updateGate();
    if (parts.later.serving.hasStarted && !parts.later.stopped) parts.options.onReady();
  };
  const sources: ServingSources = {
    get lifecycle() {
      return parts.later.lifecycle;
    },
    get health() {
      return parts.later.health;
    },
    image: () => parts.image(),
  };
  return new NodeServing(sources, { self, clock: ports.clock, sessionMs: config.timing.brokerSession, onChange });
}

export function makeLifecycle(
  parts: Needs<'client' | 'rpc' | 'found' | 'hosting' | 'failed' | 'quorums' | 'memory'>,
): BrokerLifecycle {
  const { config, ports, store, incarnation } = parts.options;
  return new BrokerLifecycle(
    {
      registration: registration(config, store, incarnation, parts.memory.stateBytes),
      stateBytes: () =>
        parts.memory.isHeapShort && parts.image().featureLevel >= FeatureLevel.V10 ? HEAP_SHORT_STATE_BYTES : undefined,
      loweredLimits() {
        const limits = parts.memory.recount();
        return parts.image().featureLevel >= FeatureLevel.V10 ? limits : undefined;
      },
      client: parts.client,
      clock: ports.clock,
      sink: ports.log,
      found: () => parts.found.replicas(),
      persistIncarnation: (kind, life) => store.setIncarnation(kind, life),
      image: () => parts.image(),
      ready: () => parts.hosting.opening === 0 && !ports.clock.isProvisional,
      hasUncheckedLogs: () => parts.found.hasUnchecked && (parts.hosting.unchecked > 0 || parts.failed.hasUnreported),
      space: {
        isLow: () => isLowOnSpace(store, parts.hosting),
        isFull: () => store.status().isFull,
        isAtFloor: () => !store.space.admits('decision', SMALL_WRITE_BYTES),
        onLowNodes: (nodes, full, atFloor) => {
          // A node that is low itself knows better how much each of its queues needs.
          const sends = nodes.includes(config.node) ? [] : nodes;
          parts.later.withoutSpace.note({ sends, copy: full, records: full, decision: atFloor }, ports.clock.now());
          parts.later.lowOnSpace = nodes;
          parts.quorums.handover.onLowSpace(nodes);
        },
      },
      onState: (state) => onLifecycle(parts.later, state),
      onInsecure: (message) => parts.options.onEnd({ kind: 'insecure', message }),
    },
    {
      heartbeatInterval: millis(config.timing.brokerSession / 4),
      eagerInterval: EAGER_INTERVAL,
      requestTimeout: millis(REQUEST_TIMEOUT + parts.rpc.allowanceMs),
    },
  );
}

function onLifecycle(parts: NodeParts, state: LifecycleState): void {
  parts.options.ports.log.log('info', 'broker state', { state });
  parts.serving.onLifecycle();
  if (state === 'serving') parts.discovery.stop();
  if (state === 'serving') parts.scrub.start();
  if (state === 'serving')
    void Promise.all([parts.queueEngine.openIfPresent(), parts.operations.traces.openIfPresent()]);
  if (state === 'superseded') parts.options.onEnd({ kind: 'superseded' });
}

export function onHealth(parts: NodeParts): void {
  parts.updateGate();
  if (parts.serving.admission.handsOver) parts.quorums.handover.giveWay();
}
