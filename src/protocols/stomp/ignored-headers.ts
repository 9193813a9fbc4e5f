/**
 * Finds the headers of a frame that have no effect here, for the log and `flotilla doctor`. Clients send headers meant for several
 * brokers, and an ERROR would close their connection. docs/reference/stomp.md has the tables.
 */
import { namesRabbitMq } from './destination.ts';
import { wholeNumber } from './frame.ts';
import type { ClientCommand, Frame } from './frame.ts';
import { asksDurable, isShared, QUEUE_ARGUMENTS } from './rabbitmq-headers.ts';
import { PREFETCH_MAX } from './subscription-request.ts';

export type Ignored = readonly [header: string, effect: string];

/** What happens instead, or null if that is what the header asks for. */
type Rule = (value: string, frame: Frame) => string | null;

const NONE: readonly Ignored[] = [];
const UNKNOWN = 'the frame is executed without it';
const NOT_DELAYED = 'the message is not delayed; use AMQ_SCHEDULED_DELAY';
const PASSED_ON = 'it is passed on like any other header';

const honoured: Rule = () => null;
const always =
  (effect: string): Rule =>
  () =>
    effect;
const unless =
  (harmless: string, effect: string): Rule =>
  (value) =>
    value.toLowerCase() === harmless ? null : effect;
const each = (names: string, rule: Rule): [string, Rule][] => names.split(/\s+/).map((name) => [name, rule]);
const isTopic = ({ headers }: Frame): boolean => headers.get('destination')?.trim().startsWith('/topic/') === true;
const isPrivateTopic = (frame: Frame): boolean => isTopic(frame) && !frame.headers.has('activemq.subscriptionName');
const isExchange = ({ headers }: Frame): boolean =>
  headers.get('destination')?.trim().startsWith('/exchange/') === true;
const onRabbitMq =
  (effect: string): Rule =>
  (_value, { headers }) =>
    namesRabbitMq(headers.get('destination')) ? null : effect;

/** RabbitMQ's headers that declare a queue. */
const DECLARATION: [string, Rule][] = [
  ...each(
    `x-dead-letter-exchange x-dead-letter-routing-key x-expires x-max-length x-max-length-bytes x-max-priority x-message-ttl
    x-overflow x-queue-name x-queue-type x-max-age x-stream-max-segment-size-bytes x-stream-filter-size-bytes`,
    always("the queue keeps its own policy; set it with the queue's configs"),
  ),
  [
    'auto-delete',
    (value, frame) =>
      (value === 'true') === isPrivateTopic(frame) ? null : 'the destination decides how long a queue lives',
  ],
  [
    'exclusive',
    (value, frame) =>
      value !== 'true' || isTopic(frame) ? null : 'other connections can use the queue; use /temp-queue/',
  ],
];

const prefetch: Rule = (value) => (Number(value) > PREFETCH_MAX ? `the prefetch is lowered to ${PREFETCH_MAX}` : null);

/** Other headers of SEND are the application's own. */
const SEND: ReadonlyMap<string, Rule> = new Map([
  ...DECLARATION.filter(([name]) => name.startsWith('x-')),
  ...each(
    'auto-delete exclusive',
    unless('false', 'the destination decides how long a queue lives, and who can use it'),
  ),
  ['expiration', onRabbitMq('the message does not expire; use expires')],
  ['x-delay', onRabbitMq(NOT_DELAYED)],
  ...each('AMQ_SCHEDULED_TIME _AMQ_SCHED_DELIVERY', always(NOT_DELAYED)),
  ...each('user-id JMSXUserID', always('it is passed on without being compared with the login')),
  ...each('AMQ_SCHEDULER_ACTION _AMQ_DUPL_ID _AMQ_GROUP_ID _AMQ_LVQ_NAME destination-type', always(PASSED_ON)),
  ...each('amqp-message-id x-stream-filter-value', always(PASSED_ON)),
  [
    'amq-msg-type',
    (value) => (value === 'text' || value === 'bytes' ? null : 'content-length decides between text and bytes'),
  ],
  [
    'timestamp',
    (value) =>
      wholeNumber(value, Number.MAX_SAFE_INTEGER) === null ? 'the message gets the time of its arrival' : null,
  ],
]);

