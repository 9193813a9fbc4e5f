/** The status of an HTTP publish that a full queue refuses. */
import { expect, it } from 'vitest';
import { serveApi } from '../../../rigs/http-api-rig.ts';
import { tell } from '../../../rigs/story.ts';

it('a full queue responds with 429, and says which messages it took', () =>
  tell({ nodes: 1 }, async ({ cluster }) => {
    const { ok, send } = serveApi(cluster);
    await ok('POST /queues', { name: 'jobs', configs: { 'queue.max.length': '1' } });
    expect(await send('POST /queues/jobs/messages', { records: [{ value: 'a' }, { value: 'b' }] })).toMatchObject({
      status: 429,
      results: [{ offset: expect.any(Number) }, { error: expect.stringMatching(/full/) }],
    });
  }));
