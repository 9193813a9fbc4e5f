/**
 * Splits the bytes of a connection into commands (beanstalkd's doc/protocol.txt). Malformed input becomes a `refused` command with
 * the response that beanstalkd gives, and reading continues after it. Only one line or one job is ever buffered beyond the input.
 */
import type { ChunkBuffer } from '../../platform/bytes/index.ts';

/** Including the CRLF. */
export const LINE_BYTES_MAX = 224;
const UINT32_MAX = 2 ** 32 - 1;
const TUBE_NAME = /^[A-Za-z0-9+/;.$_()][-A-Za-z0-9+/;.$_()]{0,199}$/;
/** beanstalkd recognizes these commands by their prefix, and the others by their name and the space after it. */
const KNOWN_PREFIX = /^(peek-(ready|delayed|buried)|reserve|stats|list-tubes|list-tube-used|pause-tube)/;
const [CR, LF] = [13, 10];
const CRLF_BYTES = 2;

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

const LINE: State = { kind: 'line' };
const LONG_LINE: State = { kind: 'long-line' };

export class CommandReader {
  readonly #input: ChunkBuffer;
  readonly #jobBytesMax: number;
  #state: State = LINE;

  /** Job bodies may be views of the chunks of `input`. */
  constructor(input: ChunkBuffer, jobBytesMax: number) {
    this.#input = input;
    this.#jobBytesMax = jobBytesMax;
  }

  /** The size of the job that is being received. */
  get expectedBytes(): number {
    return this.#state.kind === 'body' ? this.#state.put.bytes : 0;
  }

  /** Null until more bytes arrive. */
  next(): Command | null {
    const command = this.#state.kind === 'line' || this.#state.kind === 'long-line' ? this.#line() : null;
    if (this.#state.kind === 'body') return this.#body(this.#state.put);
    return this.#state.kind === 'large-body' ? this.#skipBody(this.#state) : command;
  }

  /** The length of the next line with its CRLF, or 0 if it is incomplete. */
  #findLine(): number {
    const input = this.#input;
    for (let end = input.indexOf(LF, 1); end > 0; end = input.indexOf(LF, end + 1)) {
      input.gather(end + 1);
      if (input.head[input.offset + end - 1] === CR) return end + 1;
      if (end < LINE_BYTES_MAX) continue;
      this.#state = LONG_LINE;
      input.skip(end);
      end = 0;
    }
    if (input.length < LINE_BYTES_MAX) return 0;
    this.#state = LONG_LINE;
    // The last byte may be the CR.
    input.skip(input.length - 1);
    return 0;
  }

  #line(): Command | null {
    const length = this.#findLine();
    if (length === 0) return null;
    const { head, offset } = this.#input;
    const isLong = this.#state === LONG_LINE || length > LINE_BYTES_MAX;
    const command = isLong ? BAD_FORMAT : parseLine(head.toString('latin1', offset, offset + length - CRLF_BYTES));
    this.#input.skip(length);
    if (command.name !== 'put') this.#state = LINE;
    else if (command.bytes > this.#jobBytesMax) this.#state = { kind: 'large-body', left: command.bytes + CRLF_BYTES };
    else this.#state = { kind: 'body', put: command };
    return command;
  }

  #body(put: CommandOf<'put'>): Command | null {
    if (!this.#input.gather(put.bytes + CRLF_BYTES)) return null;
    const { head, offset } = this.#input;
    const end = offset + put.bytes;
    this.#input.skip(put.bytes + CRLF_BYTES);
    this.#state = LINE;
    if (head[end] !== CR || head[end + 1] !== LF) return { name: 'refused', response: 'EXPECTED_CRLF' };
    return Object.assign(put, { body: head.subarray(offset, end) });
  }

  #skipBody(state: { left: number }): Command | null {
    state.left -= this.#input.skip(state.left);
    if (state.left > 0) return null;
    this.#state = LINE;
    return { name: 'refused', response: 'JOB_TOO_BIG' };
  }
}
