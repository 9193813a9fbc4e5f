/** The responses to malformed input are those of beanstalkd 1.13. */
import { expect, it } from 'vitest';
import { ChunkBuffer } from '../../../src/platform/bytes/index.ts';
import { CommandReader } from '../../../src/protocols/beanstalk/command-reader.ts';

function read(text, chunkBytes) {
  const input = new ChunkBuffer();
  const reader = new CommandReader(input, 8);
  const commands = [];
  for (let at = 0; at < text.length; at += chunkBytes) {
    input.push(Buffer.from(text.slice(at, at + chunkBytes), 'latin1'));
    for (let command = reader.next(); command !== null; command = reader.next()) commands.push(command);
  }
  return commands;
}

const refused = (response) => ({ name: 'refused', response });

it.each([
  ['put 1 2 3 4\r\na\r\nb', { name: 'put', priority: 1, seconds: 2, ttr: 3, body: Buffer.from('a\r\nb') }],
  ['release 16385  4294967295 0', { name: 'release', id: 16_385, priority: 2 ** 32 - 1, seconds: 0 }],
  ['pause-tube a/$(b) 5', { name: 'pause-tube', tube: 'a/$(b)', seconds: 5 }],
  ['put 0 0 1 9\r\nuse x\r\nab', refused('JOB_TOO_BIG')],
  ['put 4294967296 0 1 1', refused('BAD_FORMAT')],
  ['use -a', refused('BAD_FORMAT')],
  [`use ${'a'.repeat(201)}`, refused('BAD_FORMAT')],
  ['stats-job', refused('BAD_FORMAT')],
  ['x'.repeat(1000), refused('BAD_FORMAT')],
  ['delete', refused('UNKNOWN_COMMAND')],
  ['constructor', refused('UNKNOWN_COMMAND')],
])('reads %j and the command after it', (text, command) => {
  for (const chunkBytes of [1, 3, 10_000])
    expect(read(`${text}\r\nstats\r\n`, chunkBytes)).toMatchObject([command, { name: 'stats' }]);
});

it('a body without CRLF uses up its declared length', () => {
  expect(read('put 0 0 1 1\r\nabcstats\r\n', 5)).toEqual([refused('EXPECTED_CRLF'), { name: 'stats' }]);
});
