/**
 * Runs a sequence and returns each step's outcome: its response, then the queues' counts and what the consumers got. The last outcome
 * holds the messages that are left. Effects are asynchronous on both servers, so each step is observed until they are complete.
 */
import { isDeepStrictEqual } from 'node:util';
import type { ChannelModel } from 'amqplib';
import { Client, SKIPPED } from './client.ts';
import type { Step } from './steps.ts';

/** Resolves to the outcome of step `index`, once its effects are complete. */
export type Settle = (observe: () => Promise<unknown>, index: number) => Promise<unknown>;

export async function runSequence(
  connection: ChannelModel,
  prefix: string,
  steps: readonly Step[],
  settle: Settle,
  expected?: readonly unknown[],
): Promise<readonly unknown[]> {
  const client = new Client(connection, prefix);
  const outcomes: unknown[] = [];
  const run = async (): Promise<unknown> => {
    for (const [index, step] of steps.entries()) {
      const result = await client.perform(step);
      if (result === SKIPPED) {
        outcomes.push(result);
        continue;
      }
      const listed = client.listedAfter(step);
      if (listed !== null) return outcomes.push(listed);
      outcomes.push(await settle(async () => client.anonymous({ result, ...(await client.observe()) }), index));
      if (expected !== undefined && !isDeepStrictEqual(outcomes[index], expected[index])) return null;
      client.endStep();
    }
    return outcomes.push(client.anonymous(await client.drain()));
  };
  // The calls in progress reject too.
  connection.on('error', (error: Error) => outcomes.push(`the connection failed: ${error.message}`));
  try {
    await client.start();
    await run();
    await client.cleanUp();
  } catch (error) {
    outcomes.push(`${prefix} failed: ${String(error)}`);
  }
  return outcomes;
}

/** For the real server: observes until two observations with a barrier between them agree. */
export function untilStable(barrier: () => Promise<unknown>): Settle {
  return async (observe) => {
    for (let before = await observe(); ;) {
      await barrier();
      const after = await observe();
      if (isDeepStrictEqual(before, after)) return after;
      before = after;
    }
  };
}

/** For Flotilla: observes until the real server's outcome appears. An effect that comes on top of it shows in a later step. */
export function untilExpected(expected: readonly unknown[], pause: (milliseconds: number) => Promise<unknown>): Settle {
  return async (observe, index) => {
    for (let milliseconds = 1; ; milliseconds *= 2) {
      const outcome = await observe();
      if (isDeepStrictEqual(outcome, expected[index]) || milliseconds > 512) return outcome;
      await pause(milliseconds);
    }
  };
}
