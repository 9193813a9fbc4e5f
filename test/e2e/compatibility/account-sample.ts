/** A user with RabbitMQ's password hash, a tag and a permission. Committed fixtures hold this sample, so its values must not change. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import amqp from 'amqplib';

const SALT = Buffer.from('salt');
const HASH = Buffer.concat([SALT, createHash('sha256').update(SALT).update('secret').digest()]).toString('base64');
const FILE = {
  users: [{ name: 'imported', password_hash: HASH, tags: ['management'] }],
  permissions: [{ user: 'imported', vhost: '/', configure: '^imported\\..*', write: '', read: '^(a|b)$' }],
};

async function importFile(cluster): Promise<string[]> {
  const response = await fetch(`http://${cluster.address(2, 'admin')}/api/v1/definitions?users`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(FILE),
  });
  const text = await response.text();
  assert.equal(response.status, 200, text);
  return JSON.parse(text).results.map(({ action }) => action);
}

export const accounts = {
  write: async (cluster) => assert.deepEqual(await importFile(cluster), ['create', 'create']),
  async verify(cluster) {
    assert.deepEqual(await importFile(cluster), ['unchanged', 'unchanged']);
    const connection = await amqp.connect(`amqp://imported:secret@${cluster.address(2, 'amqp')}`);
    const channel = await connection.createChannel();
    channel.on('error', () => undefined);
    await channel.assertQueue('imported.own', { exclusive: true });
    await assert.rejects(channel.assertQueue('foreign', { exclusive: true }), /403/);
    await connection.close();
  },
};
