/** Every queue operation, on both ports, for each kind of user. */
import { beforeAll, expect, it } from 'vitest';
import { portsOf, REQUESTS, startOperationRig } from './operation-rig.ts';

let rig;
beforeAll(async () => {
  rig = await startOperationRig();
});

/** Leaves out what depends on the time or on earlier requests. */
function outline({ status, error, body }) {
  const fields = Object.entries(body)
    .filter(([key]) => !/At$|^topicId$|^knownFrom$/.test(key))
    .map(([key, value]) => `${key}=${Array.isArray(value) ? `[${value.length}]` : JSON.stringify(value)}`);
  return `${status} ${error ?? fields.join(' ')}`.replaceAll(/\bq\d+/g, 'q').trim();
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
