/**
 * `npm run task -- console:bench [PARTITIONS]`: how soon the console shows a cluster, and a leader change, in headless Chromium.
 *
 * The very first view includes each node's loading of the API. A leader change counts from when the controller recorded it.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Kafka } from 'kafkajs';
import type { Browser, Page } from 'playwright-core';
import { startRealCluster } from '../chaos/live/real-cluster.ts';
import { launchBrowser } from '../test/e2e/console/browser.ts';

const PARTITIONS = Number(process.argv[2] ?? 10_000);
/** For the nodes to open the new logs. */
const SETTLE_MS = PARTITIONS;
const PER_TOPIC = Math.min(1000, PARTITIONS);

/** Opens `url` with an empty cache, and waits until the page has `text`. */
async function timeView(browser: Browser, url: string, text: string): Promise<Page> {
  // The predicates below are evaluated from strings, which the console's policy forbids.
  const page = await browser.newPage({ bypassCSP: true });
  const began = Date.now();
  await page.goto(url, { waitUntil: 'commit' });
  console.log(`first view of ${new URL(url).hash}: ${(await seenAt(page, text)) - began} ms`);
  return page;
}

async function seenAt(page: Page, text: string): Promise<number> {
  const seen = await page.waitForFunction(`document.body?.textContent.includes(${JSON.stringify(text)}) && Date.now()`);
  return Number(await seen.jsonValue());
}

const browser = await launchBrowser();
const cluster = await startRealCluster({ faults: false });
try {
  const admin = cluster.nodes[0]?.admin ?? '';
  // Not through the HTTP API, which must still be unloaded.
  const kafka = new Kafka({ brokers: cluster.bootstrap }).admin();
  for (let made = 0; made < PARTITIONS; made += PER_TOPIC)
    await kafka.createTopics({
      topics: [{ topic: `t${made}`, numPartitions: PER_TOPIC }],
      waitForLeaders: false,
      timeout: 60_000,
    });
  await kafka.disconnect();
  await sleep(SETTLE_MS);
  await (await browser.newPage()).close();
  console.log(`${PARTITIONS} partitions, 3 nodes`);
  for (const [place, text] of [
    ['cluster', 'Kafka address'],
    ['cluster', 'Kafka address'],
    ['topics', 'Skew'],
  ] as const)
    await (await timeView(browser, `${admin}/#/${place}`, text)).close();
  const page = await timeView(browser, `${admin}/#/topics/t0`, 'High watermark');
  const isLedByThree = `[...document.querySelectorAll('td')].some((cell) => cell.textContent === 'node 3')`;
  const changed = page.waitForFunction(`!${isLedByThree} && Date.now()`);
  const killedAt = Date.now();
  await cluster.kill(3);
  const shownAt = Number(await (await changed).jsonValue());
  const response = await fetch(`${admin}/api/v1/cluster/events?topic=t0`);
  const { events } = (await response.json()) as {
    readonly events: readonly { readonly kind: string; readonly time: number }[];
  };
  const electedAt = events.findLast(({ kind }) => kind === 'leader')?.time ?? Number.NaN;
  console.log(
    `leader change shown: ${shownAt - electedAt} ms after the election, ${shownAt - killedAt} ms after the kill`,
  );
} finally {
  await browser.close();
  await cluster.stop();
}
