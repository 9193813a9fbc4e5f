/** The console of a secured production node: each way to sign in, what ACLs hide, and the node as the source of a mirror. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startRealCluster } from '../../../chaos/live/real-cluster.ts';
import { runCommand } from '../command.ts';
import { localDirectory } from '../with-cluster.ts';
import {
  act,
  apiOf,
  click,
  dialog,
  HOSTILE,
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

const directory = mkdtempSync(join(tmpdir(), 'console-'));
let cluster;
/** An open cluster with little memory. */
let other;
let password;
let signingKey;
const api = apiOf(() => other.nodes[0]);

const cli = async (line, input) => {
  const result = await runCommand(line.split(' '), { directory: localDirectory(cluster), input });
  expect(result).toMatchObject({ code: 0 });
  return result.stdout;
};

async function signIn(user, secret) {
  await page.getByLabel('User').fill(user);
  await page.getByLabel('Password').fill(secret);
  await click('Sign in');
}

useBrowser();
beforeAll(async () => {
  const { publicKey, privateKey } = await generateKeyPair('ES256');
  signingKey = privateKey;
  writeFileSync(join(directory, 'keys.json'), JSON.stringify({ keys: [await exportJWK(publicKey)] }));
  const settings = {
    'sasl.oauthbearer.jwks.endpoint.url': pathToFileURL(join(directory, 'keys.json')).href,
    'admin.ssl.client.auth': 'requested',
    'offsets.topic.num.partitions': 1,
  };
  [cluster, other] = await Promise.all([
    startRealCluster({ nodes: 1, secure: true, faults: false, settings }),
    startRealCluster({ nodes: 1, faults: false, settings: { 'memory.budget.bytes': 256 << 20 } }),
  ]);
  password = readFileSync(cluster.security.passwordFile, 'utf8').trim();
});
afterAll(async () => {
  await Promise.all([cluster?.stop(), other?.stop()]);
  rmSync(directory, { recursive: true });
});

it('asks for a login, keeps no password, and has no chaos panel', async () => {
  // The cluster's own CA is not in the browser's store.
  await open(`${cluster.nodes[0].admin}/#/topics`, { ignoreHTTPSErrors: true });
  await page.getByLabel('User').fill(cluster.security.user);
  await page.getByLabel('Password').fill('wrong');
  await click('Sign in');
  await see('invalid credentials');
  await page.getByLabel('Password').fill(password);
  await click('Sign in');
  await act('Create topic', { Name: 'private' }, 'Create');
  await act('Produce', { Value: 'hello' }, 'Send');
  await see('Committed to partition');
  expect(await page.evaluate(() => JSON.stringify([sessionStorage, localStorage]))).not.toContain(password);
  await visit('users');
  await see('super user', row(cluster.security.user));
  await act('Create user', { Name: HOSTILE, Password: 'one', 'Repeat it': 'two' }, 'Create');
  await see('The two passwords differ.');
  await page.getByLabel('Repeat it').fill('one');
  await click('Create');
  await page.getByRole('link', { name: HOSTILE }).click();
  await act('Add ACL', { 'Resource name': 'private' }, 'Add');
  await act(row('private').getByRole('button'), {}, 'Remove it');
  await see('No ACLs.');
  await visit('quotas');
  await act('Set quota', { User: HOSTILE, Produce: '1MiB', Requests: '50' }, 'Save');
  await see('1 MiB/s', row(HOSTILE));
  await act('Edit', { Produce: '' }, 'Save');
  await row('1 MiB/s').waitFor({ state: 'detached' });
  await see('50/s', row(HOSTILE));
  await act('Remove', {}, 'Remove them');
  await see('No quotas');
  await visit('users');
  await act(row(HOSTILE).getByRole('button', { name: 'Delete' }), {}, 'Delete');
  await row(HOSTILE).waitFor({ state: 'detached' });
  await visit('chaos');
  await see('needs a local cluster');
  await click(`Sign out ${cluster.security.user}`);
  await page.getByLabel('Password').waitFor();
});

