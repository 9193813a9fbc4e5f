/**
 * The throughput of `amqp.ts` over AMQP 1.0, with go-amqp: pipelined sends fill a quorum queue, and then a receiver empties it.
 * Rounds repeat until their rate is level. The median of five more is reported.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { connect } from 'amqplib';
import { goProgram } from '../../interop/amqp1/programs.ts';
import { percentile } from '../figure.ts';
import { warmUntilLevel } from '../warm-up.ts';
import { BODY_BYTES, onBroker, QUEUE_ARGUMENTS, WINDOW } from './amqp.ts';
import type { Workload } from './workload.ts';

const ROUNDS = 5;
const LEVEL_ROUNDS = 2;

/** Messages a second. */
interface Rates {
  readonly sent: number;
  readonly received: number;
}

export const amqp1: Workload = {
  name: 'amqp1',
  about: 'one quorum queue over AMQP 1.0: pipelined sends and receives (needs Go)',
  run: onBroker(async (url, figures, scale) => {
    const program = goProgram('speed');
    const connection = await connect(url);
    const channel = await connection.createChannel();
    const { queue } = await channel.assertQueue(`flotilla-bench-${Date.now()}`, { arguments: QUEUE_ARGUMENTS });
    const args = [url, `/queues/${queue}`, 5000 * scale, WINDOW, BODY_BYTES].map(String);
    const round = async (): Promise<Rates> => JSON.parse((await promisify(execFile)(program, args)).stdout) as Rates;
    try {
      await warmUntilLevel(() => round().then(({ sent, received }) => Math.sqrt(sent * received)), LEVEL_ROUNDS);
      const rounds: Rates[] = [];
      while (rounds.length < ROUNDS) rounds.push(await round());
      const median = (rate: keyof Rates): number =>
        percentile(
          rounds.map((each) => each[rate]),
          0.5,
        );
      figures.add('sent and accepted', median('sent'), '/s');
      figures.add('received and accepted', median('received'), '/s');
    } finally {
      await channel.deleteQueue(queue);
      await connection.close();
    }
  }),
};
