/** Voters are replaced, added and removed while clients write. */
import { describe, expect, it } from 'vitest';
import { hasVote, partitionVoters } from '../../../src/cluster/metadata/index.ts';
import { API_TABLE, ERROR_CODES } from '../../../src/kafka-wire/index.ts';
import { NodeView } from '../../../src/protocols/http/index.ts';
import { tell } from '../../rigs/story.ts';

const QUORUM = { configs: { replication: 'quorum' } };

function isRestored(cluster, node) {
  const image = cluster.image();
  const partitions = [...image.topicsById.values()].flatMap((topic) => topic.partitions);
  const counts = (each) =>
    each.replication === 'isr' ? each.isr.includes(node) : hasVote(image, partitionVoters(each), node);
  return cluster.isReady(node) && hasVote(image, image.voters, node) && partitions.every(counts);
}

function status(cluster) {
  return new NodeView(cluster.node(cluster.controller()).node, () => true).status();
}

function untilFenced(cluster, node) {
  return cluster.until(() => cluster.image().brokers.get(node).fenced && cluster.controller() !== null, 5000, 'fenced');
}

async function wipe(cluster, node) {
  cluster.kill(node);
  cluster.machine(node).wipe();
  await cluster.wait(cluster.start(node));
}

async function replace(cluster, node) {
  await wipe(cluster, node);
  await cluster.until(() => isRestored(cluster, node), 20_000, `node ${node} votes again`);
}

describe('a wiped voter', () => {
  it('regains its votes, so that all nodes can be replaced in turn', async () => {
    await tell({}, async (stage) => {
      await stage.topic('q', QUORUM);
      await stage.topic('t');
      const writers = ['q', 't'].map((topic) => stage.writer({ topic, idempotent: true, everyMs: 100 }).start());
      await stage.cluster.run(300);
      for (const node of [1, 2, 3]) await replace(stage.cluster, node);
      await stage.end();
      for (const writer of writers) expect(writer.acked).toBeGreaterThan(5);
    });
  });

  it('learns and keeps the current voters when the entries that name them are deleted', async () => {
    await tell({}, async (stage) => {
      const { cluster } = stage;
      await stage.topic('q', QUORUM);
      await replace(cluster, 1);
      const voters = partitionVoters(cluster.record('q', 0));
      const { replica } = cluster.replica(cluster.leader('q', 0), 'q', 0);
      replica.input({ kind: 'advance-log-start', to: replica.highWatermark });
      await cluster.run(200);
      await replace(cluster, 2);
      cluster.powerLoss(2, 'lose-all');
      await cluster.startAll();
      expect(cluster.replica(2, 'q', 0).replica.core.log.baseVoters).toEqual(voters);
    });
  });
});

describe('the metadata quorum', () => {
  it('grows from 1 to 5 voters and shrinks to another node, which the founder joins through an observer', async () => {
    await tell({ nodes: 5, voters: 1 }, async (stage) => {
      const { cluster, admin } = stage;
      const tolerated = [];
      for (const node of [2, 3, 4, 5]) {
        await cluster.wait(admin.addVoter(node));
        tolerated.push(status(cluster).membership.toleratedFailures);
      }
      expect(tolerated).toEqual([0, 1, 1, 2]);
      await stage.topic('t');
      expect(status(cluster).membership).toMatchObject({ toleratedFailures: 1, limitedBy: { topic: 't' } });
      const writer = stage.writer({ topic: 't', idempotent: true, everyMs: 50 }).start();
      for (const node of [1, 2, 3, 4]) await cluster.wait(admin.removeVoter(node));
      expect(cluster.image().voters).toMatchObject([{ node: 5 }]);
      expect(writer.longestGap).toBeLessThan(500);
      writer.stop();
      await expect(cluster.wait(admin.removeVoter(5))).rejects.toThrow('node 5 is the last voter');

      const { clusterId } = cluster.image();
      cluster.kill(1);
      await cluster.run(2500);
      await cluster.wait(admin.unregisterBroker(1));
      expect(cluster.configure(1, ['join=node2:1,node2:9092,node1:9192,node2:9192'])).toBeNull();
      await wipe(cluster, 1);
      await cluster.untilReady();
      expect(cluster.node(1).node.image().clusterId).toBe(clusterId);
      await stage.end();
    });
  });

  it('refuses unsafe and invalid steps with the reason', async () => {
    await tell({ nodes: 4, voters: 3 }, async (stage) => {
      const { cluster, admin } = stage;
      const refuses = (call, reason) => expect(cluster.wait(call)).rejects.toThrow(reason);
      const whyNot = (node) => status(cluster).membership.nodes.find((each) => each.node === node).irreplaceable;
      const client = cluster.client('raw');
      const request = {
        clusterId: null,
        timeoutMs: 1000,
        voterId: 4,
        voterDirectoryId: 'AAAAAAAAAAAAAAAAAAAAAQ',
        listeners: [],
      };
      const codeOf = async (api, more) =>
        (await cluster.wait(client.any(api.schema, { ...request, ...more }))).errorCode;
      expect(await codeOf(API_TABLE.addRaftVoter, {})).toBe(ERROR_CODES.INVALID_VOTER_KEY.code);
      expect(await codeOf(API_TABLE.addRaftVoter, { clusterId: 'other' })).toBe(
        ERROR_CODES.INCONSISTENT_CLUSTER_ID.code,
      );
      expect(await codeOf(API_TABLE.removeRaftVoter, { voterId: 1 })).toBe(ERROR_CODES.VOTER_NOT_FOUND.code);
      await refuses(admin.addVoter(-1), 'negative');
      await refuses(admin.addVoter(9), 'node 9 is not registered');
      await refuses(admin.addVoter(1), 'already a voter');
      await refuses(admin.removeVoter(4), 'not a voter');
      await stage.topic('single', { partitions: null, replicationFactor: null, assignments: [[4]] });
      expect([whyNot(1), whyNot(4)]).toEqual([null, 'single-0 would have no in-sync replica']);

      // The CLI of 0.7.0 does not ask for the reason, and matches the text.
      const alive = { errorCode: 42, errorMessage: 'broker 4 is alive; stop it first', reason: '' };
      expect(await cluster.wait(client.any(API_TABLE.unregisterBroker.schema, { brokerId: 4 }))).toMatchObject(alive);
      await expect(cluster.wait(admin.unregisterBroker(4))).rejects.toMatchObject({ reason: 'broker-alive' });

      cluster.kill(3);
      cluster.kill(4);
      await untilFenced(cluster, 3);
      await cluster.run(2500);
      expect([whyNot(1), whyNot(3)]).toEqual(['the metadata quorum would lose its majority', null]);
      await refuses(admin.removeVoter(1), 'would lose the quorum');
      await refuses(admin.addVoter(4), 'not serving');
      await refuses(admin.unregisterBroker(3), 'node 3 is a voter');
      await refuses(admin.unregisterBroker(4), 'last in-sync replica of single-0');
      await cluster.wait(admin.removeVoter(3));
      await cluster.wait(admin.unregisterBroker(3));
      expect([...cluster.image().brokers.keys()].sort((left, right) => left - right)).toEqual([1, 2, 4]);
    });
  });
});
