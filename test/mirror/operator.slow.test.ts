/** The mirror commands, the HTTP API and the doctor's findings, against two simulated clusters. */
import { expect, it, vi } from 'vitest';
import type { AskAdmin } from '../../src/cli/admin-servers.ts';
import {
  deleteMirror,
  listMirrors,
  mirrorStatus,
  promoteMirror,
  setMirror,
  switchMirror,
} from '../../src/cli/commands/mirror.ts';
import { deleteTopic, describeTopic } from '../../src/cli/commands/topic.ts';
import { trimTopic } from '../../src/cli/commands/topic-trim.ts';
import { EXIT } from '../../src/cli/exit-code.ts';
import { ImportAdmin } from '../../src/client/index.ts';
import { cannedContext } from '../cli/canned-context.ts';
import { askApi, serveApi } from '../rigs/http-api-rig.ts';
import { MirrorRig } from './mirror-rig.ts';

async function start(): Promise<MirrorRig> {
  const rig = await MirrorRig.start();
  await rig.source.topic('t');
  await rig.source.write('t', ['a', 'b']);
  return rig;
}

function commands({ target: { cluster, client } }: MirrorRig, format: 'table' | 'json' = 'table', api?: AskAdmin) {
  return async (command, ...args): Promise<{ exitCode: number; text: string }> => {
    const { context, output } = cannedContext({
      format,
      views: {},
      ports: client.ports,
      bootstrap: cluster.bootstrap(),
      timeoutMs: 10_000,
      ...(api && { api, adminAddresses: ['node1:9644'] }),
    });
    const exitCode = await cluster.wait(command(context, ...args).finally(() => context.access.close()));
    return { exitCode: exitCode ?? 0, text: output() };
  };
}

it('creates, pauses, promotes and deletes a mirror from the command line', async () => {
  const rig = await start();
  const [run, json] = [commands(rig), commands(rig, 'json')];
  const options = { from: rig.source.cluster.bootstrap().join(), topics: 't' };
  expect((await run(listMirrors)).text).toBe('no mirrors\n');
  await rig.source.topic('jobs', { configs: { 'queue.mode': 'queue' } });
  await expect(run(setMirror, 'create', 'm', { ...options, topics: '.*' })).rejects.toMatchObject({
    message: expect.stringContaining('topic jobs'),
    next: expect.stringContaining('--exclude'),
  });
  await run(setMirror, 'create', 'm', options);
  await rig.caughtUp();
  expect((await run(describeTopic, 't')).text).toMatch(/read-only +written by mirror m/);
  await expect(run(trimTopic, 't', { before: 'end' })).rejects.toThrow('read-only until mirror m is promoted');
  await run(switchMirror, 'pause', 'm');
  await rig.source.write('t', ['c']);
  expect(await run(mirrorStatus, 'm', { partitions: true })).toEqual({
    exitCode: 0,
    text: expect.stringMatching(/state +paused[^]*\nt +0 +2 +3 +1 /),
  });
  await run(setMirror, 'update', 'm', { ...options, groups: 'billing' });
  expect(JSON.parse((await json(listMirrors)).text)).toMatchObject([
    { name: 'm', state: 'paused', groupPattern: 'billing' },
  ]);
  await expect(run(switchMirror, 'resume', 'mm')).rejects.toMatchObject({
    exitCode: EXIT.data,
    next: 'did you mean m?',
  });
  await expect(run(deleteMirror, 'm', {})).rejects.toMatchObject({ next: expect.stringContaining('--delete-topics') });
  await run(switchMirror, 'resume', 'm');
  expect((await run(promoteMirror, 'm', { wait: 30 })).text).toContain('1 topic now writable');
  await run(deleteMirror, 'm', {});
  await rig.target.write('t', ['d']);
  expect(await rig.target.read('t')).toEqual(['0:a', '1:b', '2:c', '3:d']);
});

