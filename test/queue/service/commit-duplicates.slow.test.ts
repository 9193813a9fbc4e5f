/** The duplicates in a commit need no room. STOMP stands for AMQP and OpenWire, which share its session. */
import { expect, it } from 'vitest';
import { withClient } from '../../rigs/job-rig.ts';
import { frameOf, responses, send, serve, subscribe } from '../../protocols/stomp/stomp-rig.ts';

const TX = { transaction: 't' };

async function commit(stomp, frames: readonly string[]): Promise<string> {
  const all = [frameOf('BEGIN', TX), ...frames, frameOf('COMMIT', { ...TX, receipt: 'c' })];
  return responses(await stomp.send(all, 3000)).join();
}

it.each([
  ['flotilla-dedupe-id', ['a3', 'b3']],
  ['flotilla-job-id', ['a3', 'x3']],
])('drops used and repeated values of %s, and nothing else', (header, last) =>
  withClient({}, async ({ cluster, client, run, drain }) => {
    const [queue, other] = await run([client.queue('q', { maxLength: 2 }), client.queue('other')]);
    const connect = await serve(cluster);
    const to = (name, ...bodies) => bodies.map((body) => send(`/queue/${name}`, body, { ...TX, [header]: body[0] }));
    const stomp = await connect();
    expect(await commit(stomp, to('q', 'x0'))).toBe('RECEIPT c');
    expect(await commit(stomp, [...to('q', 'x1', 'y1', 'y2'), ...to('other', 'x1')])).toBe('RECEIPT c');
    expect(await commit(stomp, to('q', 'x2'))).toBe('RECEIPT c');
    expect(await commit(stomp, [...to('q', 'x2', 'z2'), ...to('other', 'z2')])).toBe('ERROR c');
    expect([await drain(queue), await drain(other)]).toEqual([['x0', 'y1'], ['x1']]);
    expect(await commit(await connect(), to('q', ...last, 'x4'))).toBe('RECEIPT c');
    expect(await drain(queue)).toEqual(last);
  }),
);

it('keeps the next step of a job that the commit acknowledges', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const queue = await run(client.queue('q', { maxLength: 2 }));
    await run([...'xy'].map((jobId) => queue.send(jobId, { jobId })));
    const stomp = await (await serve(cluster))();
    const [{ ack }] = await stomp.send([subscribe('/queue/q', { ack: 'client-individual', 'prefetch-count': 1 })]);
    const sends = [...'xyyy'].map((id) => send('/queue/q', `${id}2`, { ...TX, 'flotilla-job-id': id }));
    expect(await commit(stomp, [frameOf('ACK', { ...TX, id: ack }), ...sends])).toBe('RECEIPT c');
    expect((await run(queue.peek())).map((job) => job.text())).toEqual(['x2', 'y']);
  }));

it('drops the duplicate job of `atomically` for a user who may only write', () =>
  withClient(
    { settings: ['authorizer=true', 'allow.everyone.if.no.acl.found=true'] },
    async ({ cluster, client, run, drain }) => {
      const queue = await run(client.queue('q', { maxLength: 2 }));
      const sendAll = (ids) =>
        run(client.atomically((tx) => [...ids].forEach((jobId) => tx.send(queue, jobId, { jobId }))));
      await sendAll('f');
      await drain(queue);
      const acl = {
        resourceType: 'topic',
        name: 'q',
        pattern: 'literal',
        principal: 'User:*',
        host: '*',
        operation: 'write',
        permission: 'allow',
      };
      await run(
        cluster
          .node(1)
          .node.commands()
          .submit({ kind: 'create-acls', acls: [acl] }, 5000),
      );
      await expect(run(queue.peek())).rejects.toMatchObject({ code: 'TOPIC_AUTHORIZATION_FAILED' });
      await sendAll('x');
      await sendAll('xy');
      await expect(sendAll('f')).rejects.toMatchObject({ code: 'POLICY_VIOLATION' });
    },
  ));
