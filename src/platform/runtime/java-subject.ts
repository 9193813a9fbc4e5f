/**
 * Spells a certificate's subject as Java's `X500Principal.getName()` does, which is where Kafka's principals come from.
 *
 * It knows only the keywords of RFC 2253. Any other attribute, such as an e-mail address, is its OID and its DER encoding in hex.
 */
import { Buffer } from 'node:buffer';

interface DerValue {
  readonly tag: number;
  readonly content: Buffer;
  readonly encoded: Buffer;
}

const KEYWORDS: Readonly<Record<string, string>> = {
  '2.5.4.3': 'CN',
  '2.5.4.6': 'C',
  '2.5.4.7': 'L',
  '2.5.4.8': 'ST',
  '2.5.4.9': 'STREET',
  '2.5.4.10': 'O',
  '2.5.4.11': 'OU',
  '0.9.2342.19200300.100.1.1': 'UID',
  '0.9.2342.19200300.100.1.25': 'DC',
};
const TAG = { utf8: 0x0c, printable: 0x13, teletex: 0x14, ia5: 0x16, general: 0x1b, bmp: 0x1e, version: 0xa0 };

/** @param certificate one that OpenSSL has parsed. Null: it is not in DER. */
export function javaSubject(certificate: Buffer): string | null {
  const fields = valuesIn(valuesIn(valuesIn(certificate)?.[0]?.content)?.[0]?.content);
  const names = valuesIn(fields?.[fields[0]?.tag === TAG.version ? 5 : 4]?.content)?.map(({ content }) => {
    const attributes = valuesIn(content)?.map(attributeOf);
    return attributes === undefined || attributes.includes(null) ? null : attributes.join('+');
  });
  return names === undefined || names.includes(null) ? null : names.reverse().join(',');
}

/** Null: a length is indefinite or too long. */
function valuesIn(bytes: Buffer | undefined): DerValue[] | null {
  if (bytes === undefined) return null;
  const values: DerValue[] = [];
  for (let at = 0; at < bytes.length;) {
    const [tag = 0, first = 0x80] = bytes.subarray(at, at + 2);
    const start = at + 2 + Math.max(0, first - 0x80);
    const end =
      start + (first < 0x80 ? first : bytes.subarray(at + 2, start).reduce((sum, byte) => sum * 256 + byte, 0));
    if (first === 0x80 || end > bytes.length) return null;
    values.push({ tag, content: bytes.subarray(start, end), encoded: bytes.subarray(at, end) });
    at = end;
  }
  return values;
}

function attributeOf({ content }: DerValue): string | null {
  const [type, value] = valuesIn(content) ?? [];
  if (type === undefined || value === undefined) return null;
  const oid = oidOf(type.content);
  const text = oid in KEYWORDS ? textOf(value) : null;
  if (text === null) return `${KEYWORDS[oid] ?? oid}=#${value.encoded.toString('hex')}`;
  const escaped = text
    .replace(/[,=+<>#;"\\]/g, '\\$&')
    .replaceAll('\0', '\\00')
    .replace(/^[ \r]+|[ \r]+$/g, (padding) => padding.replace(/[ \r]/g, '\\$&'));
  return `${KEYWORDS[oid]}=${escaped}`;
}

function oidOf(bytes: Buffer): string {
  const arcs: bigint[] = [];
  let arc = 0n;
  for (const byte of bytes) {
    arc = (arc << 7n) | BigInt(byte & 0x7f);
    if (byte >= 0x80) continue;
    const root = arc < 80n ? arc / 40n : 2n;
    arcs.push(...(arcs.length === 0 ? [root, arc - root * 40n] : [arc]));
    arc = 0n;
  }
  return arcs.join('.');
}

/** Java 17 reads TeletexString and BMPString as UTF-8, which would give different subjects one name. */
function textOf({ tag, content }: DerValue): string | null {
  if (tag === TAG.bmp) return content.length % 2 === 0 ? Buffer.from(content).swap16().toString('utf16le') : null;
  if (tag === TAG.utf8) return content.toString();
  return [TAG.printable, TAG.teletex, TAG.ia5, TAG.general].includes(tag) ? content.toString('latin1') : null;
}