it("opens on a worker's queues, and does not count the dead letters that it may not see", async () => {
  await cli('user create worker --password-file -', 'worker-password');
  await cli('acl add --principal worker --operation read --topic jobs');
  await cli('queue create jobs');
  await cli('queue send jobs --ttl 1ms', 'a\nb\n');
  await expect.poll(() => cli('queue describe jobs'), { timeout: 30_000 }).toMatch(/dead-lettered +2/);
  await signIn('worker', 'worker-password');
  await see('ACLs hide those of 1 queue');
  expect(await stat('Dead letters').textContent()).not.toBe('0');
  await visit('queues/jobs');
  await see('hidden by ACLs');
  expect(await stat('Dead letters').textContent()).not.toBe('0');
});

it('offers a restricted user only what its ACLs allow, as soon as they do', async () => {
  await cli('acl add --principal worker --operation write --topic jobs');
  await page.getByRole('button', { name: 'Publish' }).waitFor();
  expect(await page.locator('.heading button').allTextContents()).toEqual(['Publish']);
  await visit('queues/jobs/schedules');
  await act('Set schedule', { Name: 'nightly', Cron: '@yearly' }, 'Save');
  await see('Scheduled nightly', result());
  await visit('queues');
  await row('jobs').waitFor();
  expect(await page.getByRole('button', { name: 'Create queue' }).count()).toBe(0);
});

it('says that ACLs hide the subscriptions of a topic', async () => {
  await cli('topic create news --config queue.mode=subscriptions');
  await cli('acl add --principal worker --operation read --topic news');
  const file = join(directory, 'subscription.json');
  writeFileSync(file, JSON.stringify({ version: 1, subscriptions: [{ topic: 'news', group: 'fans' }] }));
  await cli(`definitions import ${file}`);
  await visit('queues?search=news');
  await see('subscriptions hidden by ACLs', row('news'));
  await see(/^hidden$/, stat('Ready').locator('..'));
  await visit('queues/news');
  await see('You may see none of its subscriptions.');
  await click('Sign out worker');
});

it('signs in with a token, warns of names and of deleting the last admin', async () => {
  const token = (key) =>
    new SignJWT({ sub: 'admin' }).setExpirationTime('1h').setProtectedHeader({ alg: 'ES256' }).sign(key);
  await signIn('', password);
  await see('Enter the user of this password');
  await signIn('', await token((await generateKeyPair('ES256')).privateKey));
  await see('invalid credentials');
  await signIn('', await token(signingKey));
  await page.getByRole('heading', { name: 'Cluster' }).waitFor();
  await visit('users');
  for (const [name, warning] of Object.entries({
    'svc:mail': 'cannot sign in to the console',
    'bob ': 'ends with a space',
  })) {
    await act('Create user', { Name: name, Password: 'secret', 'Repeat it': 'secret' }, 'Create');
    await see(warning, result());
  }
  await act(row('admin').getByRole('button', { name: 'Delete' }), { confirm: 'yes' }, 'Delete');
  await see('nobody can sign in', dialog());
  await see('Type admin to confirm');
  await screenshot('last-admin');
  await click('Cancel');
  await act(row('worker').getByRole('button', { name: 'Delete' }), {});
  await see('This stops schedule nightly of jobs', dialog());
  await click('Cancel');
  await visit('definitions');
  await act(row('worker').filter({ hasText: 'write' }).getByRole('button', { name: 'Remove' }), {});
  await see('This stops schedule nightly of jobs', dialog());
  await click('Cancel');
  await act('Add ACL', { Principal: 'user:ann', 'Resource name': 'jobs' }, 'Add');
  await see('would match nobody', dialog());
  await click('Cancel');
});

it('returns a user to the page on which the session ended, but not the next user', async () => {
  const endSession = () =>
    page.evaluate(async () => {
      const headers = { authorization: `Session ${sessionStorage.getItem('flotilla.session')}` };
      await fetch('api/v1/session', { method: 'DELETE', headers });
    });
  await visit('quotas');
  await endSession();
  await see('Your login has ended');
  await signIn('admin', password);
  await see('No quotas');
  await endSession();
  await signIn('bob ', 'secret');
  await see('No topics that you may see.');
});

