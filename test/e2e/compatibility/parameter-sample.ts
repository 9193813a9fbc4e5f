/** Each kind of parameter but a user's limit, and an operator policy. Committed fixtures hold it, so its values must not change. */
import assert from 'node:assert/strict';

const vhost = 'limited';
const FILE = {
  vhosts: [{ name: vhost, metadata: { description: 'sample', tags: ['a'], default_queue_type: 'quorum' } }],
  parameters: [
    { vhost, component: 'vhost-limits', name: 'limits', value: { 'max-queues': 2 } },
    { vhost, component: 'operator_policy', name: 'cap', value: { pattern: '.*', definition: { 'max-length': 3 } } },
  ],
  global_parameters: [{ name: 'owner', value: { team: 'sample' } }],
};

async function expectImport(cluster, expected: string): Promise<void> {
  const response = await fetch(`http://${cluster.address(2, 'admin')}/api/v1/definitions?parameters=true`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(FILE),
  });
  const text = await response.text();
  assert.equal(response.status, 200, text);
  const actions = JSON.parse(text).results.flatMap(({ kind, action }) => (kind === 'parameter' ? [action] : []));
  // The metadata has a result only if it differs.
  assert.deepEqual(actions, Array(expected === 'create' ? 4 : 3).fill(expected));
}

export const parameters = {
  write: (cluster) => expectImport(cluster, 'create'),
  verify: (cluster) => expectImport(cluster, 'unchanged'),
};
