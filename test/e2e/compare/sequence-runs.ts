/** The programs of `pairs` and `generated:*`. Their results do not depend on scheduling, so two builds must give the same. */
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'amqplib';
import { manualCluster } from '../../../chaos/live/manual-cluster.ts';
import * as amqp from '../../interop/amqp/generated/run.ts';
import { sequences as amqpSequences } from '../../interop/amqp/generated/steps.ts';
import type { Step as AmqpStep } from '../../interop/amqp/generated/steps.ts';
import * as beanstalk from '../../interop/beanstalk/sequence.ts';
import { needsOneNode, sequences as beanstalkSequences } from '../../interop/beanstalk/sequences.ts';
import { serverOf } from '../../interop/beanstalk/simulated-clients.ts';
import { anyProgram, Side } from '../../pairs/commit-program.ts';
import type { Program as Commits } from '../../pairs/commit-program.ts';
import type { Observation } from './judge.ts';
import { Site } from './site.ts';
import type { Product } from './site.ts';

export type CommitProgram = { readonly kind: 'commits' } & Commits;
export type BeanstalkProgram = { readonly kind: 'beanstalk-commands'; readonly steps: readonly beanstalk.Step[] };
export type AmqpProgram = { readonly kind: 'amqp-commands'; readonly steps: readonly AmqpStep[] };

export const anyCommitProgram = anyProgram.map((program): CommitProgram => ({ kind: 'commits', ...program }));
export const anyBeanstalkProgram = beanstalkSequences.map((steps): BeanstalkProgram => ({
  kind: 'beanstalk-commands',
  steps,
}));
export const anyAmqpProgram = amqpSequences.map((steps): AmqpProgram => ({ kind: 'amqp-commands', steps }));

const STABLE_MS = 100;

export async function runCommits(product: Product, program: CommitProgram, seed: number): Promise<Observation> {
  const site = await Site.start(product, seed, { nodes: 1, settings: [] });
  const notes: string[] = [];
  const client = site.client(site.cluster.clientPorts(), (error) => notes.push(String(error)));
  const play = async (): Promise<unknown[]> => {
    const side = await Side.open(client, 'jobs', program, 'events');
    const results: unknown[] = [];
    for (const [at, step] of program.steps.entries()) {
      if (step.receives && at > 0) await side.receive();
      const failure = await side.atomically(step, String(at)).catch((error) => [error.outcome, error.code]);
      results.push({ failure, state: await side.state() });
    }
    return results;
  };
  return { measures: {}, results: await site.cluster.wait(play()), notes };
}

export async function runBeanstalkCommands(
  product: Product,
  { steps }: BeanstalkProgram,
  seed: number,
): Promise<Observation> {
  const nodes = needsOneNode(steps) ? 1 : beanstalk.CLIENTS;
  const { cluster } = await Site.start(product, seed, { nodes, settings: ['protocols=beanstalk'] });
  return { measures: {}, results: await beanstalk.runSequence(serverOf(cluster), steps), notes: [] };
}

/** amqplib needs real sockets, so this starts a real node. It waits for the baseline's results where it has them. */
export async function runAmqpCommands(
  { program }: Product,
  { steps }: AmqpProgram,
  _seed: number,
  expected?: readonly unknown[],
): Promise<Observation> {
  const cluster = await manualCluster({ slots: 1 });
  try {
    await cluster.start(1, { program, settings: { protocols: 'amqp' } }).ready();
    const connection = await connect(`amqp://${cluster.address(1, 'amqp')}`, { noDelay: true });
    const settle =
      expected === undefined ? amqp.untilStable(() => sleep(STABLE_MS)) : amqp.untilExpected(expected, sleep);
    return {
      measures: {},
      results: await amqp.runSequence(connection, 'compare.', steps, settle, expected),
      notes: [],
    };
  } finally {
    await cluster.stop();
  }
}
