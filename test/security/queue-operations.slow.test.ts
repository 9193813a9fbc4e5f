/** Every queue operation, on both ports, for each kind of user. */
import { beforeAll, expect, it } from 'vitest';
import { OPERATIONS } from '../../src/queue/operations/index.ts';
import { portsOf, REQUESTS, startOperationRig, USERS } from './operation-rig.ts';

let rig;
beforeAll(async () => {
  rig = await startOperationRig();
});

/** Leaves out what depends on the time or on earlier requests. */
function outline({ status, error, body }) {
  const fields = Object.entries(body)
    .filter(([key]) => !/At$|^topicId$|^instance$|^knownFrom$/.test(key))
    .map(([key, value]) => `${key}=${Array.isArray(value) ? `[${value.length}]` : JSON.stringify(value)}`);
  return `${status} ${error ?? fields.join(' ')}`
    .replaceAll(/\bq\d+/g, 'q')
    .replaceAll(/"timestamp":\d+,/g, '')
    .trim();
}

it('responds as recorded when it allows, denies and is fenced', async () => {
  let text = '';
  for (const [name, { groups }] of Object.entries(REQUESTS))
    for (const group of groups)
      for (const port of portsOf(name))
        for (const kind of ['admin', 'stranger', ...(group === '' ? [] : ['outsider', 'subscriber']), 'fenced']) {
          const isFenced = kind === 'fenced';
          const response = await rig.send(name, port, isFenced ? 'admin' : kind, group, { isFenced });
          text += `${name} ${group || '-'} ${port} ${kind}: ${outline(response)} (audit: ${response.audit.length})\n`;
        }
  await expect(text).toMatchFileSnapshot('queue-operations.txt');
});

it('has a request for every operation of the table', () => {
  expect(Object.keys(REQUESTS).sort()).toEqual(Object.keys(OPERATIONS).sort());
});

function isPermitted(user, { topic, group, topicWithGroup = topic, also, ...limits }, hasGroup) {
  const withoutVhostGrants = limits.withoutVhostGrants ?? limits.withoutVhostGrantsFor?.({ state: 'delayed' });
  const has = (action, type) =>
    USERS[user].some((grant) => {
      const [operation, on] = grant.split(' ');
      if (on === 'vhost')
        return type === 'topic' && !withoutVhostGrants && ['describe', 'read', 'purge'].includes(action);
      return on === type && (operation === 'all' || operation === action || action === 'describe');
    });
  const onTopic = [hasGroup ? topicWithGroup : topic, ...(also === undefined ? [] : [also({})])];
  return (
    user === 'admin' ||
    (onTopic.every((action) => has(action, 'topic')) && (!hasGroup || !group || has(group, 'group')))
  );
}

function decisionOf({ status, error }) {
  if (error === null) return 'allowed';
  return status === 403 || /AUTHORIZATION_FAILED/.test(status) ? 'denied' : error;
}

const OFFERED = Object.keys(OPERATIONS).filter((name) => portsOf(name).length > 0);

it.each(OFFERED)('%s: every port decides as the table does, and audits a change or denial once', async (name) => {
  const { permission, audit } = OPERATIONS[name];
  for (const group of REQUESTS[name].groups)
    for (const user of Object.keys(USERS)) {
      // Whether a virtual host covers a topic with subscriptions is the authorizer's business.
      if (user === 'rabbit' && group !== '') continue;
      const mayStart = isPermitted(user, permission, group !== '');
      const onOtherQueue = { redrive: 'write', removeJobs: 'delete' }[name];
      const mayFinish = mayStart && (!onOtherQueue || isPermitted(user, { topic: onOtherQueue }, false));
      const lines = [];
      for (const port of portsOf(name)) {
        const cell = `${user} on ${port}, group "${group}"`;
        const fenced = await rig.send(name, port, user, group, { isFenced: true });
        expect([decisionOf(fenced), fenced.audit.length], cell).toEqual(
          mayStart ? ['this node is fenced', 0] : ['denied', 1],
        );
        const response = await rig.send(name, port, user, group);
        expect(decisionOf(response), cell).toBe(mayFinish ? 'allowed' : 'denied');
        const line = {
          principal: `User:${user}`,
          ...(mayFinish ? { audit: 'change', result: 'ok' } : { audit: 'denied' }),
        };
        expect(response.audit, cell).toMatchObject(mayFinish && audit === null ? [] : [line]);
        lines.push(
          JSON.stringify(response.audit, ['change', 'target', 'operation', 'resource']).replaceAll(/\bq\d+/g, 'q'),
        );
      }
      expect(lines.at(-1)).toBe(lines[0]);
    }
});

it('audits a change that failed, and none that changes nothing', async () => {
  const topic = await rig.create(false);
  rig.cluster.takeAudit();
  await rig.http.ok(`POST /queues/${topic}/subscriptions`, { group: 'g' });
  await rig.http.ok(`POST /queues/${topic}/replay?group=g`, { from: '-1h', dryRun: true });
  await rig.http.send(`POST /queues/${topic}/purge?group=gone`);
  expect(rig.cluster.takeAudit('change')).toMatchObject([{ target: `${topic} for group gone`, result: 'not-found' }]);
});

it('refuses a generic request that it cannot honour', async () => {
  const topic = await rig.create(true);
  for (const [operation, input, error, group = ''] of [
    ['later', '{}', /no queue operation "later"/],
    ['constructor', '{}', /no queue operation/],
    ['delete', '{}', /no queue operation/],
    ['findJob', '{"jobId":"j","newest":true}', /no field "newest"/],
    ['findJob', '{"jobId":1}', /jobId is missing or has the wrong type/],
    ['findJob', '{"jobId":"\\ud800"}', /well-formed/],
    ['findJob', '{"jobId":"j"}', /leave out the group/, 'g'],
    ['findJob', ' '.repeat(65_537), /at most 65536 bytes/],
    ...['', 'null', '[]', '{', '{"jobId":"\xff"}'].map((text) => ['findJob', text, /a JSON object/]),
  ]) {
    const response = await rig.cluster.admin.ask('queueOperation', {
      topic,
      group,
      operation,
      input: Buffer.from(input, 'latin1'),
    });
    expect(response.errorMessage).toMatch(error);
  }
});

it('looks a job up over HTTP by its id or its position, but not both', async () => {
  const path = `GET /queues/${await rig.create(true)}/job?`;
  expect(await rig.http.ok(`${path}jobId=j`)).toEqual(await rig.http.ok(`${path}partition=0&offset=0`));
  for (const [query, status] of Object.entries({
    'jobId=other': 404,
    'jobId=': 400,
    'jobId=j&offset=0': 400,
    'offset=0': 400,
    '': 400,
  }))
    expect((await rig.http.send(path + query)).status, query).toBe(status);
});
