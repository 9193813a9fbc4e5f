/** The beanstalkd command reader. However the input is split into chunks, it must give the same commands. */
import { ChunkBuffer } from '../../src/platform/bytes/index.ts';
import { CommandReader, LINE_BYTES_MAX } from '../../src/protocols/beanstalk/command-reader.ts';
import type { Command } from '../../src/protocols/beanstalk/command-reader.ts';
import { once, pick } from './dice.ts';
import { spoilAnywhere } from './mutate.ts';
import { Wrong } from './target.ts';
import type { Target } from './target.ts';

const JOB_BYTES_MAX = 16;
const PIECES = [
  'put 1024 0 60 5\r\nhello\r\n',
  'put 0 1 0 0\r\n\r\n',
  `put 4294967295 0 1 20\r\n${'\r\n'.repeat(11)}`,
  'put 0 0 1 4294967295\r\n',
  'use a/b\r\n',
  'reserve\r\n',
  'reserve-with-timeout 0\r\n',
  'release 16385 0 10\r\n',
  'delete 18446744073709551615\r\n',
  'pause-tube default 1\r\n',
  '__proto__\r\n',
  'x'.repeat(LINE_BYTES_MAX - 2),
  '\r',
  '\n',
  ' ',
];

function read(bytes: Buffer, chunkBytes: number): readonly Command[] {
  const input = new ChunkBuffer();
  const reader = new CommandReader(input, JOB_BYTES_MAX);
  const commands: Command[] = [];
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    input.push(bytes.subarray(at, at + chunkBytes));
    for (let command = reader.next(); command !== null; command = reader.next()) commands.push(command);
    if (input.length >= LINE_BYTES_MAX) throw new Wrong(`${input.length} bytes stay buffered`);
  }
  return commands;
}

export const beanstalk: Target = {
  name: 'beanstalk',
  about: 'commands of the beanstalkd text protocol',
  share: 2,
  weight: 1,
  hangSeconds: 10,
  cases: [
    {
      name: 'commands',
      make: (random) => {
        const bytes = Buffer.from(Array.from({ length: 1 + random.below(6) }, () => pick(random, PIECES)).join(''));
        return once(random, 2) ? spoilAnywhere(random, bytes) : bytes;
      },
      run: (bytes) => {
        const whole = read(bytes, bytes.length);
        for (const size of [1, 7])
          if (JSON.stringify(read(bytes, size)) !== JSON.stringify(whole))
            throw new Wrong(`chunks of ${size} bytes give other commands`);
        const last = whole.at(-1);
        return last?.name === 'refused' ? last.response : (last?.name ?? 'incomplete');
      },
    },
  ],
};
