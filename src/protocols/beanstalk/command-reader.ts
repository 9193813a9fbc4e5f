/**
 * Splits the bytes of a connection into commands (beanstalkd's doc/protocol.txt). Malformed input becomes a `refused` command with
 * the response that beanstalkd gives, and reading continues after it. Only one line or one job is ever buffered beyond the input.
 */

/** Including the CRLF. */
export const LINE_BYTES_MAX = 224;
const UINT32_MAX = 2 ** 32 - 1;
const TUBE_NAME = /^[A-Za-z0-9+/;.$_()][-A-Za-z0-9+/;.$_()]{0,199}$/;
/** beanstalkd recognizes these commands by their prefix, and the others by their name and the space after it. */
const KNOWN_PREFIX = /^(peek-(ready|delayed|buried)|reserve|stats|list-tubes|list-tube-used|pause-tube)/;
const CRLF = Buffer.from('\r\n');
const NOTHING: Buffer = Buffer.alloc(0);

/** The arguments of each command. A `tube` comes first; the others are numbers. */
const SYNTAX = {
  put: ['priority', 'seconds', 'ttr', 'bytes'],
  use: ['tube'],
  reserve: [],
  'reserve-with-timeout': ['seconds'],
  'reserve-job': ['id'],
  delete: ['id'],
  release: ['id', 'priority', 'seconds'],
  bury: ['id', 'priority'],
  touch: ['id'],
  watch: ['tube'],
  ignore: ['tube'],
  peek: ['id'],
  'peek-ready': [],
  'peek-delayed': [],
  'peek-buried': [],
  kick: ['bound'],
  'kick-job': ['id'],
  'stats-job': ['id'],
  'stats-tube': ['tube'],
  stats: [],
  'list-tubes': [],
  'list-tube-used': [],
  'list-tubes-watched': [],
  'pause-tube': ['tube', 'seconds'],
  quit: [],
} as const;

export type CommandName = keyof typeof SYNTAX;

export type Command =
  | {
      [Name in CommandName]: { readonly name: Name } & {
        readonly [Argument in (typeof SYNTAX)[Name][number]]: Argument extends 'tube' ? string : number;
      } & (Name extends 'put' ? { readonly body: Buffer } : unknown);
    }[CommandName]
  | { readonly name: 'refused'; readonly response: 'BAD_FORMAT' | 'UNKNOWN_COMMAND' | 'EXPECTED_CRLF' | 'JOB_TOO_BIG' };

export type CommandOf<Name extends CommandName> = Extract<Command, { readonly name: Name }>;

const BAD_FORMAT: Command = { name: 'refused', response: 'BAD_FORMAT' };
const UNKNOWN_COMMAND: Command = { name: 'refused', response: 'UNKNOWN_COMMAND' };

export function isTubeName(name: string): boolean {
  return TUBE_NAME.test(name);
}

function parseArgument(name: string, text: string): string | number | null {
  if (name === 'tube') return isTubeName(text) ? text : null;
  if (!/^\d+$/.test(text)) return null;
  if (name !== 'id') return Number(text) <= UINT32_MAX ? Number(text) : null;
  return text.length < 20 || BigInt(text) < 2n ** 64n ? Number(text) : null;
}

/** A `put` lacks its body. */
function parseLine(line: string): Command {
  const [name = '', ...rest] = line.split(' ');
  if (line.includes('\0')) return BAD_FORMAT;
  const syntax: readonly string[] | null = Object.hasOwn(SYNTAX, name) ? SYNTAX[name as CommandName] : null;
  if (syntax === null || (rest.length === 0 && syntax.length > 0))
    return KNOWN_PREFIX.test(name) ? BAD_FORMAT : UNKNOWN_COMMAND;
  const words = rest.filter((word) => word !== '');
  const mayEndWithSpace = name === 'kick' || name === 'reserve-with-timeout';
  if (words.length !== syntax.length || (rest.at(-1) === '' && !mayEndWithSpace)) return BAD_FORMAT;
  const command: Record<string, unknown> = { name };
  for (const [index, argument] of syntax.entries()) {
    command[argument] = parseArgument(argument, words[index] ?? '');
    if (command[argument] === null) return BAD_FORMAT;
  }
  return command as Command;
}

