/** Previews, the page of a job, and fields that take what the pages print: on one real node whose store is an S3 server. */
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { startRealCluster } from '../../../chaos/live/real-cluster.ts';
import { connect } from '../../../src/client/connect.ts';
import { startS3Server } from '../s3-server.ts';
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

const WAIT = { timeout: 120_000, interval: 250 };
const values = (count, more = {}) => ({ records: Array.from({ length: count }, () => ({ value: 'v', ...more })) });
const shows = (label, text) => see(text, stat(label).locator('..'));
const heading = (id) => page.getByRole('heading', { level: 1, name: id }).waitFor();
const closed = () => dialog().waitFor({ state: 'detached' });
const cancel = () => click('Cancel', dialog()).then(closed);

let [server, cluster, client] = [];
const api = apiOf(() => cluster.nodes[0]);

useBrowser();
beforeAll(async () => {
  server = await startS3Server('minio', 'history');
  for (const [name, value] of Object.entries(server.environment)) vi.stubEnv(name, value);
  vi.stubEnv('FLOTILLA_TEST_THRESHOLDS', 'tierCheckMs=500,tierUploadMs=500');
  const settings = {
    'remote.storage.location': 's3://history/console',
    'remote.storage.s3.endpoint': `http://127.0.0.1:${server.port}`,
    'offsets.topic.num.partitions': 1,
  };
  cluster = await startRealCluster({ nodes: 1, settings });
  client = await connect(cluster.nodes[0].kafka);
  // It is uploaded and trimmed while the other tests run.
  const tiering = {
    'remote.storage.enable': 'true',
    'remote.log.delete.on.disable': 'true',
    'local.retention.ms': '1',
  };
  await api('POST', 'topics', { name: 'tiered', partitions: 1, configs: tiering });
  await api('POST', 'topics/tiered/records', values(2500));
  await open(cluster.nodes[0].admin, { viewport: { width: 1280, height: 900 } });
});
afterAll(async () => {
  await client?.close();
  await cluster?.stop();
  await server?.stop();
  vi.unstubAllEnvs();
});

