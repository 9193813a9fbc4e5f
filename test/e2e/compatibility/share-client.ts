/** The low-level client and the simulated tests' share group member, on real sockets. The member consumes partition 0 of one topic. */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseAddress } from '../../../src/client/address.ts';
import { KafkaClient } from '../../../src/client/index.ts';
import { NodeClock, NodeNetwork, nodeRandom } from '../../../src/platform/runtime/index.ts';
import { ShareMember } from '../../rigs/share-member.ts';

export async function withKafkaClient({ brokers }, body) {
  const ports = { clock: new NodeClock(), network: new NodeNetwork(() => undefined), random: nodeRandom() };
  const client = new KafkaClient(ports, { bootstrap: brokers.map(parseAddress), clientId: 'sample' });
  try {
    await body(client);
  } finally {
    client.close();
  }
}

export function withShareMember(nodes, topic, groupId, body) {
  return withKafkaClient(nodes, async (client) => {
    let leader = null;
    const findLeader = async () => (leader = (await client.topic(topic)).partitions[0].leader);
    const pass = (milliseconds) => sleep(milliseconds).then(findLeader);
    await findLeader();
    const cluster = { client: () => client, until: (promise) => promise, pass, leader: () => leader };
    const member = await new ShareMember(cluster, 'AAAAAAAAAAAAAAAAAAAAAQ', { topic, groupId }).join();
    await body(member);
    await member.leave();
  });
}
