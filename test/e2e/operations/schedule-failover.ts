/**
 * `npm run task -- failover:schedule [--seconds 600] [--kills 20]`: a cron schedule and an interval that run every second on three
 * real nodes, while their leader gets kill -9 again and again. Every run must be in the log, and reach the worker, as one message.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { startCluster } from '../../../chaos/testing.ts';
import { connect } from '../../../src/client/connect.ts';

const QUEUE = 'ticks';
const DRAIN_MS = 60_000;

const options = { seconds: { type: 'string', default: '600' }, kills: { type: 'string', default: '20' } } as const;
const { values } = parseArgs({ options });
const [seconds, kills] = [Number(values.seconds), Number(values.kills)];
if (!Number.isInteger(seconds) || !Number.isInteger(kills) || seconds < 1 || kills < 0) {
  console.error('--seconds must be a positive integer, and --kills an integer of at least 0');
  process.exit(64);
}

const cluster = await startCluster();
const client = await connect(cluster.bootstrap, { onError: () => undefined });
try {
  const queue = await client.queue(QUEUE);
  /** The ids of the messages that the worker got, by schedule and due time. */
  const worked = new Map<string, Set<string>>();
  queue.work(({ id, schedule }) => {
    const run = `${schedule?.name} ${schedule?.time}`;
    worked.set(run, (worked.get(run) ?? new Set()).add(id));
  });
  const schedules = [
    await queue.schedule('cron', '* * * * * *', 'tick'),
    await queue.schedule('every', { every: '1s' }, 'tick'),
  ];
  const expected = schedules.flatMap(({ name, nextRunAt }) =>
    Array.from({ length: seconds }, (_, index) => `${name} ${(nextRunAt ?? 0) + index * 1000}`),
  );
  const started = Date.now();
  for (let kill = 0; kill < kills; kill += 1) {
    // Every other kill comes within a few milliseconds of a cron run, while that is being replicated.
    const second = Math.ceil((started + ((kill + 0.5) * seconds * 1000) / kills) / 1000) * 1000;
    await sleep(Math.max(0, second - 200 - Date.now()));
    const leader = await cluster.leader(QUEUE);
    await sleep(Math.max(0, second + (kill % 2 === 0 ? kill % 6 : (kill * 137) % 1000) - Date.now()));
    await cluster.kill(leader);
    await sleep(1000);
    await cluster.start(leader);
  }
  await sleep(Math.max(0, started + seconds * 1000 - Date.now()));
  for (const deadline = Date.now() + DRAIN_MS; Date.now() < deadline && !expected.every((run) => worked.has(run));)
    await sleep(100);
  const stored = new Map<string, number[]>();
  for (const { headers, timestamp } of await cluster.records(QUEUE)) {
    const text = (name: string): string => String(headers.find(({ key }) => key === name)?.value);
    const run = `${text('flotilla-schedule')} ${text('flotilla-scheduled-at')}`;
    stored.set(run, [...(stored.get(run) ?? []), timestamp - Number(text('flotilla-scheduled-at'))]);
  }
  const missing = expected.filter((run) => !stored.has(run) || !worked.has(run));
  const doubled = [...stored].filter(([run, copies]) => copies.length > 1 || (worked.get(run)?.size ?? 0) > 1);
  const lateMs = [...stored.values()].flat().sort((left, right) => left - right);
  console.log(
    `${expected.length} runs in ${seconds} s, ${kills} leader kills: ${missing.length} missing, ${doubled.length} doubled`,
  );
  console.log(`enqueued after the due time: median ${lateMs[lateMs.length >> 1]} ms, longest ${lateMs.at(-1)} ms`);
  for (const run of missing) console.log(`missing: ${run}`);
  for (const [run] of doubled) console.log(`doubled: ${run}`);
  if (missing.length + doubled.length > 0) process.exitCode = 1;
} finally {
  await client.close();
  await cluster.stop();
}