describe('a job', () => {
  let [videos, encodes, hung, failing] = [];

  it('says why each of its children has not finished, and links to them', async () => {
    videos = await client.queue('videos', { keepResults: '1h' });
    await api('PATCH', 'topics/videos/configs', { 'queue.history': '1h' });
    encodes = await client.queue('encodes');
    const thumbs = await client.queue('thumbs');
    await api('POST', 'queues/thumbs/pause');
    await videos.send('film', { jobId: 'film-7', tag: 'transcode' });
    const [parent] = await videos.receive({ wait: 30_000 });
    await parent.waitFor(
      'publish',
      [encodes, encodes, thumbs].map((queue) => ({ queue, value: 'part' })),
    );
    const receive = async () => (await api('POST', 'queues/encodes/receive?wait=30s&lock=1h')).messages[0];
    [hung, failing] = [await receive(), await receive()];
    const error = { name: 'CodecError', message: 'no such codec' };
    await api('POST', 'queues/encodes/settle', { receipts: [failing.receipt], action: 'retry', duration: '1h', error });

    await visit('queues');
    await shows('Waiting', /^1$/);
    await row('videos').getByTitle('For their children').click();
    await row('film-7').getByRole('link', { name: 'Job page' }).click();
    await shows('Attempts', 'it has run');
    await see('a worker holds it', row(`encodes:0:${hung.offset}`));
    await see('its queue is paused', row('thumbs:0:'));
    await see('no such codec', row('waits for its next attempt'));
    await screenshot('job');
    await row('waits for its next attempt').getByRole('link').click();
    await see('CodecError', page.getByRole('region', { name: 'Attempt 1' }));
    await page.getByRole('link', { name: 'videos:0:0' }).click();
    await heading('videos:0:0');
    await visit('queues/thumbs');
    await see('child of videos:0:0', row('part'));
  });

  it('is found by any of its ids, also from another queue', async () => {
    for (const [queue, id] of [
      ['videos', 'film-7'],
      ['videos', '0:0'],
      ['encodes', 'videos:0:0'],
    ]) {
      await visit(`queues/${queue}/trace`);
      await page.getByRole('searchbox', { name: 'Message' }).fill(id);
      await click('Find');
      await heading('videos:0:0');
    }
    await visit('topics');
    await page.keyboard.press('Control+k');
    await dialog().getByRole('textbox').fill('film-7');
    await page.keyboard.press('Enter');
    await heading('videos:0:0');
    await closed();
  });

  it('is named in the dialogs that would fail or cancel it', async () => {
    await visit(`jobs/encodes:0:${hung.offset}`);
    await shows('State', 'acquired');
    await act('Cancel job', {});
    await see('This fails 1 parent job in videos', dialog());
    await see('This cancels 1 child job in thumbs', dialog());
    await screenshot('preview');
    await cancel();
    await visit('queues/videos');
    await heading('videos');
    await act('Delete', {});
    await see('This cancels 2 child jobs in encodes', dialog());
    await cancel();
    await visit('queues/thumbs');
    await heading('thumbs');
    await act('Purge', {});
    await see('This fails 1 parent job in videos', dialog());
    await cancel();
  });

  it('is listed with its result once it has completed', async () => {
    await visit(`jobs/encodes:0:${failing.offset}`);
    await act('Kick', {}, 'Make it ready');
    await shows('State', 'ready');
    await api('POST', 'queues/thumbs/resume');
    await api('POST', 'queues/encodes/settle', { receipts: [hung.receipt] });
    for (const queue of ['encodes', 'thumbs', 'videos']) {
      const [{ receipt }] = (await api('POST', `queues/${queue}/receive?wait=30s`)).messages;
      await api('POST', `queues/${queue}/settle`, { receipts: [receipt], result: { url: queue } });
    }
    await visit('queues/videos');
    await click('completed');
    await row('{"url":"videos"}').getByRole('link').click();
    await see('"url": "videos"', page.getByRole('region', { name: 'Result' }));
    await screenshot('completed-job');
    await visit('queues/videos/history');
    await page.getByRole('link', { name: 'Job page' }).first().click();
    await heading('videos:0:0');
  });

  it('that failed through a child of another queue leads to it, and can be retried', async () => {
    const { id } = await videos.send('second');
    const [parent] = await videos.receive({ wait: 30_000 });
    await parent.waitFor('publish', [{ queue: encodes, value: 'doomed' }]);
    await visit('queues/encodes');
    await act(row('doomed').getByRole('button', { name: 'Cancel job' }), {}, 'Cancel the job');
    await closed();
    await visit(`jobs/${id}`);
    await shows('State', /^failed$/);
    await shows('Attempts', /^1$/);
    await page.getByRole('region', { name: 'Its wait' }).getByRole('link', { name: 'encodes:0:' }).waitFor();
    await act('Retry', {}, 'Run again');
    expect((await api('POST', 'queues/videos/receive?wait=30s')).messages[0].value).toBe('second');
    await closed();
  });

  it('lists all of its buried children, and runs them again', async () => {
    const [books, pages] = [await client.queue('books'), await client.queue('pages')];
    const { id } = await books.send('atlas');
    const [parent] = await books.receive({ wait: 30_000 });
    const children = Array.from({ length: 14 }, (_, value) => ({ queue: pages, value }));
    await parent.waitFor('bind', children, { onFailure: 'bury' });
    for (const _child of children) await (await pages.receive({ max: 1, wait: 30_000 }))[0].bury();
    await visit(`jobs/${id}`);
    await expect.poll(() => row('pages:0:').filter({ hasText: 'buried' }).count(), WAIT).toBe(14);
    await act('Retry children', {}, 'Run again');
    await expect.poll(() => row('pages:0:').filter({ hasText: 'ready' }).count(), WAIT).toBe(14);
    await closed();
  });

  it('is not mistaken for the one with its id in a later queue', async () => {
    const old = await client.queue('again');
    await old.send('earlier');
    await (await old.receive({ wait: 30_000 }))[0].reject();
    await expect
      .poll(
        async () => (await api('GET', 'queues/again/job?partition=0&offset=0').catch(() => null))?.hasDeadLetter,
        WAIT,
      )
      .toBe(true);
    await api('DELETE', 'topics/again');
    await api('POST', 'queues', { name: 'again' });
    await api('POST', 'queues/again/messages', values(1));
    await visit('queues/again.dlq/messages');
    await row('earlier').getByRole('link', { name: 'Job page' }).click();
    await see('again:0:0, whose queue has been deleted');
    await heading('again.dlq:0:0');
  });
});

