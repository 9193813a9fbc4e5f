/** STOMP frames and their encoding. Each version has its own escapes: none in 1.0, and `\r` only from 1.2 on. */
export const VERSIONS = ['1.0', '1.1', '1.2'] as const;
export type Version = (typeof VERSIONS)[number];

export const CLIENT_COMMANDS = [
  'CONNECT',
  'STOMP',
  'DISCONNECT',
  'SEND',
  'SUBSCRIBE',
  'UNSUBSCRIBE',
  'ACK',
  'NACK',
  'BEGIN',
  'COMMIT',
  'ABORT',
] as const;
export type ClientCommand = (typeof CLIENT_COMMANDS)[number];

export interface Frame {
  readonly command: ClientCommand;
  /** The first of repeated headers. */
  readonly headers: ReadonlyMap<string, string>;
  readonly body: Buffer;
  /** Size on the wire. */
  readonly bytes: number;
}

/** Heap memory of a decoded frame, or of the message that it becomes. Text may take two bytes for one. */
export function memoryOfFrame({
  headers,
  bytes,
  body,
}: Pick<Frame, 'headers' | 'bytes'> & { readonly body?: Buffer }): number {
  return 256 + 192 * headers.size + 2 * bytes - (body?.length ?? 0);
}

export type Header = readonly [name: string, value: string];

export interface ServerFrame {
  readonly command: 'CONNECTED' | 'MESSAGE' | 'RECEIPT' | 'ERROR';
  readonly headers: readonly Header[];
  readonly body?: Uint8Array;
}

/** Becomes an ERROR frame, after which the connection closes. */
export interface Refusal {
  readonly kind: 'error';
  readonly message: string;
}

export function refusal(message: string): Refusal {
  return { kind: 'error', message };
}

const QUOTED_MAX = 100;

/** A client's text, for an error message. */
export function quoted(text: string): string {
  return JSON.stringify(text.length > QUOTED_MAX ? `${text.slice(0, QUOTED_MAX)}...` : text);
}

export function missingHeader({ command }: Frame, name: string): Refusal {
  return refusal(`${command} needs the header ${name}`);
}

/** Null unless the text is a decimal integer from 0 to `max`. */
export function wholeNumber(text: string, max: number): number | null {
  return /^ *\d{1,16} *$/.test(text) && Number(text) <= max ? Number(text) : null;
}

const ESCAPED: Readonly<Record<string, string>> = { '\\': '\\\\', '\n': '\\n', '\r': '\\r', ':': '\\c' };
const UNESCAPED: Readonly<Record<string, string>> = { '\\\\': '\\', '\\n': '\n', '\\r': '\r', '\\c': ':' };

/** As in ActiveMQ, an undefined escape stays as it is. */
export function unescape(text: string): string {
  return text.includes('\\') ? text.replaceAll(/\\[\\nrc]/g, (pair) => UNESCAPED[pair] ?? pair) : text;
}

const UNWRITABLE: Readonly<Record<Version, RegExp>> = { '1.0': /[\0\r\n]/, '1.1': /[\0\r]/, '1.2': /\0/ };

export function isWritable(value: string, version: Version): boolean {
  return !UNWRITABLE[version].test(value);
}

/** What the version cannot express is percent-encoded, so that no text can add a header or end the frame. */
function escape(text: string, version: Version, isName: boolean): string {
  if (!/[\0\r\n:\\]/.test(text)) return text;
  return text.replaceAll(/[\0\r\n:\\]/g, (character) => {
    if (!isWritable(character, version) || (version === '1.0' && isName && character === ':'))
      return encodeURIComponent(character);
    return version === '1.0' ? character : (ESCAPED[character] ?? character);
  });
}

export function encodeFrame({ command, headers, body }: ServerFrame, version: Version): Buffer {
  const escapes = command === 'CONNECTED' ? '1.0' : version;
  let head = `${command}\n`;
  for (const [name, value] of headers) head += `${escape(name, escapes, true)}:${escape(value, escapes, false)}\n`;
  head += '\n';
  const frame = Buffer.allocUnsafe(Buffer.byteLength(head) + (body?.length ?? 0) + 1);
  const start = frame.write(head);
  if (body !== undefined) frame.set(body, start);
  frame[frame.length - 1] = 0;
  return frame;
}
