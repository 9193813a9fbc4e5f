/** The first request of `connect` and of a command, to nodes that accept the connection but do not respond. */
import { describe, expect, it } from 'vitest';
import { startCluster } from '../../chaos/testing.ts';
import { firstContact } from '../../src/client/first-contact.ts';
import { KafkaClient, parseAddress } from '../../src/client/index.ts';

const TIMEOUT_MS = 10_000;

describe.each([
  ['connect', { strictTimeouts: true }, (kafka) => firstContact(kafka, 0)],
  ['a command', { checksFirstNode: true }, (kafka) => kafka.refresh([])],
])('%s', (_, options, contact) => {
  async function start(states: readonly ('pause' | 'kill')[]) {
    const cluster = await startCluster({ nodes: 3, clock: 'virtual', seed: 1 });
    const { ports } = cluster.client();
    const bootstrap = cluster.simulation.bootstrap().map((text) => parseAddress(text));
    const timeouts = { requestTimeoutMs: TIMEOUT_MS, callTimeoutMs: TIMEOUT_MS };
    const kafka = new KafkaClient(ports, { bootstrap, clientId: 'app', ...timeouts, ...options });
    for (const [index, state] of states.entries()) cluster[state](index + 1);
    const since = ports.clock.now();
    const outcome = Promise.allSettled([contact(kafka)]).then(([result]) => ({
      ...result,
      tookMs: ports.clock.now() - since,
    }));
    return { cluster, outcome };
  }

  it.each([[['pause', 'pause', 'pause']], [['kill', 'pause', 'pause']]])(
    'waits for nodes that respond within its timeout: %j',
    async (states) => {
      const { cluster, outcome } = await start(states);
      await cluster.pass(5000);
      for (const node of [2, 3]) cluster.resume(node);
      expect(await cluster.until(outcome)).toMatchObject({ status: 'fulfilled' });
    },
  );

  it('names the silent nodes within its timeout', async () => {
    const { cluster, outcome } = await start(['pause', 'pause', 'pause']);
    const { reason, tookMs } = await cluster.until(outcome);
    expect(reason).toMatchObject({ kind: 'timeout', message: expect.stringContaining('did not respond') });
    expect(reason.addresses).toHaveLength(3);
    expect(tookMs).toBeGreaterThan(TIMEOUT_MS - 3000);
    expect(tookMs).toBeLessThanOrEqual(TIMEOUT_MS);
  });

  it('fails at once when every node refuses', async () => {
    const { cluster, outcome } = await start(['kill', 'kill', 'kill']);
    const { reason, tookMs } = await cluster.until(outcome);
    expect(reason).toMatchObject({ kind: 'unreachable' });
    expect(tookMs).toBeLessThan(1000);
  });
});