describe('a change', () => {
  it('of a retention needs a unit, and a second confirmation that counts the records', async () => {
    await api('POST', 'topics', { name: 'orders', partitions: 1 });
    await api('POST', 'topics/orders/records', values(1500, { timestamp: Date.now() - 3_600_000 }));
    await visit('topics/orders/configs?search=retention.ms');
    const edit = page
      .getByRole('row')
      .filter({ has: page.getByText('retention.ms', { exact: true }) })
      .getByRole('button');
    await act(edit, { Value: '30' }, 'Save');
    await see('30 has no unit', dialog());
    await dialog().getByLabel('Value').fill('30s');
    await click('Save');
    await see('This deletes the records at up to 1,500 offsets of orders', dialog());
    await cancel();
    expect(
      (await api('GET', 'topics/orders/configs')).configs.find(({ key }) => key === 'retention.ms').source,
    ).not.toBe('topic');
    await act(edit, { Value: '2h' }, 'Save', 'Save anyway');
    await see('Changed retention.ms', result());
  });

  it('of min.insync.replicas beyond the replicas says what that does', async () => {
    await visit('topics/orders/configs?search=min.insync.replicas');
    await act(row('min.insync.replicas').getByRole('button'), { Value: '5' }, 'Save');
    await see('min.insync.replicas=5 exceeds the 1 replica', dialog());
    await cancel();
  });

  it('of a subscription is previewed also when its group subscribes again', async () => {
    await api('POST', 'queues', { name: 'news', configs: { 'queue.mode': 'subscriptions' } });
    await api('POST', 'queues/news/subscriptions', { group: 'fans' });
    await api('POST', 'queues/news/messages', values(2));
    await visit('queues/news');
    await heading('news');
    await act('Subscribe', { Group: 'fans', Configs: 'queue.filter.tags=sport' }, 'Subscribe');
    await see('This discards up to 2 messages of news for fans', dialog());
    await cancel();
  });

  it('is not blocked by a preview that fails', async () => {
    await api('POST', 'topics', { name: 'blind' });
    await page.route('**/preview/**', (route) => route.abort());
    await visit('topics/blind');
    await heading('blind');
    await act('Delete', { confirm: 'blind' });
    await see('Could not work out its effects', dialog());
    await click('Delete for good');
    await see('Deleted blind', result());
    await page.unrouteAll();
  });

  it('that is stopped halfway says how much it has purged', async () => {
    await api('POST', 'queues', { name: 'bulk', partitions: 2 });
    for (const partition of [0, 1]) await api('POST', 'queues/bulk/messages', values(2000, { partition }));
    const stopped = Promise.withResolvers();
    // A step ends after half a second. This one is given only the first of the cursor's two partitions.
    await page.route(/purge\?cursor=(?!start)/, async (route) => {
      const url = new URL(route.request().url());
      const cursor = url.searchParams.get('cursor');
      url.searchParams.set('cursor', cursor.slice(0, cursor.lastIndexOf(',')));
      let step = { cursor: url.searchParams.get('cursor') };
      while (step.cursor !== null)
        step = await api('POST', `queues/bulk/purge?cursor=${encodeURIComponent(step.cursor)}`);
      await stopped.promise;
      await route.fulfill({ json: { ...step, cursor } });
    });
    await visit('queues/bulk');
    await heading('bulk');
    await act('Purge', {});
    await see('This discards 4,000 messages of bulk', dialog());
    await click('Discard them');
    await click('Stop');
    stopped.resolve();
    await see('Discarded 2,000 of 4,000 messages, then you stopped it.', result());
    await shows('Ready', /^2,000$/);
    await click('Dismiss');
    await page.unrouteAll();
  });

  it('of a group with members is refused in its preview', async () => {
    await api('POST', 'groups/live/offsets', { topic: 'orders', to: 'end' });
    const consumer = await client.consume('orders', () => undefined, { group: 'live' });
    await expect.poll(async () => (await api('GET', 'groups/live')).members.length, WAIT).toBe(1);
    await visit('groups/live');
    await act('Reset offsets', { To: '1,000' }, 'Preview');
    await see('This would be refused: group live has 1 active member', dialog());
    expect(await dialog().getByRole('button', { name: 'Reset', exact: true }).count()).toBe(0);
    await consumer.stop();
    await expect.poll(async () => (await api('GET', 'groups/live')).members.length, WAIT).toBe(0);
    await click('Preview');
    await click('Reset', dialog());
    await closed();
    await shows('Lag', /^500$/);
  });

  it("imports the definitions of three nodes with this cluster's replication factor", async () => {
    await visit('definitions');
    await click('Import');
    const buffer = Buffer.from(JSON.stringify({ version: 1, topics: [{ name: 'wide', replicationFactor: 3 }] }));
    await page.getByLabel('Definitions file').setInputFiles({ name: 'a.json', mimeType: 'application/json', buffer });
    await page.getByLabel("Use this cluster's replication factor").check();
    await click('Preview');
    await click('Apply');
    await see('Applied 1 change', result());
  });
});

