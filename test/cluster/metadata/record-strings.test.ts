/** The reader of metadata records remembers strings, and must never return one for other bytes. */
import { expect, it } from 'vitest';
import { seededRandom } from '../../../raft/index.ts';
import { RepairingReader, WellFormedWriter } from '../../../src/cluster/metadata/record-strings.ts';

const read = (bytes: Uint8Array): string => new RepairingReader(bytes).stringVerify();

it('reads back strings that differ in one character', () => {
  const random = seededRandom('strings');
  const texts = Array.from({ length: 3000 }, () =>
    Array.from({ length: random.below(7) }, () => 'abéÃ©'[random.below(5)]).join(''),
  );
  expect(texts.map((text) => read(new WellFormedWriter().string(text).finish()))).toEqual(texts);
});

it('refuses invalid UTF-8 and a string that ends beyond the record, also after a similar one', () => {
  expect(read(Uint8Array.of(2, 0xc3, 0xa9))).toBe('é');
  expect(() => read(Uint8Array.of(1, 0xe9))).toThrow(TypeError);
  expect(read(Uint8Array.of(2, 0x61, 0x62))).toBe('ab');
  expect(() => read(Uint8Array.of(2, 0x61, 0x62).subarray(0, 2))).toThrow(RangeError);
});
