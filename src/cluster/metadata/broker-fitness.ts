/** The predicates on a registered broker: whether it may lead, and whether it keeps its clients. */
import type { Broker } from './image.ts';

/** It may lead, vote and join an ISR. */
export function isLive(broker: Broker | undefined): broker is Broker {
  return broker !== undefined && !broker.fenced && !broker.leaving;
}

/** It keeps its clients. A node does so during its shutdown, but not while it is demoted. */
export function isServing(broker: { readonly fenced: boolean; readonly demotion?: unknown } | undefined): boolean {
  return broker?.fenced === false && broker.demotion === undefined;
}

export function isSound(broker: Broker | undefined): boolean {
  return isLive(broker) && isServing(broker);
}
