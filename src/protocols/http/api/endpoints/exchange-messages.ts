/** The endpoint that publishes to an exchange, with the routing and permissions of an AMQP publish. */
import { Type } from '@sinclair/typebox';
import { findExchange } from '../../../../cluster/metadata/routing/index.ts';
import { HEADERS, textHeader } from '../../../../message/index.ts';
import { recordFromJson } from '../../../../operations/index.ts';
import { ok } from '../../../../queue/service/index.ts';
import { onCluster } from '../../route.ts';
import { ApiError } from '../api-error.ts';
import { endpoint } from '../endpoint.ts';
import { QUEUE_STATUS, queuesOf, valueOf } from '../queue-calls.ts';
import { inSession } from '../routing-calls.ts';
import { Duration, input, NewRoutedMessages, Routed, Vhost } from '../schemas/index.ts';
import { milliseconds } from './messages.ts';
import { parseEach, rawRecord } from './records.ts';

/** A path cannot hold its real name, which is empty. */
const DEFAULT_EXCHANGE = 'amq.default';

export const EXCHANGE_PUBLISH = endpoint({
  method: 'POST',
  path: '/exchanges/:exchange/messages',
  summary: 'Publish messages to an exchange',
  requires: onCluster('describe'),
  needs: 'describe on the cluster, and what an AMQP client needs for it',
  query: input({
    vhost: Vhost,
    routingKey: Type.String({ default: '' }),
    delay: Type.Optional(Duration),
    ttl: Type.Optional(Duration),
  }),
  body: NewRoutedMessages,
  rawBody: rawRecord,
  returns: Routed,
  async handle(call) {
    const { vhost, routingKey, delay, ttl } = call.query;
    const exchange = call.param('exchange') === DEFAULT_EXCHANGE ? '' : call.param('exchange');
    const delayMs = delay === undefined ? undefined : milliseconds('delay', delay);
    const ttlMs = ttl === undefined ? undefined : milliseconds('ttl', ttl);
    // A delayed exchange routes a message when it is due. Elsewhere it is routed now, and waits in its queues.
    const isHeld = findExchange(call.node.image().routing, vhost, exchange)?.type === 'x-delayed-message';
    const delayHeaders = isHeld || delayMs === undefined ? [] : [textHeader(HEADERS.delay, delayMs)];
    const messages = parseEach('records', call.body.records, recordFromJson).map(({ key, value, headers = [] }) => ({
      ...{ exchange, routingKey, key, value, ttlMs, delayMs: isHeld ? delayMs : undefined },
      headers: [...delayHeaders, ...headers],
    }));
    const bytes = messages
      .flatMap((message) => [message, ...message.headers])
      .reduce((sum, { key, value }) => sum + (key?.length ?? 0) + (value?.length ?? 0), 0);
    await queuesOf(call, ['producer_byte_rate', bytes]);
    const outcomes = valueOf(
      await inSession(call, vhost, async (session) =>
        ok(await Promise.all(messages.map((each) => session.publish(each)))),
      ),
    );
    if (call.request.connection !== undefined) call.request.connection.published += messages.length;
    const results = outcomes.map((each) => (each.kind === 'ok' ? each.value : each.code));
    const failed = outcomes.find((each) => each.kind === 'error');
    if (failed !== undefined) throw new ApiError(QUEUE_STATUS[failed.code], failed.message, { results });
    return { results };
  },
});