it('refuses to delete a copy that would return at once, and warns of one that returns later', async () => {
  const rig = await start();
  for (const topic of ['failed', 'excluded']) await rig.source.topic(topic);
  await rig.create();
  await rig.caughtUp();
  const [api, run] = [serveApi(rig.target.cluster), commands(rig)];
  const notesOf = async (topic: string): Promise<unknown> => {
    const note = vi.fn();
    await commands(rig, 'table', askApi(api))((context) => deleteTopic({ ...context, note }, topic));
    return note.mock.calls;
  };
  const refusal = { status: 409, error: expect.stringContaining('mirror m copies t again at once') };
  expect(await api.send('DELETE /topics/t')).toMatchObject(refusal);
  expect(await api.send('POST /preview/topics/t/delete')).toMatchObject(refusal);
  await expect(notesOf('t')).rejects.toThrow('mirror m copies t again at once');
  await expect(rig.wait(rig.target.admin.deleteTopic('t'))).rejects.toThrow('mirror m copies t again at once');
  expect(await rig.target.read('t')).toEqual(['0:a', '1:b']);

  await run(setMirror, 'update', 'm', {
    from: rig.source.cluster.bootstrap().join(),
    topics: '.*',
    exclude: 'excluded',
  });
  expect(await notesOf('excluded')).toEqual([]);
  await serveApi(rig.source.cluster).ok('DELETE /topics/failed');
  await rig.failure('failed');
  const loss = 'loses the records that the source no longer has';
  expect((await api.ok('POST /preview/topics/failed/delete')).effects).toContainEqual(
    expect.objectContaining({ indirect: true, text: `${loss}: mirror m copies failed again if the source has it` }),
  );
  expect((await api.ok('DELETE /topics/failed')).warning).toBe('mirror m copies failed again if the source has it');
  await run(switchMirror, 'pause', 'm');
  expect(await notesOf('t')).toEqual([
    [expect.stringContaining(`${loss}: mirror m copies t again when it is resumed, if the source has it`)],
  ]);

  await run(switchMirror, 'resume', 'm');
  await rig.run(20_000);
  expect((await api.ok('GET /topics')).topics.map(({ topic }) => topic)).toEqual(['t']);
  expect(await rig.target.read('t')).toEqual(['0:a', '1:b']);
});

it.each([
  ['unknown', 'm', 'deleted mirror m'],
  ['unknown', 'typo', 'unknown mirror'],
  ['not-controller', 'typo', 'unknown mirror'],
])('repeats a deletion whose first outcome is %s', async (kind, name, expected) => {
  const rig = await start();
  await rig.create();
  await rig.caughtUp();
  const { node } = rig.target.cluster.node(1);
  const port = node.commands();
  const submit = port.submit.bind(port);
  let attempts = 0;
  vi.spyOn(node, 'commands').mockReturnValue(port);
  vi.spyOn(port, 'submit').mockImplementation(async (command, timeout) => {
    const outcome = await submit(command, timeout);
    const isFirst = command.change?.kind === 'delete-with-topics' && (attempts += 1) === 1;
    return isFirst ? { kind, reason: 'timeout', controller: null } : outcome;
  });
  const said = await commands(rig)(deleteMirror, name, { deleteTopics: true }).then(({ text }) => text, String);
  expect([said, attempts]).toEqual([expect.stringContaining(expected), 2]);
});

it('says at once that a queue is being restored', async () => {
  const rig = await start();
  const queue = { name: 'jobs', partitions: 1, configs: { 'queue.mode': 'queue' } };
  await rig.wait(new ImportAdmin(rig.target.client, 'r').create([queue]));
  expect(JSON.stringify(await serveApi(rig.target.cluster).ok('GET /queues'))).toContain('restore r has finished');
});

