/** QueueControl: changes to a subscription, and to its messages. */
import { API_TABLE } from '../../../../kafka-wire/index.ts';
import type { Decoded } from '../../../../kafka-wire/index.ts';
import { OK, ok, queueError } from '../../../../queue/service/index.ts';
import type { QueueError, Queues, Result, StartPosition } from '../../../../queue/service/index.ts';
import { apiHandler, respond } from '../../server/index.ts';
import type { ApiHandler } from '../../server/index.ts';
import { NO_ERROR, outOfRange, sourceOf, statusOf } from './queue-responses.ts';
import type { QueueBroker } from './queue-responses.ts';

type Request = Decoded<typeof API_TABLE.queueControl.schema.request>;
type Action = (queues: Queues, request: Request) => Promise<Result<number | null>>;

function kick(state: 'buried' | 'delayed'): Action {
  return async (queues, request) =>
    outOfRange('maxMessages', request.maxMessages, 1, 0x7fff_ffff) ??
    queues.kick(sourceOf(request), { state, max: request.maxMessages });
}

const UNFINISHED = ['ready', 'delayed', 'buried', 'acquired'] as const;

const cancel: Action = async (queues, request) => {
  const { topic, group, partition, offset } = request;
  const states = request.action === 'cancel-running' ? UNFINISHED : undefined;
  const cancelled = await queues.cancel(sourceOf(request), { partition, offset }, states);
  if (cancelled.kind === 'ok') return ok(1);
  if (cancelled.code !== 'not-found') return cancelled;
  const known = group === '' ? queues.describe(topic) : await subscribed(queues, request);
  return known.kind === 'ok' ? ok(0) : known;
};

async function subscribed(queues: Queues, { topic, group }: Request): Promise<Result> {
  const groups = await queues.groups(topic);
  if (groups.kind === 'error') return groups;
  return groups.value.includes(group)
    ? OK
    : queueError('not-found', `group ${group} has no subscription to topic ${topic}`);
}

function subscribe(start: StartPosition): Action {
  return (queues, { topic, group, configs }) =>
    queues.subscribe({ topic, group }, start, Object.fromEntries(configs.map(({ name, value }) => [name, value])));
}

const configure: Action = async (queues, request) => {
  const known = await subscribed(queues, request);
  return known.kind === 'ok' ? subscribe('earliest')(queues, request) : known;
};

function misplacedConfigs({ action, configs }: Request): QueueError | null {
  const takesConfigs = action === 'configure' || action.startsWith('subscribe-');
  return configs.length === 0 || takesConfigs
    ? null
    : queueError('invalid', 'configs apply only to subscribe and configure');
}

const ACTIONS = new Map<string, Action>([
  ['purge', (queues, request) => queues.purge(sourceOf(request))],
  ['cancel', cancel],
  ['cancel-running', cancel],
  ['kick-buried', kick('buried')],
  ['kick-delayed', kick('delayed')],
  ['subscribe-earliest', subscribe('earliest')],
  ['subscribe-latest', subscribe('latest')],
  ['configure', configure],
  ['unsubscribe', (queues, { topic, group }) => queues.unsubscribe({ topic, group })],
]);

export function controlHandler(broker: QueueBroker): ApiHandler {
  return apiHandler(API_TABLE.queueControl, async (request, { caller }) => {
    const result =
      misplacedConfigs(request) ??
      (await ACTIONS.get(request.action)?.(broker.queues.as(caller, 'QueueControl'), request)) ??
      queueError('invalid', `action must be one of ${[...ACTIONS.keys()].join(', ')}`);
    return respond(
      result.kind === 'ok' ? { ...NO_ERROR, count: result.value ?? 0 } : statusOf(broker, request.topic, result),
    );
  });
}
