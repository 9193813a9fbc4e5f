/** The AMQP 1.0 codec against rhea's, and its limits. */
import { createRequire } from 'node:module';
import * as fc from 'fast-check';
import rhea from 'rhea';
import { expect, it } from 'vitest';
import { encodeMessage } from '../../../../chaos/wire/index.ts';
import { ChunkBuffer } from '../../../../src/platform/bytes/index.ts';
import { Decoder } from '../../../../src/protocols/amqp/v1/codec/decoder.ts';
import { Encoder } from '../../../../src/protocols/amqp/v1/codec/encoder.ts';
import { FrameWriter, readFrame } from '../../../../src/protocols/amqp/v1/codec/frames.ts';
import { readSections } from '../../../../src/protocols/amqp/v1/codec/sections.ts';

const frames = createRequire(import.meta.url)('rhea/lib/frames.js');
const { types } = rhea;

const typed = (type, values) => values.map((value) => ({ type, value }));
const bytes = (constraints) => fc.uint8Array(constraints).map((each) => Buffer.from(each));
const text = fc.string({ unit: 'grapheme', maxLength: 300 });
const uint = fc.oneof(fc.nat(300), fc.nat(2 ** 32 - 1));
const SCALARS = [
  fc.boolean(),
  text,
  typed('symbol', fc.string({ maxLength: 300 })),
  typed('binary', bytes({ maxLength: 300, size: 'max' })),
  typed('uuid', bytes({ minLength: 16, maxLength: 16 })),
  typed('ubyte', fc.nat(255)),
  typed('ushort', fc.nat(65_535)),
  typed('uint', uint),
  typed('byte', fc.integer({ min: -128, max: 127 })),
  typed('short', fc.integer({ min: -32_768, max: 32_767 })),
  typed('int', fc.integer()),
  typed('ulong', fc.bigInt(0n, 2n ** 64n - 1n)),
  typed('long', fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n)),
  typed('timestamp', fc.bigInt(0n, 2n ** 45n)),
  typed('float', fc.float()),
  typed('double', fc.double()),
];
const { value: anyValue } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(fc.constant(null), ...SCALARS),
    typed('list', fc.array(tie('value'), { maxLength: 4 })),
    typed('map', fc.array(fc.tuple(text, tie('value')), { maxLength: 4 })),
    fc.record(
      { type: fc.constant('described'), descriptor: typed('ulong', fc.bigInt(1n, 300n)), value: text },
      { noNullPrototype: true },
    ),
  ),
}));

function encode(value) {
  const encoder = new Encoder();
  encoder.value(value);
  return encoder.take();
}

function frameIn(buffer) {
  const input = new ChunkBuffer();
  input.push(buffer);
  return readFrame(input, 1 << 20);
}

it('reads what rhea writes of each value that rhea has read', async () => {
  await fc.assert(
    fc.asyncProperty(anyValue, async (value) => {
      const writer = new types.Writer();
      writer.write(new types.Reader(encode(value)).read());
      const decoder = new Decoder(writer.toBuffer());
      expect(decoder.value()).toEqual(value);
      const skipping = new Decoder(decoder.buffer);
      skipping.skip();
      expect([decoder.at, skipping.at]).toEqual([decoder.end, decoder.end]);
    }),
  );
});

// rhea cannot write back all the arrays that it reads.
it('agrees with rhea on arrays, and reads its own of every type', async () => {
  const arrays = fc.oneof(...SCALARS.map((each) => fc.array(each, { maxLength: 4 })));
  await fc.assert(
    fc.asyncProperty(arrays, fc.array(text, { minLength: 1 }), async (items, strings) => {
      const encoded = encode({ type: 'array', value: items });
      expect(new Decoder(encoded).value()).toEqual({ type: 'array', value: items });
      const reader = new types.Reader(encoded);
      expect([reader.read().value.length, reader.position]).toEqual([items.length, encoded.length]);
      const writer = new types.Writer();
      writer.write(types.wrap_array(strings, 0xb1));
      expect(new Decoder(writer.toBuffer()).value()).toEqual({ type: 'array', value: strings });
    }),
  );
});

it('agrees with rhea on performatives', async () => {
  await fc.assert(
    fc.asyncProperty(uint, uint, text, fc.boolean(), bytes(), async (handle, id, name, flag, payload) => {
      const flow = {
        incoming_window: id,
        next_outgoing_id: handle,
        outgoing_window: 1,
        handle,
        link_credit: id,
        drain: flag,
      };
      expect(frameIn(frames.write_frame(frames.amqp_frame(7, frames.flow(flow))))).toMatchObject({
        channel: 7,
        body: { kind: 'flow', nextIncomingId: null, incomingWindow: id, handle, linkCredit: id, drain: flag },
      });
      const writer = new FrameWriter();
      writer.frame(7, {
        kind: 'attach',
        name,
        handle,
        isReceiver: flag,
        maxMessageSize: id,
        offeredCapabilities: ['a', 'b'],
      });
      const attach = frames.read_frame(Buffer.concat(writer.take())).performative;
      expect([attach.name, attach.handle, attach.role, attach.max_message_size]).toEqual([name, handle, flag, id]);
      expect(attach.offered_capabilities).toEqual(['a', 'b']);
      writer.transfer({ channel: 7, handle, deliveryId: id, isSettled: flag }, payload.length, !flag);
      writer.bytes(payload);
      const { performative: transfer, payload: read = Buffer.alloc(0) } = frames.read_frame(
        Buffer.concat(writer.take()),
      );
      expect([transfer.handle, transfer.delivery_id, transfer.settled, transfer.more, read]).toEqual([
        handle,
        id,
        flag,
        !flag,
        payload,
      ]);
    }),
  );
});

it('agrees with rhea on messages', async () => {
  await fc.assert(
    fc.asyncProperty(text, text, uint, async (subject, body, ttl) => {
      const encoded = rhea.message.encode({ subject, ttl, body, application_properties: { subject } });
      const { header, properties, applicationProperties, form, contentStart, contentEnd } = readSections(encoded);
      expect([header.ttl, properties.subject, applicationProperties.get('subject'), form]).toEqual([
        ttl,
        subject,
        subject,
        'string',
      ]);
      expect(encoded.toString('utf8', contentStart, contentEnd)).toBe(body);
      const back = rhea.message.decode(encodeMessage({ header: { ttl }, properties: { subject }, value: body }));
      expect([back.ttl, back.subject, back.body]).toEqual([ttl, subject, body]);
    }),
  );
});

it('limits depth and counts, whatever the input declares', () => {
  const read = (buffer) => () => new Decoder(buffer).value();
  const nested = Array.from({ length: 40 }).reduce((inner) => ({ type: 'list', value: [inner] }), null);
  expect(read(encode(nested))).toThrow('nested deeper than 32');
  expect(() => new Decoder(Buffer.alloc(100_000)).skip()).toThrow('nested deeper than 32');
  expect(read(Buffer.from('f000000005ffffffff40', 'hex'))).toThrow('more than 16384 values');
  expect(read(Buffer.from('d000000004ffffffff', 'hex'))).toThrow('truncated');
  expect(read(Buffer.from('b0ffffffff', 'hex'))).toThrow('truncated');
  expect(() => readSections(Buffer.from('005375a000005370 45'.replace(' ', ''), 'hex'))).toThrow('out of order');
});
