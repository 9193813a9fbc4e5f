/** The console says only what is true: in confirmations, in results, in figures, and when nodes fail. The browser is in New York. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startRealCluster } from '../../../chaos/live/real-cluster.ts';
import { connect } from '../../../src/client/connect.ts';
import {
  act,
  apiOf,
  click,
  dialog,
  open,
  page,
  result,
  row,
  screenshot,
  see,
  stat,
  useBrowser,
  visit,
} from './page.ts';

/** That of the fault controller. */
const WATCH_GAP_MS = 2000;
const directory = mkdtempSync(join(tmpdir(), 'console-'));
const start = () =>
  startRealCluster({ dataDir: join(directory, 'data'), settings: { 'offsets.topic.num.partitions': 1 } });
const values = (count, more = {}) => ({ records: Array.from({ length: count }, () => ({ value: 'v', ...more })) });
const shows = (label, text) => see(text, stat(label).locator('..'));
const offered = (name) => dialog().getByRole('button', { name, exact: true }).count();

let cluster;
const api = apiOf(() => cluster.nodes[1]);
const commits = async (group) => (await api('GET', `groups/${group}`)).partitions.map(({ offset }) => offset);

/** Holds back the page's next request whose URL matches. Resolves to the function that lets it go, once it has been made. */
async function holdNext(url) {
  let onRequest;
  const held = new Promise((resolve) => (onRequest = resolve));
  await page.route(
    url,
    (route) =>
      onRequest(async () => {
        const finished = page.waitForEvent('requestfinished', (request) => request === route.request());
        await route.continue();
        await finished;
      }),
    { times: 1 },
  );
  return { held };
}

useBrowser();
beforeAll(async () => {
  cluster = await start();
  await open(cluster.nodes[0].admin, { timezoneId: 'America/New_York', viewport: { width: 1280, height: 800 } });
});
afterAll(async () => {
  await cluster?.stop();
  rmSync(directory, { recursive: true });
});

describe('a confirmation', () => {
  it('resets to the offsets of its preview, and never on Enter', async () => {
    await api('POST', 'topics', { name: 'orders', partitions: 2 });
    await api('POST', 'topics/orders/records', values(3, { partition: 0 }));
    await api('POST', 'groups/g/offsets', { topic: 'orders', to: 'beginning' });
    await visit('groups/g');
    await act('Reset offsets', { To: 'end' });
    for (const _again of [false, true]) {
      await Promise.all([page.waitForResponse('**/offsets'), dialog().getByLabel('To').first().press('Enter')]);
      await see('Lag then');
    }
    await screenshot('reset');
    expect(await commits('g')).toEqual([0, 0]);
    await api('POST', 'topics/orders/records', values(25, { partition: 0 }));
    await click('Reset');
    await see('Set 1 offset', result());
    expect(await commits('g')).toEqual([3, 0]);
  });

  it('drops a preview when a field changes, also one that has not arrived', async () => {
    await act('Reset offsets', { Partitions: 'first' }, 'Preview');
    await see('write their numbers');
    const { held } = await holdNext('**/offsets');
    await dialog().getByLabel('Partitions').fill('0');
    await click('Preview');
    const release = await held;
    await dialog().getByLabel('Partitions').fill('1');
    await release();
    await dialog().getByLabel('Topic').focus();
    expect([await offered('Reset'), await dialog().getByRole('table').count()]).toEqual([0, 0]);
    await click('Preview');
    await see('orders-1', dialog());
    await dialog().getByLabel('Topic').fill('orders');
    await dialog().getByRole('table').waitFor({ state: 'detached' });
    expect(await offered('Reset')).toBe(0);
    await click('Cancel');
  });

  it('reads a time as the page shows it, and keeps the fields equal to the URL', async () => {
    await api('POST', 'topics', { name: 'timed', partitions: 1 });
    const now = Date.now();
    const records = [now - 3_600_000, now - 5000, now].map((timestamp, at) => ({
      key: `k${at}`,
      value: 'v',
      timestamp,
    }));
    await api('POST', 'topics/timed/records', { records });
    await visit('topics/timed/records');
    const shown = await row('k1').getByRole('cell').nth(2).textContent();
    await page.getByLabel('From').fill(` ${shown} `);
    await click('Search');
    await see('2 records shown');
    await page.getByLabel('Key').fill('k2');
    await click('Search');
    await see('1 record shown');
    await visit('topics/timed/records?partition=0');
    await see('3 records shown');
    expect(await page.locator('.filters [name]').evaluateAll((all) => all.map(({ value }) => value))).toEqual([
      '',
      '',
      '',
      '0',
    ]);
    await visit('groups/g');
    await act('Reset offsets', { To: shown, Topic: 'timed' }, 'Preview', 'Reset');
    // The result of an earlier reset may still be shown.
    await dialog().waitFor({ state: 'hidden' });
    await see('Set 1 offset', result());
    expect(await commits('g')).toEqual([3, 0, 1]);
  });

  it('offers no Cancel while it runs, and Stop leaves the rest', async () => {
    await api('POST', 'queues', { name: 'bulk' });
    await api('POST', 'queues/bulk/messages', values(60));
    await visit('queues/bulk');
    const { held } = await holdNext(/purge\?cursor=start/);
    await act('Purge', {}, 'Discard them');
    const release = await held;
    for (const _again of [false, true]) await page.keyboard.press('Escape');
    await dialog().waitFor();
    expect(await offered('Cancel')).toBe(0);
    // The node would be done in this step. A large queue has many like it.
    let finishStep;
    const stepped = new Promise((resolve) => (finishStep = resolve));
    await page.route(
      /purge\?cursor=(?!start)/,
      (route) =>
        stepped.then(() =>
          route.fulfill({
            json: { purged: 0, total: 60, cursor: new URL(route.request().url()).searchParams.get('cursor') },
          }),
        ),
      { times: 1 },
    );
    await release();
    await click('Stop');
    finishStep();
    await see('Partly done: Discarded 0 of 60 messages, then you stopped it.', result());
    expect((await api('GET', 'queues/bulk')).subscriptions[0].ready).toBe(60);
  });
});

