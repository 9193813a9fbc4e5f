/**
 * Turns a RabbitMQ permission pattern into the literal names and prefixes that match exactly the same names, or says why there are none.
 *
 * RabbitMQ searches a name's bytes with PCRE, so a pattern without `^` matches anywhere. Only a subset of the syntax is read, and the rest
 * is refused. Names are never empty and have no line breaks, because RabbitMQ removes them.
 */
import type { Acl } from './acl.ts';

/** The empty prefix matches every name. */
export type NameMatch = Pick<Acl, 'name' | 'pattern'>;

export const NAME_PATTERN_LIMITS = { length: 1024, alternatives: 100 } as const;

/** `one` is `.`, `rest` is `.*`, and `repeat` is anything else followed by `*`. */
type Token = { readonly character: string } | 'start' | 'end' | 'one' | 'rest' | 'repeat';
/** A name matches if any of the sequences does. */
type Alternatives = readonly (readonly Token[])[];

const ESCAPABLE = /^[ -/:-@[-`{-~]$/;
const CLASS = /^(?:[A-Za-z\d]-[A-Za-z\d]|[\w./ ]|\\[.\-/])+-?$/;

class Inexpressible extends Error {}

function limited(alternatives: Alternatives): Alternatives {
  if (alternatives.length <= NAME_PATTERN_LIMITS.alternatives) return alternatives;
  throw new Inexpressible(`it has more than ${NAME_PATTERN_LIMITS.alternatives} alternatives`);
}

/** PCRE reads `[.a.]` as a POSIX collating element. */
function characterClass(text: string): Alternatives {
  if (!CLASS.test(text) || /^\..*\.$/.test(text)) throw new Inexpressible(`the class [${text}] is not supported`);
  return [...text.matchAll(/\\(.)|(.)(?:-(.))?/g)].flatMap(([item, escaped, first = escaped ?? '', last = first]) => {
    const [from, to] = [first.charCodeAt(0), last.charCodeAt(0)];
    if (from > to) throw new Inexpressible(`the range ${item} is out of order`);
    return Array.from({ length: to - from + 1 }, (_unused, at) => [{ character: String.fromCharCode(from + at) }]);
  });
}

/** Multiplies out groups, classes and `?`. */
class Expander {
  readonly #characters: readonly string[];
  #at = 0;

  constructor(pattern: string) {
    this.#characters = Array.from(pattern);
  }

  expand(): Alternatives {
    const all = this.#union();
    if (this.#at < this.#characters.length) throw new Inexpressible('a ) has no (');
    return all;
  }

  #take(character: string): boolean {
    const isNext = this.#characters[this.#at] === character;
    if (isNext) this.#at += 1;
    return isNext;
  }

  #union(): Alternatives {
    let all = this.#sequence();
    while (this.#take('|')) all = limited([...all, ...this.#sequence()]);
    return all;
  }

  #sequence(): Alternatives {
    let all: Alternatives = [[]];
    while (!['|', ')', undefined].includes(this.#characters[this.#at])) {
      const tails = this.#quantified();
      all = limited(all.flatMap((head) => tails.map((tail) => [...head, ...tail])));
    }
    return all;
  }

  #quantified(): Alternatives {
    const first = this.#characters[this.#at] ?? '';
    const atom = this.#atom();
    const quantifier = ['?', '*', '+'].find((each) => this.#take(each));
    if (quantifier === undefined) return atom;
    // After a character of several bytes, it would repeat only the last byte.
    if (first === '^' || first === '$' || first > '~')
      throw new Inexpressible(`${first}${quantifier} is not supported`);
    // A lazy quantifier matches the same names.
    this.#take('?');
    if (quantifier === '?') return [[], ...atom];
    const more = first === '.' ? 'rest' : 'repeat';
    return quantifier === '*' ? [[more]] : atom.map((once) => [...once, more]);
  }

  #atom(): Alternatives {
    const character = this.#characters[this.#at++] ?? '';
    if (character === '(') return this.#group();
    if (character === '[') return this.#class();
    if (character === '\\') return this.#escape();
    if ('?*+{'.includes(character)) throw new Inexpressible(`this use of ${character} is not supported`);
    const special = ({ '^': 'start', $: 'end', '.': 'one' } as const)[character];
    return [[special ?? { character }]];
  }

  #group(): Alternatives {
    if (this.#take('?') && !this.#take(':')) throw new Inexpressible('lookarounds and options are not supported');
    const all = this.#union();
    if (!this.#take(')')) throw new Inexpressible('a ( has no )');
    return all;
  }

  #class(): Alternatives {
    const end = this.#characters.indexOf(']', this.#at);
    if (end < 0) throw new Inexpressible('a [ has no ]');
    const text = this.#characters.slice(this.#at, end).join('');
    this.#at = end + 1;
    return limited(characterClass(text));
  }

  #escape(): Alternatives {
    const character = this.#characters[this.#at++] ?? '';
    if (character === 'd') return characterClass('0-9');
    if (!ESCAPABLE.test(character)) throw new Inexpressible(`\\${character} is not supported`);
    return [[{ character }]];
  }
}

/** Null: only the empty name matches. */
function matchOf(sequence: readonly Token[]): NameMatch | null {
  const tokens = [...sequence];
  let isClosed = false;
  for (; tokens.at(-1) === 'end'; tokens.pop()) isClosed = true;
  if (tokens.at(-1) === 'rest') isClosed = false;
  // With an open end, whatever may be absent there makes no difference.
  if (!isClosed) while (tokens.at(-1) === 'rest' || tokens.at(-1) === 'repeat') tokens.pop();
  let isAnchored = false;
  for (; tokens[0] === 'start'; tokens.shift()) isAnchored = true;
  if (tokens.length === 0 && isAnchored && isClosed) return null;
  if (tokens.length === 0 || (tokens.length === 1 && tokens[0] === 'one' && !isClosed))
    return { name: '', pattern: 'prefixed' };
  if (!isAnchored) throw new Inexpressible('it matches anywhere in a name; start each alternative with ^');
  const characters = tokens.map((token) => {
    if (typeof token === 'object') return token.character;
    throw new Inexpressible(
      token === 'one'
        ? '. matches any character; write \\. for a dot, or end a prefix with .*'
        : 'ACLs match only whole names and prefixes',
    );
  });
  return { name: characters.join(''), pattern: isClosed ? 'literal' : 'prefixed' };
}

/** A string says why the pattern cannot be expressed. As in RabbitMQ, the empty pattern matches nothing. */
export function namesOfPattern(pattern: string): readonly NameMatch[] | string {
  if (pattern.length > NAME_PATTERN_LIMITS.length) return `it has more than ${NAME_PATTERN_LIMITS.length} characters`;
  if (/[\p{Cc}\p{Cs}\ufffd]/u.test(pattern)) return 'it contains a control character or invalid Unicode';
  try {
    const matches = pattern === '' ? [] : new Expander(pattern).expand().flatMap((each) => matchOf(each) ?? []);
    return [...new Map(matches.map((each) => [`${each.pattern} ${each.name}`, each])).values()];
  } catch (error) {
    if (error instanceof Inexpressible) return error.message;
    throw error;
  }
}

/** The inverse of {@link namesOfPattern}. */
export function patternOfNames(matches: readonly NameMatch[]): string {
  const alternatives = matches.map(
    ({ name, pattern }) => `^${name.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&')}${pattern === 'literal' ? '$' : '.*'}`,
  );
  return [...new Set(alternatives)].sort().join('|');
}
