/** BullMQ's side of the trees. A chain is a flow that is nested once for each stage, with no job besides. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { TreeShape } from './job-system.ts';

interface FlowJob {
  readonly name: string;
  readonly queueName: string;
  readonly children?: readonly FlowJob[];
}

type Processor = (job: { name: string; getChildrenValues(): Promise<Record<string, number>> }) => Promise<unknown>;

export interface BullFlows {
  readonly FlowProducer: new (options: object) => {
    addBulk(flows: readonly FlowJob[]): Promise<unknown>;
    close(): Promise<void>;
  };
  readonly Worker: new (name: string, processor: Processor, options: object) => { close(): Promise<void> };
}

export async function runFlows(
  { FlowProducer, Worker }: BullFlows,
  connection: object,
  name: string,
  shape: TreeShape,
  concurrency: number,
): Promise<number> {
  const [parents, a, b] = [`${name}-parents`, `${name}-a`, `${name}-b`];
  const leaves = Array.from({ length: shape.children }, (_, at) => ({ name: 'leaf', queueName: at % 2 === 0 ? a : b }));
  const flowOf = (stages: number, own = 'stage'): FlowJob => ({
    name: own,
    queueName: parents,
    children: stages === 1 ? leaves : [flowOf(stages - 1)],
  });
  let [left, total] = [shape.parents, 0];
  let finish = (): void => undefined;
  const finished = new Promise<void>((resolve) => (finish = resolve));
  const handle: Processor = async (job) => {
    const sum = Object.values(await job.getChildrenValues()).reduce((all, value) => all + value, 0);
    if (job.name !== 'root') return sum + 1;
    total += sum;
    if ((left -= 1) === 0) finish();
    return sum;
  };
  const [producer, options] = [new FlowProducer({ connection }), { connection, concurrency }];
  const workers = [
    new Worker(parents, handle, options),
    ...[a, b].map((each) => new Worker(each, async () => 1, options)),
  ];
  await sleep(500);
  const started = performance.now();
  await producer.addBulk(Array.from({ length: shape.parents }, () => flowOf(shape.stages, 'root')));
  await finished;
  const ms = performance.now() - started;
  await Promise.all([producer, ...workers].map((each) => each.close()));
  if (total !== shape.parents * shape.children * shape.stages) throw new Error(`the results add up to ${total}`);
  return ms;
}
