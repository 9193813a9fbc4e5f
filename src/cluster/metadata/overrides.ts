/** The record of which configs of a queue an operator has overridden. config-layers.ts has the rules. */
import type { flotilla } from '../../generated/metadata.js';
import type { Overridden, Topic } from './image.ts';

export interface OverridesSet {
  readonly kind: 'overrides-set';
  readonly topicId: string;
  readonly overridden: Overridden;
}

type Message = flotilla.metadata.OverriddenConfig.$Properties;

export function withOverridden({ overridden: _before, ...topic }: Topic, overridden: Overridden): Topic {
  return overridden.size === 0 ? topic : { ...topic, overridden };
}

export function writeOverridden(overridden: Overridden | undefined): Message[] {
  return [...(overridden ?? [])].map(([key, declared]) => ({ key, isDeclared: declared !== null, declared }));
}

export function readOverridden(messages: readonly Message[] | null | undefined): Overridden {
  return new Map(
    (messages ?? []).map(({ key, isDeclared, declared }) => [key ?? '', isDeclared === true ? (declared ?? '') : null]),
  );
}
