/** The queue or topic that a dynamic terminus asks for. It ends with its link. */
import { keyOf } from '../../../queue/activemq/index.ts';
import { destinationAddress, kindOf, queueAddress } from './addresses.ts';
import type { Composite } from './codec/composites.ts';
import { numberOf, textOf, typedOf } from './codec/values.ts';
import type { Fault } from './codec/values.ts';
import type { SessionContext } from './context.ts';
import { faultOf, unsupported } from './faults.ts';

export interface TemporaryNode {
  readonly address: string;
  /** To be deleted with the link. */
  readonly queue: string;
}

const DELETE_ON_CLOSE = { code: 0x2b, name: 'amqp:delete-on-close:list' };

export async function createNode(
  { session, node, isJms }: SessionContext,
  { capabilities, dynamicNodeProperties }: Composite<'source'> | Composite<'target'>,
): Promise<TemporaryNode | Fault> {
  const policy = typedOf(dynamicNodeProperties?.get('lifetime-policy'));
  const descriptor = policy?.type === 'described' ? policy.descriptor : null;
  if (policy !== null && numberOf(descriptor) !== DELETE_ON_CLOSE.code && textOf(descriptor) !== DELETE_ON_CLOSE.name)
    return unsupported('a lifetime policy other than delete-on-close');
  const kind = kindOf(capabilities);
  const isTopic = kind === 'topic' || kind === 'temp-topic';
  const topic = isTopic
    ? ({ kind: 'temp-topic', name: node.security.crypto.randomBytes(16).toString('hex') } as const)
    : null;
  const declared = await session.declareQueue({
    name: topic === null ? '' : keyOf(topic),
    durable: false,
    exclusive: true,
  });
  if (declared.kind === 'error') return faultOf(declared);
  const queue = declared.value.name;
  if (topic !== null) return { address: destinationAddress(topic), queue };
  return { address: isJms ? queue : queueAddress(queue), queue };
}