describe('a result', () => {
  it('says that redriven messages wait for room', async () => {
    await api('POST', 'queues', { name: 'full', configs: { 'queue.max.length': '2' } });
    await api('POST', 'queues/full/messages', values(2));
    const { messages } = await api('POST', 'queues/full/receive?max=2&wait=30s');
    await api('POST', 'queues/full/settle', { receipts: messages.map(({ receipt }) => receipt), action: 'reject' });
    await visit('queues/full/dead-letters');
    await see('2 dead letters shown');
    await api('POST', 'queues/full/messages', values(2));
    await act('Redrive all', {}, 'Redrive them');
    await see('2 messages wait for room', result());
    await shows('Dead letters', /^2$/);
    await visit('queues/full.dlq/dead-letters');
    await shows('Forwarding', /^2$/);
    await screenshot('redrive');
  });

  it('says which queue refused a publish, and what was already so', async () => {
    for (const destination of ['full', 'bulk']) await api('POST', 'bindings', { source: 'amq.fanout', destination });
    await visit('exchanges/bindings?source=amq.fanout');
    await act('Publish', { Value: 'once' }, 'Send');
    await see(/Partly done: full refused the message.*bulk received it/, result());
    await api('POST', 'exchanges', { name: 'events', type: 'direct' });
    await visit('exchanges');
    await act('Create exchange', { Name: 'events', Arguments: '{a' }, 'Create');
    await see(/^The field Arguments is not valid JSON/);
    await dialog().getByLabel('Arguments').fill('');
    await click('Create');
    await see('Nothing changed: exchange events already exists', result());
    await api('POST', 'queues', { name: 'news', configs: { 'queue.mode': 'subscriptions' } });
    await api('POST', 'queues/news/subscriptions', { group: 'fans' });
    await visit('queues/news');
    await act('Subscribe', { Group: 'fans' });
    await page.getByLabel('Include the messages').check();
    await click('Subscribe', dialog());
    await see(/already subscribed.*keeps its position/, result());
    await click('Dismiss');
  });

  it('says that a policy does not cover a queue', async () => {
    await api('POST', 'policies', { name: 'cap', pattern: '^capped$', definition: { 'max-length': 1 } });
    await visit('queues');
    await act('Create queue', { Name: 'capped' }, 'Create');
    await see('policy cap does not apply');
  });
});