describe('a page', () => {
  it('charts no lag that is unknown', async () => {
    await api('POST', 'groups/idle/offsets', { topic: 'orders', to: '1000' });
    await api('POST', 'topics/orders/partitions', { partitions: 2 });
    await api('POST', 'topics/orders/records', values(1, { partition: 1 }));
    await visit('groups/idle');
    await shows('Lag', '≥ 500');
    await see(/^–$/, page.getByRole('region', { name: 'Lag in records' }).locator('.u-series').last());
  });

  it('leads back from behind its last row, names a bad time, and shows a limit for each key', async () => {
    await visit('topics?offset=500');
    await row('orders').waitFor();
    await visit('topics/orders/records?from=25:00');
    await see('25:00 is not a time of day');
    await api('POST', 'queues', { name: 'fair', configs: { 'queue.concurrency.per.key': '2' } });
    await visit('queues/fair');
    await see('at most 2 for each key');
    await act('Publish', { Value: 'v', Priority: '1,024' }, 'Send');
    await see('Published as message 0:0', result());
    await api('POST', 'topics', { name: 'blind' });
    expect((await api('GET', 'cluster/events?topic=blind')).events.filter(({ kind }) => kind === 'topic')).toHaveLength(
      1,
    );
  });

  it('of the cluster counts the partitions that Topics lists', async () => {
    const { topics } = await api('GET', 'topics');
    await visit('cluster');
    await shows('Partitions', new RegExp(`^${topics.reduce((sum, { partitions }) => sum + partitions, 0)}$`));
    await shows('Partitions', `of ${topics.length} topics`);
  });

  it('of Chaos starts one load on a double click, and says when its topic is gone', async () => {
    await visit('chaos');
    const starts = [];
    page.on(
      'request',
      (request) => request.method() === 'POST' && /-load$/.test(request.url()) && starts.push(request),
    );
    await page.getByRole('button', { name: 'Start load' }).dblclick();
    await shows('Acknowledged', /^[1-9]/);
    expect(starts).toHaveLength(1);
    await click('Stop and verify');
    await see('Verified:');
    await api('DELETE', `topics/${(await cluster.perform('state')).load.topic}`);
    await click('Verify again');
    await see("Not verified: the load's topic was deleted. Start a new load.");
  });

  it('of a tiered topic counts what is only in the store before tiering is turned off', async () => {
    const localStart = async () => (await api('GET', 'topics/tiered/partitions')).partitions[0].tier.localStart;
    await expect.poll(localStart, WAIT).toBe(2500);
    await visit('topics/tiered/records?from=2,499');
    await see('1 record shown');
    await visit('topics/tiered/configs?search=remote.storage.enable');
    await act('Edit', { Value: 'false' }, 'Save');
    await see('This deletes the records at 2,500 offsets of tiered, which are only in the store', dialog());
    await click('Save anyway');
    await shows('Offsets', /^0$/);
  });

  // The last test, because it moves the clock.
  it('of a subscription shows a retention hold', async () => {
    await cluster.advanceTime(8 * 86_400_000);
    await visit('queues/news');
    await see(/^retention hold: [1-9]/);
    await screenshot('hold');
  });
});
