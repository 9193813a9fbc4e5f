/** Changes the members and the leader. The last `close` has no peer left to keep the process alive. */
import assert from 'node:assert/strict';
import { openLog } from 'flotilla/log';

const members = process.env.ADDRESSES.split(',').map((address, at) => `${at + 1}@${address}`);
const open = (id, voters) => openLog({ id, directory: `data-${id}`, voters });
const [one, two] = await Promise.all([1, 2].map((id) => open(id, members.slice(0, 2))));
await one.append(Buffer.from('a'));
const three = await open(3, members);
await one.addLearner(members[2]);
await one.removeLearner(3);
await one.addVoter(members[2]);
const leads = new Promise((resolve) => three.onLeadership(({ isLeader }) => isLeader && resolve()));
assert.equal(await one.transferLeadership(3), 3);
await leads;
assert(three.leadership().isLeader);
await one.setPreferredLeader(3);
await three.removeVoter(1);
for (const log of [one, two, three]) await log.close();
console.log('finished');