describe('a figure', () => {
  it('is marked while a filter is still to be applied, and an interval is exact', async () => {
    await api('POST', 'queues/news/messages', values(12));
    await api('POST', 'queues/news/subscriptions', {
      group: 'few',
      from: 'earliest',
      configs: { 'queue.filter.tags': 'a' },
    });
    await visit('queues/news?group=few');
    await shows('Ready', '≤ 12');
    await api('POST', 'queues/capped/schedules', { name: 'report', every: '10m30s', value: 'v' });
    await visit('queues/capped/schedules');
    await see('every 10m30s');
    await click('Edit');
    expect(await page.getByLabel('interval').inputValue()).toBe('10m30s');
    await page.getByLabel('interval').fill('3600');
    await click('Save');
    await see('3600 has no unit');
    await page.getByLabel('interval').fill('25h');
    await click('Save');
    await see('every 1d1h');
  });

  it('shows waiting jobs and a blocked schedule, and says what a purge does to children', async () => {
    await api('POST', 'queues/full/schedules', { name: 'stuck', every: '1s', value: 'v' });
    const client = await connect(cluster.nodes[1].kafka);
    try {
      const parents = await client.queue('parents');
      await parents.send('parent');
      const [job] = await parents.receive({ wait: 30_000 });
      await job.waitFor('next', [{ queue: parents, value: 'child' }]);
    } finally {
      await client.close();
    }
    await visit('queues');
    await see(/^1$/, row('parents').locator('[data-title=Waiting]'));
    await visit('queues/parents');
    await act('Purge', {});
    await see('This discards 2 messages of parents: 1 ready, 1 waiting', dialog());
    await click('Cancel');
    await visit('queues/full/schedules');
    await see('blocked', row('stuck'));
  });

  it('is neither healthy nor 0 after a node has died, and Doctor says that it is outdated', async () => {
    await api('POST', 'topics', { name: 'single', partitions: 3, replicationFactor: 1 });
    await api('POST', 'groups/=../offsets', { topic: 'single', to: 'end' });
    await visit('doctor');
    await see(/^Ran at \d/);
    await see('0 errors');
    await cluster.kill(3);
    expect(await api('GET', 'cluster')).toMatchObject({
      health: { state: expect.not.stringMatching('healthy') },
      toleratedFailures: 0,
    });
    await see('outdated', page.locator('.heading'));
    await screenshot('doctor');
    await visit('groups/..');
    await shows('Lag', /^unknown$/);
    await shows('Lag', 'no leader responded for 1 of 3 partitions');
    await screenshot('group');
    await visit('topics/single');
    await shows('Offsets', /^unknown$/);
    await visit('cluster');
    await see('down', row(cluster.nodes[2].kafka));
    await shows('Stored', 'no response from node 3');
    await screenshot('cluster');
    await cluster.start(3);
  });
});

describe('a page', () => {
  it('leads to another node when its own is lost, and recovers when that returns', async () => {
    await visit('groups/g');
    await act('Reset offsets', { Topic: 'timed' }, 'Preview');
    await see('Lag then');
    await cluster.kill(1);
    await click('Reset');
    await see('check before you try again', dialog());
    await click('Cancel');
    await visit('topics/timed/records');
    await see('the node did not respond');
    const link = page.getByRole('link', { name: 'Open on node 2' });
    expect(await link.getAttribute('href')).toBe(`${cluster.nodes[1].admin}/#/topics/timed/records`);
    await cluster.start(1);
    await see('3 records shown');
    await link.waitFor({ state: 'detached' });
  });

  it('of Chaos lists an election that happened between two distant polls', async () => {
    await expect.poll(async () => (await cluster.perform('state')).controller, { timeout: 60_000 }).not.toBeNull();
    const { controller, metadataTerm } = await api('GET', 'cluster');
    const survivor = apiOf(() => cluster.nodes[controller % 3]);
    await Promise.all([cluster.kill(controller), setTimeout(WATCH_GAP_MS)]);
    await expect
      .poll(async () => (await survivor('GET', 'cluster')).metadataTerm, { timeout: 60_000 })
      .toBeGreaterThan(metadataTerm);
    await cluster.start(controller);
    await visit('chaos');
    await see(/is the controller in term \d+, elected within the last \d+ s/);
  });

  it('of Chaos fits a laptop, gives no time to an election that it did not see, and claims only what was verified', async () => {
    await visit('chaos');
    await see('node 1 exited');
    expect(await page.getByText(/is the controller in term \d+$/).count()).toBe(0);
    await click('Start load');
    await shows('Acknowledged', /^[1-9]/);
    for (const part of [page.getByRole('button', { name: 'Kill' }).last(), stat('Lost')]) {
      const { y, height } = await part.boundingBox();
      expect(y + height).toBeLessThan(800);
    }
    await click('Stop and verify');
    await see('Verified:');
    await screenshot('chaos');
    // As another tab would.
    await cluster.perform('start-load');
    await page.getByText('Verified:').waitFor({ state: 'detached' });
    await cluster.kill([2, 3]);
    await expect(cluster.perform('stop-load')).rejects.toThrow();
    await see('Not verified:');
    await page.reload();
    await see('Not verified:');
    await page.getByRole('button', { name: 'Verify again' }).waitFor();
  });

  it('of Doctor counts its errors without a majority, and is not outdated at once', async () => {
    await visit('doctor');
    await page.getByRole('status', { name: 'Last known state' }).waitFor();
    await click('Run again');
    await see(/^[1-9]\d* errors?$/, page.locator('.heading'));
    expect(await page.getByText('has changed since these checks').count()).toBe(0);
    await visit('chaos');
    await page.getByRole('button', { name: 'Verify again' }).waitFor();
  });

  it('of Groups gives no exact number while nodes are silent', async () => {
    await visit('groups');
    await see(/^(≥ \d+|unknown)$/, page.locator('.heading'));
    await visit('chaos');
    await page.getByRole('button', { name: 'Verify again' }).waitFor();
  });

  it('of Chaos finds the fault controller of a restarted cluster', async () => {
    await cluster.kill(1);
    await cluster.stop();
    await see('The fault controller does not respond');
    cluster = await start();
    await see('Start the load to compare');
  });
});
