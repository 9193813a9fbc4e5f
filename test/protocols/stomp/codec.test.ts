/** The limits of the STOMP frame reader, and the WebSocket handshake with its Origin check. The fuzzer covers split input. */
import { expect, it } from 'vitest';
import { SimCrypto } from '../../../chaos/sim/sim-crypto.ts';
import { ChunkBuffer } from '../../../src/platform/bytes/index.ts';
import { FrameReader } from '../../../src/protocols/stomp/frame-reader.ts';
import { WebSocketReader } from '../../../src/protocols/stomp/websocket-frames.ts';
import { handshake, parseOrigins } from '../../../src/protocols/stomp/websocket-handshake.ts';

function read(text, version = '1.2') {
  const input = new ChunkBuffer();
  const reader = Object.assign(new FrameReader(input, 10), { version });
  input.push(Buffer.from(text, 'latin1'));
  return reader.next();
}

it.each([
  ['POST / HTTP/1.1', 'unknown command'],
  ['SEND\ncontent-length:11\n\n', 'content-length: "11" is not a number from 0 to 10'],
  ['SEND\ncontent-length:1\n\nab', 'no NUL follows'],
  ['SEND\n\n12345678901', 'the body exceeds 10 bytes'],
  ['SEND\na:b\0', 'ends before the empty line'],
  ['SEND\nab\n\n', 'is not name:value'],
  ['SEND\na:\xff\n\n', 'not valid UTF-8'],
])('refuses %j without waiting for more', (text, message) => {
  expect(read(text)).toEqual({ kind: 'error', message: expect.stringContaining(message) });
});

it('limits the size and number of headers', () => {
  expect(read(`SEND\na:${'x'.repeat(65_536)}`).message).toContain('exceed 65536 bytes');
  expect(read(`SEND\n${'a:b\n'.repeat(1001)}\n`).message).toContain('more than 1000 headers');
});

it('unescapes according to the version and the command', () => {
  const valueIn = (command, version) => read(`${command}\na:\\c\\t\na:second\n\n\0`, version).headers.get('a');
  expect([valueIn('SEND', '1.0'), valueIn('SEND', '1.1'), valueIn('CONNECT', '1.2')]).toEqual([
    '\\c\\t',
    ':\\t',
    '\\c\\t',
  ]);
});

function upgrade(headers, origins = null) {
  const all = { Upgrade: 'websocket', Connection: 'keep-alive, Upgrade', 'Sec-WebSocket-Version': 13, ...headers };
  const lines = Object.entries({ 'Sec-WebSocket-Key': 'dGhlIHNhbXBsZSBub25jZQ==', ...all }).map((pair) =>
    pair.join(': '),
  );
  return handshake(['GET /ws HTTP/1.1', ...lines].join('\r\n'), parseOrigins(origins), new SimCrypto('')).response;
}

it('accepts the example key of RFC 6455, with the newest subprotocol', () => {
  expect(upgrade({ 'Sec-WebSocket-Protocol': 'v10.stomp, v12.stomp' })).toContain(
    'Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\nSec-WebSocket-Protocol: v12.stomp\r\n\r\n',
  );
});

it.each([
  ['https://app.example', '127.0.0.1:61613', null, 403],
  ['http://localhost:3000', 'localhost:61613', null, 403],
  ['null', '127.0.0.1:61613', null, 403],
  ['http://rebound.example:61613', 'rebound.example:61613', null, 403],
  ['https://app.example.other.example', '127.0.0.1:61613', 'https://app.example', 403],
  ['http://app.example', '127.0.0.1:61613', 'https://app.example', 403],
  ['https://app.example', '127.0.0.1:61613', 'http://a.example, HTTPS://App.example:443/', 101],
  ['https://app.example', '127.0.0.1:61613', '*', 101],
  ['http://127.0.0.1:61613', '127.0.0.1:61613', null, 101],
])('Origin %s on %s with the setting %s gets %i', (Origin, Host, setting, status) => {
  expect(upgrade({ Origin, Host }, setting)).toMatch(`HTTP/1.1 ${status}`);
});

const MASK = [0, 0, 0, 0];

it.each([
  ['no mask', 1002, [0x81, 0]],
  ['a reserved bit', 1002, [0xc1, 0x80]],
  ['a fragment out of sequence', 1002, [0x80, 0x80]],
  ['a long ping', 1002, [0x89, 0xfe]],
  ['a close code that is not for the wire', 1002, [0x88, 0x82, ...MASK, 0x03, 0xed]],
  ['text that is not UTF-8', 1007, [0x81, 0x81, ...MASK, 0xff]],
  ['fragments that end inside a character', 1007, [0x01, 0x81, ...MASK, 0x61, 0x80, 0x81, ...MASK, 0xc3]],
  ['a message above the limit', 1009, [0x82, 0x80 + 101]],
])('refuses a WebSocket frame with %s', (_what, code, bytes) => {
  expect(new WebSocketReader(100).push(Buffer.from(bytes))).toMatchObject({ code });
});

it('counts an unfinished WebSocket message, and nothing once it is complete', () => {
  const reader = new WebSocketReader(1 << 20);
  const half = (first) => Buffer.from([first, 0xfe, 0x27, 0x10, ...MASK, ...Buffer.alloc(10_000)]);
  const held = [half(0x02), half(0x80).subarray(0, 5008), Buffer.alloc(5000)].map((chunk) => {
    expect(reader.push(chunk)).toBeNull();
    return Math.floor(reader.bufferedBytes / 1000);
  });
  expect([held, reader.bufferedBytes]).toEqual([[10, 15, 0], 0]);
});

it.each([
  'CONNECT\nlogin:alice\npasscode=s3cret\n\n\0',
  'CONNECT\npasscode:line one\ns3cret\n\n\0',
  'CONNECT\n:s3cret\n\n\0',
  'AUTH s3cret\r\n',
  'pass:s3cret\n',
])('does not repeat the password in %j', (text) => {
  expect(read(text)).toEqual({ kind: 'error', message: expect.not.stringContaining('s3cret') });
});

it('does not repeat a malformed HTTP header', () => {
  const request = 'GET /?token=s3cret HTTP/1.1\r\nAuthorization Bearer s3cret';
  expect(handshake(request, [], new SimCrypto(''))).toMatchObject({ refusal: expect.not.stringContaining('s3cret') });
});
