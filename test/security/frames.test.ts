/** Malformed frames against a whole node. Size fields are in kafka-connection.test.ts, random input in `npm run task -- fuzz`. */
import { describe, expect, it } from 'vitest';
import { SERVED_APIS } from '../../src/kafka-wire/index.ts';
import { batch, frame, produceBody, startNode } from './raw-clients.ts';

function sized(hex) {
  const bytes = Buffer.from(`00000000${hex.replaceAll(' ', '')}`, 'hex');
  bytes.writeInt32BE(bytes.length - 4);
  return bytes;
}

const int16 = (value) => (value & 0xffff).toString(16).padStart(4, '0');
const METADATA_1 = '0003 0001 00000001';
const METADATA_9 = '0003 0009 00000001';
const MALFORMED = {
  'client id longer than the frame': `${METADATA_1} 7fff 61`,
  'array count beyond the frame': `${METADATA_1} ffff 7fffffff`,
  'string length beyond the frame': `${METADATA_1} ffff 00000001 7fff 61`,
  'compact count beyond the frame': `${METADATA_9} ffff 00 ffffffff07`,
  'endless varint': `${METADATA_9} ffff 00 ${'80'.repeat(100)}`,
  'tag count beyond the frame': `${METADATA_9} ffff ffffffff07 0000`,
  'tag size beyond the frame': `${METADATA_9} ffff 01 00 ffffffff07`,
  'a flood of tags and no body': `${METADATA_9} ffff a08d06 ${'0000'.repeat(100_000)}`,
  'header v0 where v1 is due': `${METADATA_1} 00000000`,
  'header v1 where v2 is due': `${METADATA_9} ffff 01 000000 00`,
  'more items than the limit': `${METADATA_1} ffff 0007a121 ${'0000'.repeat(500_001)}`,
};

// With a quota, the header is also parsed before the frame is complete.
describe.each([{}, { producer_byte_rate: 1e6 }])('with the quotas %o', (quotas) => {
  it('closes only the connection that sent a malformed frame or an unsupported version', async () => {
    const rig = await startNode();
    await rig.setQuota({ user: null }, quotas);
    const versions = SERVED_APIS.filter(({ schema }) => schema.name !== 'ApiVersions').flatMap(({ schema, accepted }) =>
      [accepted[0] - 1, accepted[1] + 1].map((version) => [
        schema.name,
        `${int16(schema.key)}${int16(version)} 00000001 ffff 00`,
      ]),
    );
    const oversized = Buffer.from('7fffffff0000000900000001ffff', 'hex');
    const cases = [...Object.entries(MALFORMED), ...versions].map(([name, hex]) => [name, sized(hex)]);
    for (const [name, bytes] of [...cases, ['an oversized produce, which is not charged', oversized]]) {
      const link = await rig.connect();
      link.write([bytes]);
      await rig.cluster.until(() => !link.open, 1000, name);
      expect(link.received, name).toBe(0);
    }
    expect(rig.node.clients.requests.bytes).toBe(0);
    await rig.expectServing();
  });

  it('appends a produce once, wherever it is split', async () => {
    const rig = await startNode();
    await rig.setQuota({ user: null }, quotas);
    const link = await rig.connect();
    const bytes = frame(link, 'produce', 9, produceBody(batch(1)));
    for (let at = 1; at < bytes.length; at += 1) {
      link.write([Buffer.from(bytes.subarray(0, at))]);
      await rig.cluster.run(5);
      link.write([Buffer.from(bytes.subarray(at))]);
    }
    await rig.cluster.run(100);
    expect(rig.logEnd()).toBe(bytes.length - 1);
  });
});
