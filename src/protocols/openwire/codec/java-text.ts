/**
 * Java's modified UTF-8. It differs from UTF-8 in two places: zero takes two bytes, and a character beyond U+FFFF is two surrogates
 * of three bytes each. All other bytes pass unchanged, so a lone surrogate survives both conversions.
 */

const isSurrogate = (bytes: Buffer, at: number, marker: number): boolean =>
  bytes[at] === 0xed && ((bytes[at + 1] ?? 0) & 0xf0) === marker && ((bytes[at + 2] ?? 0) & 0xc0) === 0x80;

const sixBits = (bytes: Buffer, at: number): number => (bytes[at] ?? 0) & 0x3f;
const tenBits = (bytes: Buffer, at: number): number => ((sixBits(bytes, at + 1) & 0xf) << 6) | sixBits(bytes, at + 2);
const NEEDS_CONVERSION = [0, 0xf0, 0xf1, 0xf2, 0xf3, 0xf4];

export function fromJavaText(bytes: Buffer): Buffer {
  if (!bytes.includes(0xc0) && !bytes.includes(0xed)) return bytes;
  const out = Buffer.allocUnsafe(bytes.length);
  let length = 0;
  for (let at = 0; at < bytes.length; at += 1) {
    if (bytes[at] === 0xc0 && bytes[at + 1] === 0x80) {
      out[length++] = 0;
      at += 1;
    } else if (isSurrogate(bytes, at, 0xa0) && isSurrogate(bytes, at + 3, 0xb0)) {
      const point = 0x1_0000 + (tenBits(bytes, at) << 10) + tenBits(bytes, at + 3);
      out[length++] = 0xf0 | (point >> 18);
      for (let shift = 12; shift >= 0; shift -= 6) out[length++] = 0x80 | ((point >> shift) & 0x3f);
      at += 5;
    } else out[length++] = bytes[at] ?? 0;
  }
  return out.subarray(0, length);
}

export function toJavaText(bytes: Buffer): Buffer {
  if (!NEEDS_CONVERSION.some((byte) => bytes.includes(byte))) return bytes;
  const out = Buffer.allocUnsafe(2 * bytes.length);
  let length = 0;
  const surrogate = (marker: number, bits: number): void => {
    out[length++] = 0xed;
    out[length++] = marker | ((bits >> 6) & 0xf);
    out[length++] = 0x80 | (bits & 0x3f);
  };
  for (let at = 0; at < bytes.length; at += 1) {
    const byte = bytes[at] ?? 0;
    if (byte === 0) length = out.writeUInt16BE(0xc080, length);
    else if (byte >= 0xf0 && at + 3 < bytes.length) {
      const point =
        ((byte & 7) << 18) | (sixBits(bytes, at + 1) << 12) | (sixBits(bytes, at + 2) << 6) | sixBits(bytes, at + 3);
      surrogate(0xa0, (point - 0x1_0000) >> 10);
      surrogate(0xb0, point);
      at += 3;
    } else out[length++] = byte;
  }
  return out.subarray(0, length);
}