const rules = (names: string, ...others: [string, Rule][]): ReadonlyMap<string, Rule> =>
  new Map([...each(`receipt content-length content-type ${names}`.trim(), honoured), ...others]);

const CONNECT = rules('accept-version host login passcode heart-beat client-id request-id');
const TRANSACTION = rules('transaction');
const SETTLEMENT = 'id message-id subscription transaction';

const RULES: Readonly<Record<Exclude<ClientCommand, 'SEND'>, ReadonlyMap<string, Rule>>> = {
  CONNECT,
  STOMP: CONNECT,
  DISCONNECT: rules(''),
  SUBSCRIBE: rules(
    'id destination ack selector activemq.selector activemq.subscriptionName activemq.exclusive',
    ...DECLARATION,
    ...each('activemq.prefetchSize prefetch-count', prefetch),
    ...each('activemq.priority x-priority', (value, frame) =>
      /^-?\d{1,9}$/.test(value) && (!isTopic(frame) || Number(value) === 0)
        ? null
        : 'the subscriber has the default priority',
    ),
    [
      'activemq.maximumPendingMessageLimit',
      (value, frame) =>
        value === '0' || (isPrivateTopic(frame) && wholeNumber(value, Infinity) !== null)
          ? null
          : 'no message is dropped for this limit',
    ],
    ['activemq.dispatchAsync', honoured],
    [
      'persistent',
      (value, frame) =>
        value === 'true' && isPrivateTopic(frame)
          ? 'the subscription is not durable; use activemq.subscriptionName'
          : null,
    ],
    // `true` is refused, except for `durable` on RabbitMQ's destinations.
    ...each(
      'browser activemq.browser activemq.noLocal no-local activemq.retroactive durable',
      unless('false', UNKNOWN),
    ),
  ),
  UNSUBSCRIBE: rules('id destination activemq.subscriptionName'),
  ACK: rules(SETTLEMENT),
  NACK: rules(SETTLEMENT, [
    'requeue',
    (value) => (/^(true|false)$/i.test(value) ? null : 'it is neither true nor false, so the default applies'),
  ]),
  BEGIN: TRANSACTION,
  COMMIT: TRANSACTION,
  ABORT: TRANSACTION,
};

/** A subscription to an exchange declares its queue. */
const SUBSCRIBE_TO_EXCHANGE: ReadonlyMap<string, Rule> = new Map([
  ...RULES.SUBSCRIBE,
  ...each(`x-queue-name ${QUEUE_ARGUMENTS.join(' ')}`, honoured),
  ...each('durable persistent', (_value, frame) =>
    asksDurable(frame) && !isShared(frame) ? 'the queue ends with its connection; add exclusive:false' : null,
  ),
  ...each('exclusive auto-delete', (value) =>
    /^(true|false)$/i.test(value) ? null : 'it is neither true nor false, so it is true',
  ),
]);

function rulesOf(frame: Frame): ReadonlyMap<string, Rule> {
  if (frame.command === 'SEND') return SEND;
  return frame.command === 'SUBSCRIBE' && isExchange(frame) ? SUBSCRIBE_TO_EXCHANGE : RULES[frame.command];
}

export function ignoredHeaders(frame: Frame): readonly Ignored[] {
  const [known, otherwise] = [rulesOf(frame), frame.command === 'SEND' ? null : UNKNOWN];
  let ignored = NONE;
  for (const [name, value] of frame.headers) {
    const rule = known.get(name);
    const effect = rule === undefined ? otherwise : rule(value, frame);
    if (effect !== null) ignored = [...ignored, [name, effect]];
  }
  return ignored;
}
