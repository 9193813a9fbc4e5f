/** Slow clients and floods against a whole node, which must keep serving another client. */
import { expect, it } from 'vitest';
import { batch, fetchBody, frame, produceBody, send, startNode, times } from './raw-clients.ts';

it('limits an address that holds connections open, and closes those that stall in a header, in a body or before both', async () => {
  const rig = await startNode(['max.connections.per.ip=90', 'connections.max.idle.ms=60000']);
  const all = await rig.cluster.wait(Promise.all(times(200, () => rig.open())));
  const open = () => all.filter((link) => link?.open);
  await rig.cluster.run(100);
  expect(open()).toHaveLength(90);
  for (const [index, link] of open().slice(30).entries())
    link.write([frame(link, 'produce', 9, produceBody(batch(1000))).subarray(0, index % 2 ? 3 : 500)]);
  for (const left of [30, 0]) {
    await rig.expectServing();
    await rig.cluster.run(35_000);
    expect(open()).toHaveLength(left);
  }
});

it('keeps nothing of a flood of short connections, and logs a bounded number of lines', async () => {
  const rig = await startNode();
  const before = rig.node.server.connections;
  const lines = [];
  rig.cluster.machine(1).log.listener = (message, fields) => lines.push({ message, ...fields });
  times(500, async () => (await rig.open()).write([Buffer.from('GET / HTTP/1.1\r\n')]));
  await rig.expectServing();
  await rig.cluster.run(11_000);
  expect(rig.node.server.connections).toBe(before);
  expect(rig.node.clients.requests.accounts.size).toBe(before);
  expect(lines.filter(({ message }) => message.includes('request refused'))).toHaveLength(100);
  expect(lines.at(-1)).toMatchObject({ message: 'log lines suppressed', count: 400 });
});

it.each([
  ['apiVersions', 0, {}],
  ['fetch', 11, fetchBody(0)],
])('bounds the responses to 10,000 unread %s requests', async (api, version, body) => {
  const rig = await startNode();
  await rig.produce(batch(100_000));
  const link = await rig.connect();
  const request = frame(link, api, version, body);
  link.stopReading();
  link.write([Buffer.concat(times(10_000, () => request))]);
  await rig.cluster.run(1000);
  expect(rig.node.clients.responses.queued).toBeGreaterThan(0);
  expect(rig.node.clients.responses.queued).toBeLessThan(5 << 20);
  await rig.expectServing();
});

it('serves fetches beyond max.fetch.sessions without a session, and keeps the sessions in use', async () => {
  const rig = await startNode(['max.fetch.sessions=10']);
  const { sessionId } = await rig.call('fetch', 11, fetchBody(0, { sessionEpoch: 0 }));
  const link = await rig.connect();
  const responses = await rig.cluster.wait(
    Promise.all(times(500, () => send(link, 'fetch', 11, fetchBody(0, { sessionEpoch: 0 })))),
  );
  expect(responses.filter((response) => response.sessionId === 0 && response.errorCode === 0)).toHaveLength(491);
  expect(await rig.call('fetch', 11, fetchBody(0, { sessionId, sessionEpoch: 1 }))).toMatchObject({
    errorCode: 0,
    sessionId,
  });
});
