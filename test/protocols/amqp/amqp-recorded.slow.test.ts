/** Sequences on which Flotilla once differed from RabbitMQ 4.3.6, with RabbitMQ's outcomes. `npm run task -- generated amqp` finds more. */
import { expect, it } from 'vitest';
import { runSequence, untilExpected } from '../../interop/amqp/generated/run.ts';
import { readCases } from '../../interop/generated.ts';
import { amqplibStory } from './amqplib-rig.ts';

const cases = readCases('test/interop/amqp/generated/cases.json');

it.each([1, 3])('gives the outcomes of RabbitMQ on %i nodes', (nodes) =>
  amqplibStory({ nodes }, ({ connect, client, pause }) =>
    client(async () => {
      const replay = async ({ steps, outcomes }, index) => {
        const connection = await connect(1 + (index % nodes));
        const actual = await runSequence(connection, `case${index}.`, steps, untilExpected(outcomes, pause), outcomes);
        expect(actual, JSON.stringify(steps)).toEqual(outcomes);
      };
      expect(cases.length).toBeGreaterThan(0);
      await Promise.all(cases.map(replay));
    }),
  ),
);