type State =
  | { readonly kind: 'line' }
  | { readonly kind: 'long-line' }
  | { readonly kind: 'body'; readonly put: CommandOf<'put'> }
  | { readonly kind: 'large-body'; left: number };

export class CommandReader {
  readonly #jobBytesMax: number;
  #buffer = NOTHING;
  #at = 0;
  /** Chunks after `#buffer`. They are joined only when that completes something, so a slow sender costs no quadratic copying. */
  #later: Buffer[] = [];
  #laterBytes = 0;
  #state: State = { kind: 'line' };

  constructor(jobBytesMax: number) {
    this.#jobBytesMax = jobBytesMax;
  }

  get bufferedBytes(): number {
    return this.#buffer.length - this.#at + this.#laterBytes;
  }

  /** The reader keeps `chunk`, and job bodies may be views of it. */
  push(chunk: Buffer): void {
    this.#later.push(chunk);
    this.#laterBytes += chunk.length;
  }

  /** Null until more bytes arrive. */
  next(): Command | null {
    for (;;) {
      const state = this.#state;
      if (state.kind === 'body') return this.#body(state.put);
      const command = state.kind === 'large-body' ? this.#skipBody(state) : this.#line();
      if (command !== null) return command;
      if (this.#state !== state) continue;
      if (this.#later.length === 0) return null;
      this.#join();
    }
  }

  #join(): void {
    const parts = this.#at < this.#buffer.length ? [this.#buffer.subarray(this.#at), ...this.#later] : this.#later;
    this.#buffer = parts.length === 1 ? (parts[0] ?? NOTHING) : Buffer.concat(parts);
    this.#at = 0;
    this.#later = [];
    this.#laterBytes = 0;
  }

  #line(): Command | null {
    const start = this.#at;
    const end = this.#buffer.indexOf(CRLF, start);
    if (end < 0) {
      if (this.#buffer.length - start < LINE_BYTES_MAX) return null;
      // The last byte may be the CR.
      this.#at = this.#buffer.length - 1;
      this.#state = { kind: 'long-line' };
      return null;
    }
    this.#at = end + CRLF.length;
    const isLong = this.#state.kind === 'long-line' || this.#at - start > LINE_BYTES_MAX;
    const command = isLong ? BAD_FORMAT : parseLine(this.#buffer.toString('latin1', start, end));
    if (command.name !== 'put') {
      this.#state = { kind: 'line' };
      return command;
    }
    this.#state =
      command.bytes > this.#jobBytesMax
        ? { kind: 'large-body', left: command.bytes + CRLF.length }
        : { kind: 'body', put: command };
    return null;
  }

  #body(put: CommandOf<'put'>): Command | null {
    const length = put.bytes + CRLF.length;
    if (this.bufferedBytes < length) return null;
    if (this.#buffer.length - this.#at < length) this.#join();
    const end = this.#at + put.bytes;
    const body = this.#buffer.subarray(this.#at, end);
    this.#at += length;
    this.#state = { kind: 'line' };
    const isTerminated = this.#buffer[end] === CRLF[0] && this.#buffer[end + 1] === CRLF[1];
    return isTerminated ? Object.assign(put, { body }) : { name: 'refused', response: 'EXPECTED_CRLF' };
  }

  #skipBody(state: { left: number }): Command | null {
    const skipped = Math.min(state.left, this.#buffer.length - this.#at);
    this.#at += skipped;
    state.left -= skipped;
    if (state.left > 0) return null;
    this.#state = { kind: 'line' };
    return { name: 'refused', response: 'JOB_TOO_BIG' };
  }
}
