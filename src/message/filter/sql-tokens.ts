/** Splits a SQL filter into tokens, in one pass. Text that is no token ends the list with an `error` token. */
export interface Token {
  /** `word`: a keyword or a header name. `name`: a header name in double quotes. */
  readonly kind: 'word' | 'name' | 'string' | 'number' | 'symbol' | 'error' | 'end';
  /** Without quotes. For `error`, the reason. */
  readonly text: string;
  /** From 1. */
  readonly position: number;
}

const IGNORED = /\s+|--[^\n\r]*|\/\*[^]*?\*\//y;
const RULES: readonly (readonly [Token['kind'], RegExp])[] = [
  ['string', /'(?:[^']|'')*'(?!')/y],
  ['name', /"(?:[^"]|"")+"(?!")/y],
  ['number', /0x[\da-f]+l?|\d+l|(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?[fd]?/iy],
  ['word', /[\p{L}_$][\p{L}\p{N}_$.]*/uy],
  ['symbol', /<>|!=|<=|>=|\/(?!\*)|[=<>(),+*%-]/y],
];
const UNCLOSED: Readonly<Record<string, string>> = {
  "'": 'unterminated string',
  '"': 'empty or unterminated header name',
  '/': 'unterminated comment',
};

function matchAt(pattern: RegExp, text: string, at: number): string | null {
  pattern.lastIndex = at;
  return pattern.exec(text)?.[0] ?? null;
}

function unquote(source: string): string {
  const quote = source.charAt(0);
  return source.slice(1, -1).replaceAll(quote + quote, quote);
}

function tokenAt(text: string, at: number): readonly [token: Token, length: number] {
  const position = at + 1;
  for (const [kind, pattern] of RULES) {
    const source = matchAt(pattern, text, at);
    if (source !== null)
      return [{ kind, text: kind === 'string' || kind === 'name' ? unquote(source) : source, position }, source.length];
  }
  const character = text.charAt(at);
  const reason = UNCLOSED[character] ?? `unexpected character ${JSON.stringify(character)}`;
  return [{ kind: 'error', text: reason, position }, text.length - at];
}

export function tokenize(text: string): readonly Token[] {
  const tokens: Token[] = [];
  for (let at = 0; at < text.length;) {
    const ignored = matchAt(IGNORED, text, at);
    if (ignored !== null) {
      at += ignored.length;
      continue;
    }
    const [token, length] = tokenAt(text, at);
    tokens.push(token);
    at += length;
  }
  return tokens;
}

/** Reads tokens in order. After the first failure it only returns the end, so a parser unwinds without exceptions. */
export class TokenReader {
  readonly #tokens: readonly Token[];
  readonly #end: Token;
  #next = 0;
  #failure: string | null = null;

  constructor(text: string) {
    this.#tokens = tokenize(text);
    this.#end = { kind: 'end', text: '', position: text.length + 1 };
  }

  get failure(): string | null {
    return this.#failure;
  }

  /** How many tokens have been read. */
  get taken(): number {
    return this.#next;
  }

  peek(): Token {
    return (this.#failure === null ? this.#tokens[this.#next] : undefined) ?? this.#end;
  }

  take(): Token {
    const token = this.peek();
    this.#next += 1;
    return token;
  }

  /** Takes the next token if it is one of these symbols or upper-case keywords. */
  accept<Text extends string>(...wanted: readonly Text[]): Text | null {
    const { kind, text } = this.peek();
    const upper = kind === 'word' || kind === 'symbol' ? text.toUpperCase() : null;
    const found = wanted.find((each) => each === upper) ?? null;
    if (found !== null) this.#next += 1;
    return found;
  }

  require(wanted: string): void {
    if (this.accept(wanted) === null) this.expected(`"${wanted}"`);
  }

  expected(what: string, { kind, text, position }: Token = this.peek()): void {
    const found = kind === 'end' ? 'the end' : JSON.stringify(text.slice(0, 32));
    this.fail(kind === 'error' ? text : `expected ${what} but found ${found}`, position);
  }

  fail(reason: string, position: number): void {
    this.#failure ??= `position ${position}: ${reason}`;
  }
}
