/** The JSON of `flotilla log submit` and `query`. */
import { expect, it } from 'vitest';
import { parseJson } from '../../src/cli/embedded-log/plain-json.ts';

it.each(['9007199254740993', '{"a\\\\":[-12345678901234567891]}', '9.007199254740993E15', '1e400', '1e-400'])(
  'refuses to round %s',
  (text) => expect(() => parseJson('command', text)).toThrow('would be rounded'),
);

it.each(['[9007199254740992,1152921504606846976,1e23,-0.0e5,0.10000000000000001]', '"\\"9007199254740993"'])(
  'accepts %s',
  (text) => expect(parseJson('command', text)).toEqual(JSON.parse(text)),
);
