/**
 * Behaviours that clients in JavaScript do in the same words: what each calls its options it says here.
 *
 * `client`: `create`, `send`, `read`, `valuesOf`, `numbered(count, name, partitions)`, `outcomeOf`, `withProducer`; `oneInFlight`, the
 * options of an idempotent producer; `timestampOf` of milliseconds; `sendOne(producer, topic, value, partition)`;
 * `follow(brokers, topic)`, a member of a
 * group that reads, with `values()` and `close()`; `partitionOf` a record that was read.
 */
import { until } from './outcomes.mjs';

const STEADY = { records: 600, everyMs: 20 };

export const sameBehaviours = (client) => ({
  async badTimestamp(brokers, topic) {
    await client.create(brokers, topic, 1, { 'message.timestamp.before.max.ms': '1000' });
    const record = { value: 'a', timestamp: client.timestampOf(1_600_000_000_000) };
    return client.outcomeOf(client.send(brokers, topic, [record]));
  },

  async parallelWriters(brokers, topic) {
    await client.create(brokers, topic, 3);
    const write = (writer) => client.send(brokers, topic, client.numbered(200, `writer ${writer}`, 3));
    await Promise.all([0, 1, 2, 3].map(write));
    // A slow machine makes a client send some twice: it is not idempotent here.
    return new Set(client.valuesOf(await client.read(brokers, topic, 800))).size;
  },

  async idempotent(brokers, topic) {
    await client.create(brokers, topic);
    await client.withProducer(brokers, client.oneInFlight, async (producer) => {
      for (let at = 0; at < 100; at += 1) await client.sendOne(producer, topic, String(at));
    });
    return client.valuesOf(await client.read(brokers, topic, 100)).every((value, at) => value === String(at));
  },

  async steady(brokers, topic) {
    await client.create(brokers, topic, 3);
    const member = await client.follow(brokers, topic);
    await client.withProducer(brokers, client.oneInFlight, async (producer) => {
      for (let at = 0; at < STEADY.records; at += 1) {
        // Who leaves the partition to kafkajs loses records here: see docs/protocols/kafka.md.
        await client.sendOne(producer, topic, String(at), at % 3);
        await new Promise((resolve) => setTimeout(resolve, STEADY.everyMs));
      }
    });
    const seen = () => new Set(member.values()).size;
    // Whose coordinator died they may ask again only after many seconds.
    await until('all records in the group', () => seen() === STEADY.records, 120_000);
    await member.close();
    const found = await client.read(brokers, topic, STEADY.records);
    const values = client.valuesOf(found).map(Number);
    const newest = new Map();
    const rises = (value, at) => {
      const partition = client.partitionOf(found[at]);
      const isNext = value > (newest.get(partition) ?? -1);
      newest.set(partition, value);
      return isNext;
    };
    return { group: seen(), stored: values.length, inOrder: values.every(rises) };
  },
});