it('signs in with a client certificate, and offers no sign-out that would do nothing', async () => {
  const security = dirname(cluster.security.caFile);
  await cli(`cert client carol --dir ${security}`);
  await cli('acl add --principal CN=carol --operation describe --topic private');
  const [origin, pem] = [cluster.nodes[0].admin, readFileSync(join(security, 'clients', 'carol.pem'))];
  await open(origin, { ignoreHTTPSErrors: true, clientCertificates: [{ origin, cert: pem, key: pem }] });
  await see('Signed in as CN=carol');
  await row('private').waitFor();
  expect(await page.getByRole('button', { name: 'Sign out' }).count()).toBe(0);
  await click('Switch user');
  await click('Cancel');
  await click('Switch user');
  await signIn('admin', password);
  await click('Sign out admin');
  await see('Signed in as CN=carol');
});

it('imports the export of the secured cluster into an open one, without its ACLs', async () => {
  await cli('exchange create events --type topic');
  const { acls, exchanges } = JSON.parse(await cli('definitions export'));
  await open(`${other.nodes[0].admin}/#/definitions`);
  await click('Import');
  const choose = (text) =>
    page
      .getByLabel('Definitions file')
      .setInputFiles({ name: 'a.json', mimeType: 'application/json', buffer: Buffer.from(text) });
  await choose('{"version": 1,');
  await click('Preview');
  await see(/^The file is not valid JSON.*Choose an export/);
  await choose(JSON.stringify({ version: 1, acls, exchanges }));
  await click('Preview');
  await see('or import without ACLs');
  await screenshot('import');
  expect(await page.getByRole('button', { name: 'Apply' }).count()).toBe(0);
  await page.getByLabel('Leave out the ACLs').check();
  await click('Preview');
  await click('Apply');
  await see('Applied 1 change');
});

it('mirrors a source with TLS and SASL, and warns in the list while it is down', async () => {
  await cli('group seek reader --topic private --to end');
  await visit('mirrors');
  const source = {
    Name: 'copy',
    'Source brokers': `${cluster.nodes[0].kafka}, `,
    Topics: 'private',
    'SASL user': 'admin',
  };
  await act(
    'Create mirror',
    { ...source, Password: 'wrong', 'CA certificates': readFileSync(cluster.security.caFile, 'utf8') },
    'Create',
  );
  await see(/authentication|credentials/i, page.getByRole('alert'));
  await dialog().getByLabel('Password').fill(password);
  await click('Create');
  await see('SASL_SSL');
  await see(/^0$/, stat('Lag').locator('..'));
  await row('private').getByRole('link').click();
  await page.getByRole('heading', { level: 1, name: 'private' }).waitFor();
  await click('Delete');
  await see('This would be refused: mirror copy copies private again', dialog());
  expect(await dialog().getByRole('button', { name: 'Delete for good' }).isDisabled()).toBe(true);
  await screenshot('refused');
  await click('Cancel');
  await visit('topics/private/configs?search=retention.');
  await row('local.retention.ms').getByRole('button').waitFor();
  expect(await row('delete.retention.ms').getByRole('button').count()).toBe(0);
  await screenshot('mirrored-configs');
  await expect.poll(async () => (await api('GET', 'groups')).total, { timeout: 30_000 }).toBe(1);
  await visit('groups/reader');
  await act('Reset offsets', {}, 'Preview');
  await see('mirror copy copies the offsets of group reader', dialog());
  await click('Cancel');
  await visit('topics/private/records');
  await see('hello');
  await visit('mirrors');
  await see('running', row('copy'));
  await cluster.kill(1);
  await see('retrying', row('copy'));
  await screenshot('mirrors');
  await cluster.start(1);
  await see('running', row('copy'));
  await visit('mirrors/copy');
  await act('Promote', {}, 'Promote it');
  await see('Promoted mirror copy', result());
});

it('warns on the Cluster page when a kind of state nears its memory limit', async () => {
  const padding = { note: 'x'.repeat(15_000) };
  for (let at = 0; (await api('GET', 'cluster')).nodes[0].live.memoryWarnings.length === 0; at++)
    await api('POST', 'exchanges', { name: `large-${at}`, type: 'fanout', arguments: padding });
  await visit('cluster');
  await see(/node 1 uses 8\d% of its/);
  await screenshot('state-memory');
});
