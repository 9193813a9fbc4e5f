/** Drives the console's page in the browser tests. */
import { afterAll, afterEach, beforeAll, expect } from 'vitest';
import { launchBrowser } from './browser.ts';

export const HOSTILE = `<img src=x onerror="document.title='run'"><script>document.title='run'</script>`;

let browser;
export let page;
const problems = [];

export async function open(url, options = {}) {
  await page?.close();
  page = await browser.newPage({ reducedMotion: 'reduce', ...options });
  page.setDefaultTimeout(30_000);
  page.on('pageerror', (error) => problems.push(error.message));
  page.on(
    'console',
    (message) => /Content Security Policy|Trusted/.test(message.text()) && problems.push(message.text()),
  );
  await page.goto(url);
}

export const visit = (place) => page.evaluate((hash) => void (location.hash = hash), `#/${place}`);
/** Playwright ignores the case of a string, so "Subscribed" would match "No group has subscribed yet". */
const withCase = (text) => (typeof text === 'string' ? new RegExp(text.replace(/[^\w ]/g, '\\$&')) : text);
export const see = (text, within = page) => within.getByText(withCase(text)).first().waitFor();
export const click = (name, within = page) => within.getByRole('button', { name, exact: true }).first().click();
export const row = (text) => page.getByRole('row').filter({ hasText: text });
export const stat = (label) => page.getByRole('group', { name: label, exact: true }).locator('strong');

/** Opens a form, fills it, and submits it with each of `submits` in turn. */
export async function act(button, fields, ...submits) {
  await (typeof button === 'string' ? click(button) : button.click());
  const dialog = page.getByRole('dialog');
  for (const [label, value] of Object.entries(fields)) await dialog.getByLabel(label).first().fill(value);
  for (const submit of submits) await click(submit, dialog);
}

export const dialog = () => page.getByRole('dialog');
export const result = () => page.getByRole('status', { name: 'Result' });

/** Saves a picture if `SCREENSHOTS` names a folder. */
export async function screenshot(name) {
  if (process.env['SCREENSHOTS']) await page.screenshot({ path: `${process.env['SCREENSHOTS']}/${name}.png` });
}

/** Calls the HTTP API of an open cluster, and expects success. */
export const apiOf = (node) => async (method, path, body) => {
  const request = { method, body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
  const json = await (await fetch(`${node().admin}/api/v1/${path}`, request)).json();
  expect(json.error ?? null, path).toBeNull();
  return json;
};

/** A script error or a CSP violation fails the test in which it happens. */
export function useBrowser() {
  beforeAll(async () => void (browser = await launchBrowser()));
  afterAll(() => browser?.close());
  afterEach(() => expect(problems.splice(0)).toEqual([]));
}
