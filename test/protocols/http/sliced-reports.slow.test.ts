/** Reports that take many slices stay valid while their topics are deleted and created again. */
import { expect, it } from 'vitest';
import { httpAnswerers } from '../../../chaos/wire/index.ts';
import { API_TABLE } from '../../../src/kafka-wire/index.ts';
import { Scheduler } from '../../../storage/index.ts';
import './rabbitmq/management-rig.ts';
import { tell } from '../../rigs/story.ts';

const NAMES = Array.from({ length: 250 }, (_, index) => `jobs-${index}`);
const REPLACED = NAMES.filter((_, index) => index % 60 === 0);
const KEPT = NAMES.filter((name) => !REPLACED.includes(name));
const field = (rows, name: string): string[] => rows.map((row) => row[name]);

/** The topics that each report names, once for each time that it does. */
const REPORTS: Record<string, (text: string) => string[]> = {
  '/metrics': (text) => {
    const series = text.split('\n').flatMap((line) => /^flotilla_\w+(\{.*\})?(?= \S+$)/.exec(line)?.[0] ?? []);
    expect(series.length).toBe(new Set(series).size);
    expect(series.length).toBe(text.match(/^[^#\n]/gm).length);
    return [...text.matchAll(/^flotilla_queue_consumers\{topic="(.*?)"/gm)].map(([, name]) => name);
  },
  '/v1/topics': (text) => field(JSON.parse(text), 'topic'),
  '/v1/hosted': (text) => field(JSON.parse(text), 'topic'),
  '/api/v1/topics?limit=500': (text) => field(JSON.parse(text).topics, 'topic'),
  '/api/v1/queues?sort=ready&limit=500': (text) => field(JSON.parse(text).queues, 'topic'),
  '/api/v1/definitions': (text) => field(JSON.parse(text).topics, 'name'),
  '/api/queues': (text) => field(JSON.parse(text), 'name'),
};

it('lists each topic at most once, and all that did not change', () =>
  tell({ nodes: 1, settings: ['log.level=warn'] }, async ({ cluster }) => {
    const [{ node }, kafka] = [cluster.node(1), cluster.client('operator')];
    const configs = [{ name: 'queue.mode', value: 'queue' }];
    const create = (names) => {
      const topics = names.map((name) => ({ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs }));
      return kafka.any(API_TABLE.createTopics.schema, { topics, timeoutMs: 5000, validateOnly: false });
    };
    const replace = async (): Promise<void> => {
      await kafka.any(API_TABLE.deleteTopics.schema, { topics: REPLACED.map((name) => ({ name })), timeoutMs: 5000 });
      await create(REPLACED);
    };
    await cluster.wait(create(NAMES));
    await cluster.until(() => node.queueEngine.subscriptions().length === NAMES.length, 5000, 'all are served');
    const ports = httpAnswerers(node);
    const read = async (target: string): Promise<string> => {
      const port = target === '/api/queues' ? ports.management : ports.admin;
      const { status, body } = await port({ method: 'GET', target, remote: '127.0.0.1:5', headers: {} });
      let text = typeof body === 'function' ? '' : body.toString();
      if (typeof body === 'function') await body((part) => Promise.resolve(((text += part), true)));
      expect(status, text).toBe(200);
      return text;
    };
    // Each step of a report takes 5 ms.
    const { clock } = node.options.ports;
    const { background } = Object.assign(Scheduler.of(clock), { checksPerSlice: 1 });
    const nextSlice = background.nextSlice.bind(background);
    background.nextSlice = () => new Promise((resolve) => clock.setTimer(5, () => resolve(nextSlice())));
    let [isReading, replacements] = [true, 0];
    const churn = async (): Promise<void> => {
      for (; isReading; replacements += 1) {
        await replace();
        await new Promise<void>((resolve) => cluster.world.after(300, resolve));
      }
    };
    const churning = churn();
    const texts = await cluster.wait(Promise.all(Object.keys(REPORTS).map(read)));
    isReading = false;
    await cluster.wait(churning);
    expect(replacements).toBeGreaterThan(3);
    for (const [at, [target, namesOf]] of Object.entries(REPORTS).entries()) {
      const names = namesOf(texts[at]);
      expect(names.length, target).toBe(new Set(names).size);
      expect(names, target).toEqual(expect.arrayContaining(KEPT));
    }
  }));
