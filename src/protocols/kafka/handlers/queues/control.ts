/** QueueControl: changes to a subscription, and to its messages. */
import { API_TABLE } from '../../../../kafka-wire/index.ts';
import type { Decoded } from '../../../../kafka-wire/index.ts';
import type { Operations } from '../../../../queue/operations/index.ts';
import { findTopic, OK, ok, queueError } from '../../../../queue/service/index.ts';
import type { QueueError, Result, StartPosition } from '../../../../queue/service/index.ts';
import { apiHandler, respond } from '../../server/index.ts';
import type { ApiHandler } from '../../server/index.ts';
import { NO_ERROR, outOfRange, sourceOf, statusOf } from './queue-responses.ts';
import type { QueueBroker } from './queue-responses.ts';

type Request = Decoded<typeof API_TABLE.queueControl.schema.request>;
type Action = (operations: Operations, request: Request, broker: QueueBroker) => Promise<Result<unknown>>;

function kick(state: 'buried' | 'delayed'): Action {
  return async (operations, request) =>
    outOfRange('maxMessages', request.maxMessages, 1, 0x7fff_ffff) ??
    operations.run('kick', sourceOf(request), { state, max: request.maxMessages });
}

const UNFINISHED = ['ready', 'delayed', 'buried', 'waiting', 'acquired'] as const;

const cancel: Action = async (operations, request, broker) => {
  const { topic, group, partition, offset } = request;
  const states = request.action === 'cancel-running' ? UNFINISHED : undefined;
  const cancelled = await operations.run('cancel', sourceOf(request), { partition, offset, states });
  if (cancelled.kind === 'ok') return ok(1);
  if (cancelled.code !== 'not-found') return cancelled;
  const known = group === '' ? findTopic(broker.image(), topic) : await subscribed(operations, request);
  return known.kind === 'ok' ? ok(0) : known;
};

async function subscribed(operations: Operations, { topic, group }: Request): Promise<Result> {
  const groups = await operations.run('groups', { topic });
  if (groups.kind === 'error') return groups;
  return groups.value.includes(group)
    ? OK
    : queueError('not-found', `group ${group} has no subscription to topic ${topic}`);
}

function subscribe(start: StartPosition, mustExist = false): Action {
  return (operations, { topic, group, configs }) =>
    operations.run(
      'subscribe',
      { topic, group },
      { start, mustExist, configs: Object.fromEntries(configs.map(({ name, value }) => [name, value])) },
    );
}

function misplacedConfigs({ action, configs }: Request): QueueError | null {
  const takesConfigs = action === 'configure' || action.startsWith('subscribe-');
  return configs.length === 0 || takesConfigs
    ? null
    : queueError('invalid', 'configs apply only to subscribe and configure');
}

const ACTIONS = new Map<string, Action>([
  ['purge', (operations, request) => operations.run('purge', sourceOf(request))],
  ['cancel', cancel],
  ['cancel-running', cancel],
  ['kick-buried', kick('buried')],
  ['kick-delayed', kick('delayed')],
  ['subscribe-earliest', subscribe('earliest')],
  ['subscribe-latest', subscribe('latest')],
  ['configure', subscribe('earliest', true)],
  ['unsubscribe', (operations, { topic, group }) => operations.run('unsubscribe', { topic, group })],
]);

export function controlHandler(broker: QueueBroker): ApiHandler {
  return apiHandler(API_TABLE.queueControl, async (request, { caller }) => {
    const result =
      misplacedConfigs(request) ??
      (await ACTIONS.get(request.action)?.(broker.operations.as(caller, 'QueueControl'), request, broker)) ??
      queueError('invalid', `action must be one of ${[...ACTIONS.keys()].join(', ')}`);
    return respond(
      result.kind === 'ok'
        ? { ...NO_ERROR, count: typeof result.value === 'number' ? result.value : 0 }
        : statusOf(broker, request.topic, result),
    );
  });
}
