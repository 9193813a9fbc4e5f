/**
 * DescribeProducers: the producers that a replica remembers, with their open transactions: how admins find hanging ones (KIP-664).
 * However often a partition is asked for, it is told once.
 */
import type { Partition } from '../../../partition/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler } from '../server/index.ts';
import { API_TABLE, errorCode } from '../../../kafka-wire/index.ts';
import type { DescribeProducersResponse } from '../../../kafka-wire/index.ts';
import { findPartition, findTopic } from './broker-view.ts';
import type { BrokerView } from './broker-view.ts';
import { refusalCode, refusalMessage } from './refusal-code.ts';

type Answer = DescribeProducersResponse['topics'][number]['partitions'][number];

function failed(partitionIndex: number, code: number, errorMessage: string | null = null): Answer {
  return { partitionIndex, errorCode: code, errorMessage, activeProducers: [] };
}

/** As this replica's log has them; waits while they are being read from it. */
async function describe(partition: Partition, index: number): Promise<Answer> {
  const { producers } = partition;
  await new Promise<void>((resolve) => producers.whenSettled(resolve));
  const refusal = partition.refuseRead(null, true);
  if (refusal !== null) return failed(index, refusalCode(refusal), refusalMessage(refusal));
  if (!producers.covers) return failed(index, errorCode('KAFKA_STORAGE_ERROR'));
  return {
    partitionIndex: index,
    errorCode: 0,
    activeProducers: producers.state.describe().map((producer) => ({
      producerId: producer.producerId,
      producerEpoch: producer.producerEpoch,
      lastSequence: producer.lastSequence,
      lastTimestamp: producer.lastTimestamp,
      coordinatorEpoch: producer.coordinatorTerm ?? -1,
      currentTxnStartOffset: producer.openFrom ?? -1,
    })),
  };
}

async function describeOne(broker: BrokerView, topicName: string, index: number): Promise<Answer> {
  const found = findPartition(broker, findTopic(broker, topicName, '', false), index);
  if (found === null) return failed(index, errorCode('UNKNOWN_TOPIC_OR_PARTITION'));
  if (found.hosted === null) return failed(index, errorCode('NOT_LEADER_OR_FOLLOWER'));
  const refusal = found.hosted.refuseRead(null, true);
  if (refusal !== null) return failed(index, refusalCode(refusal), refusalMessage(refusal));
  return await describe(found.hosted, index);
}

export function describeProducersHandler(broker: BrokerView): ApiHandler {
  return apiHandler(API_TABLE.describeProducers, async (request) => {
    const asked = new Map<string, Set<number>>();
    for (const { name, partitionIndexes } of request.topics) {
      const indexes = asked.get(name) ?? new Set();
      for (const index of partitionIndexes) indexes.add(index);
      asked.set(name, indexes);
    }
    const topics = await Promise.all(
      [...asked].map(async ([name, indexes]) => ({
        name,
        partitions: await Promise.all([...indexes].map((index) => describeOne(broker, name, index))),
      })),
    );
    return respond({ topics });
  });
}
