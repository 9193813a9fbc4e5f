/** Frames that stock clients do not send. Each outcome is what closes the channel or connection, with its code. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { first, run } from './steps.mjs';

const short = (value) => [value >> 8, value & 255];
const long = (value) => [...short(value >>> 16), ...short(value & 0xffff)];
const shortstr = (text) => [text.length, ...Buffer.from(text)];
const frame = (type, channel, payload, end = 0xce) => [
  type,
  ...short(channel),
  ...long(payload.length),
  ...payload,
  end,
];
const method = (channel, classId, methodId, ...fields) =>
  frame(1, channel, [...short(classId), ...short(methodId), ...fields.flat()]);
const header = (size, properties = [0, 0]) => frame(2, 1, [0, 60, 0, 0, ...long(0), ...long(size), ...properties]);
const publish = (bits = 0) => method(1, 60, 40, short(0), shortstr(''), shortstr('nowhere'), bits);
const GREETING = [...Buffer.from('AMQP'), 0, 0, 9, 1];
const LOGIN = method(
  0,
  10,
  11,
  long(0),
  shortstr('PLAIN'),
  long(12),
  [...Buffer.from('\0guest\0guest')],
  shortstr('en_US'),
);
const tuned = (frameMax, heartbeat) => [
  ...method(0, 10, 31, short(10), long(frameMax), short(heartbeat)),
  ...method(0, 10, 40, shortstr('/'), 0, 0),
];

/** A reset counts as a close. */
async function* chunksOf(socket) {
  try {
    yield* socket;
  } catch (error) {
    if (error.code !== 'ECONNRESET') throw error;
  }
}

/** Sends each part after a method from the server. */
async function converse(parts) {
  const [host, port] = first.split(':');
  const socket = connect(Number(port), host);
  await once(socket, 'connect');
  socket.write(Buffer.from(parts.shift()));
  let input = Buffer.alloc(0);
  let heartbeats = false;
  for await (const chunk of chunksOf(socket)) {
    input = Buffer.concat([input, chunk]);
    if (input.toString('latin1', 0, 4) === 'AMQP') return 'protocol header';
    while (input.length >= 8 && input.length >= 8 + input.readUInt32BE(3)) {
      const id = input[0] === 1 ? `${input.readUInt16BE(7)}.${input.readUInt16BE(9)}` : null;
      if (id === '10.50' || id === '20.40') return [id === '10.50' ? 'connection' : 'channel', input.readUInt16BE(11)];
      heartbeats ||= input[0] === 8;
      if (id !== null && parts.length > 0) socket.write(Buffer.from(parts.shift()));
      input = input.subarray(8 + input.readUInt32BE(3));
    }
  }
  return heartbeats ? 'closed after heartbeats' : 'closed';
}

const onChannel =
  (...frames) =>
  () =>
    converse([GREETING, LOGIN, tuned(8192, 0), method(1, 20, 10, 0), frames.flat()]);

await run({
  'wrong protocol': () => converse([[...Buffer.from('GET /x HTTP/1.1\r\n\r\n')]]),
  'small frame_max': () => converse([GREETING, LOGIN, tuned(100, 0)]),
  'missed heartbeats': () => converse([GREETING, LOGIN, tuned(8192, 1)]),
  'oversized frame': onChannel([1, 0, 1, 0x7f, 255, 255, 255, 0]),
  'wrong frame end': onChannel(frame(1, 1, [0, 90, 0, 10], 0)),
  'unknown frame type': onChannel(frame(9, 1, [])),
  'unknown method': onChannel(method(1, 60, 99)),
  'truncated method': onChannel(method(1, 60, 80, 0)),
  'unopened channel': onChannel(method(2, 90, 10)),
  'second channel.open': onChannel(method(1, 20, 10, 0)),
  'body without a method': onChannel(frame(3, 1, [1])),
  'method instead of a body': onChannel(publish(), header(5), publish()),
  'huge declared body': onChannel(publish(), header(0xffffffff)),
  immediate: onChannel(publish(2), header(0)),
  'recover without requeue': onChannel(method(1, 60, 110, 0)),
  'flow off': onChannel(method(1, 20, 20, 0)),
  'prefetch size': onChannel(method(1, 60, 10, long(1), short(0), 0)),
  'commit without a transaction': onChannel(method(1, 90, 20)),
  'confirms in a transaction': onChannel(method(1, 90, 10), method(1, 85, 10, 0)),
});