it('says what a promotion waits for when the source is gone, and forces it', async () => {
  const rig = await start();
  const run = commands(rig);
  await rig.create();
  await rig.caughtUp();
  expect(await rig.wait(rig.mirrors.list())).toMatchObject([{ error: null }]);
  rig.source.cluster.kill(1);
  await rig.run(15_000);
  expect(await rig.wait(rig.mirrors.list())).toMatchObject([
    { state: 'running', error: expect.stringMatching(/^source/) },
  ]);
  expect(await run(mirrorStatus, 'm', {})).toEqual({
    exitCode: EXIT.unhealthy,
    text: expect.stringMatching(/error +source: /),
  });
  await expect(run(promoteMirror, 'm', { wait: 5 })).rejects.toMatchObject({
    exitCode: EXIT.temporary,
    message: expect.stringContaining('source: '),
  });
  expect((await run(promoteMirror, 'm', { force: true, wait: 30 })).text).toContain('promoted mirror m');
});

it.each([
  [{ from: 'nowhere' }, 'is not host:port'],
  [{ fromSaslUser: 'u' }, 'needs a password'],
  [{ fromSaslMechanism: 'PLAIN' }, 'need --from-sasl-user'],
  [{ fromTlsKey: 'key.pem' }, 'needs --from-tls-cert'],
])('refuses the options %o before it connects', async (options, message) => {
  const { context } = cannedContext({ format: 'table', views: {} });
  await expect(setMirror(context, 'create', 'm', { from: 'source:9092', topics: 't', ...options })).rejects.toThrow(
    message,
  );
});

it('manages a mirror over HTTP, and reports it in the doctor', async () => {
  const rig = await start();
  const { ok, send } = serveApi(rig.target.cluster);
  const findings = async (): Promise<string[]> =>
    (await ok('GET /cluster/doctor')).findings
      .filter(({ check }) => check === 'mirrors' || check === 'restores')
      .map(({ severity, message }) => `${severity}: ${message}`);
  expect(await findings()).toEqual([]);
  const { name: _name, ...settings } = rig.settings();
  await ok('POST /mirrors', rig.settings());
  expect((await send('POST /mirrors', rig.settings())).status).toBe(409);
  expect((await send('GET /mirrors/other')).status).toBe(404);
  await rig.caughtUp();
  expect(await ok('GET /mirrors/m')).toMatchObject({ lag: 0, topics: [{ topic: 't', partitions: [{ end: 2 }] }] });
  expect((await ok('GET /topics/t')).importing).toEqual({ kind: 'mirror', name: 'm' });
  expect(await send('POST /topics/t/records', { records: [{ value: 'x' }] })).toMatchObject({
    status: 400,
    error: expect.stringContaining('read-only'),
  });
  expect(await findings()).toEqual(['ok: mirror m is copying 1 topic, 0 offsets behind']);
  const seen = { headers: { 'flotilla-instances': (await ok('GET /mirrors/m')).instance } };
  await ok('POST /mirrors/m/settings', { ...settings, exclude: 'x' }, seen);
  expect((await send('DELETE /mirrors/m?deleteTopics', undefined, seen)).status).toBe(412);
  await ok('POST /mirrors/m/pause');
  expect(await findings()).toEqual(['warning: mirror m is paused']);
  await ok('POST /mirrors/m/resume');
  await rig.wait(rig.source.admin.deleteTopic('t'));
  await rig.failure('t');
  await rig.wait(new ImportAdmin(rig.target.client, 'r').create([{ name: 'half', partitions: 1 }]));
  expect(await findings()).toEqual([
    expect.stringMatching(/^error: mirror m has stopped copying 1 topic; t: /),
    expect.stringMatching(/^warning: restore r .* half/),
  ]);
  await ok('POST /mirrors/m/promote', { force: true });
  await rig.until(({ state }) => state === 'promoted');
  await ok('DELETE /mirrors/m');
  expect([await ok('GET /mirrors'), (await ok('GET /topics/t')).importing]).toEqual([{ mirrors: [] }, null]);
});
