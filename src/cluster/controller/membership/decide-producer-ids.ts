/** Hands out producer ids to brokers in blocks, so that a new producer seldom has to wait for the controller. */
import { IMPORTED_PRODUCER_MIN } from '../../../../storage/batch/index.ts';
import type { MetadataImage } from '../../metadata/index.ts';
import { lifeFields } from '../commands/broker-reports.ts';
import type { BrokerLife } from '../commands/broker-reports.ts';
import type { Decision } from '../commands/decision.ts';
import type { BrokerEntry } from '../commands/entry.ts';
import { done, refusal } from '../commands/refusal.ts';
import type { ItemResult } from '../commands/refusal.ts';
import { livingBroker } from './decide-broker.ts';

/** Producer ids that a broker gets at a time, as in Kafka. */
export const PRODUCER_ID_BLOCK = 1000;

export interface AllocateProducerIds extends BrokerLife {
  readonly kind: 'allocate-producer-ids';
}

type ProducerIdsAnswer = ItemResult<{ readonly first: number; readonly count: number }>;

export const ALLOCATE_PRODUCER_IDS: BrokerEntry<AllocateProducerIds, ProducerIdsAnswer> = {
  sender: 'broker',
  fields: lifeFields,
  decide: decideAllocateProducerIds,
};

function decideAllocateProducerIds(image: MetadataImage, command: AllocateProducerIds): Decision<ProducerIdsAnswer> {
  const found = livingBroker(image, command);
  if (found.kind === 'refused') return { records: [], answer: found };
  const first = image.nextProducerId;
  const next = first + PRODUCER_ID_BLOCK;
  if (next > IMPORTED_PRODUCER_MIN) {
    const refused = refusal('producer-ids-exhausted', 'producer ids are exhausted');
    return { records: [], answer: { kind: 'refused', refusal: refused } };
  }
  const { node, incarnation } = command;
  return {
    records: [{ kind: 'producer-ids-allocated', node, incarnation, next }],
    answer: done({ first, count: PRODUCER_ID_BLOCK }),
  };
}
