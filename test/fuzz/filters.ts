/** Message filters and delivery headers: text from users that the broker parses. */
import type { Random } from '../../raft/index.ts';
import { compileSqlFilter, compileTagFilter, HEADERS, invalidHeaders, textHeader } from '../../src/message/index.ts';
import { readAttributes } from '../../src/queue/engine/message/index.ts';
import { once, pick } from './dice.ts';
import { spoilAnywhere } from './mutate.ts';
import { Wrong } from './target.ts';
import type { Case, Target } from './target.ts';

const NOW = 1_900_000_000_000;
const FRAGMENTS =
  `( ) ' " % _ - + * / /* -- || , . 0x 9 1e9 9L a NOT NULL TRUE IS IN LIKE ESCAPE AND OR = <> < é 😀`.split(' ');
const SQL = [
  "a BETWEEN 1 AND 2 * b OR TAGS NOT IN ('x', 'y''s')",
  "NOT (c LIKE '%a_!%%' ESCAPE '!' AND \"d-e\" IS NOT NULL)",
  "-a % 3 >= 0x1F / 1.5e3 OR b IN (1, -2) OR c CONTAINS 'a' OR t = TRUE",
];
const MESSAGES = [
  [],
  Object.entries({ a: '1', b: '99999999999999999999', c: 'aa%', t: 'true', [HEADERS.tag]: 'x' }),
  Object.entries({ a: '', b: '1e999', c: 'a'.repeat(1000) }),
].map((entries) => entries.map(([key, text]) => textHeader(key, text)));

function textFrom(samples: readonly string[]): (random: Random) => Buffer {
  return (random) => {
    let text = pick(random, samples);
    while (once(random, 2)) {
      const at = random.below(text.length + 1);
      const fragment = pick(random, FRAGMENTS) + (once(random, 2) ? ' ' : '');
      text = text.slice(0, at) + fragment.repeat(once(random, 20) ? 2000 : 1) + text.slice(at + random.below(3));
    }
    return once(random, 4) ? spoilAnywhere(random, Buffer.from(text)) : Buffer.from(text);
  };
}

function filterCase(name: string, samples: readonly string[], compile: typeof compileSqlFilter): Case {
  return {
    name,
    make: textFrom(samples),
    run: (bytes) => {
      const filter = compile(bytes.toString());
      return filter.kind === 'invalid' ? 'refused' : `matches ${MESSAGES.filter(filter.matches).length}`;
    },
  };
}

function headerCase(key: string, samples: readonly string[]): Case {
  return {
    name: key,
    make: textFrom(samples),
    run: (value) => {
      const { dueAt, expiresAt, priority } = readAttributes([{ key, value }], NOW);
      if (![dueAt ?? 0, expiresAt ?? 0, priority].every(Number.isSafeInteger))
        throw new Wrong('an attribute is no integer');
      const fault = invalidHeaders([{ key, value }], NOW);
      if (fault?.startsWith(key) === false) throw new Wrong(`the refusal does not name the header: ${fault}`);
      return fault === null ? 'value' : 'refused';
    },
  };
}

export const filters: Target = {
  name: 'filters',
  about: 'SQL and tag filters, and the headers that control delivery',
  share: 4,
  weight: 1,
  hangSeconds: 5,
  cases: [
    filterCase('SQL', SQL, compileSqlFilter),
    filterCase('tags', ['x || y', '*'], compileTagFilter),
    headerCase(HEADERS.deliverAt, [String(NOW + 1), '2031-02-28T12:00:00.5+01:00']),
    headerCase(HEADERS.delay, ['1500', '1h 30.5m']),
    headerCase(HEADERS.ttl, ['1w']),
    headerCase(HEADERS.priority, ['4294967295']),
    headerCase(HEADERS.keys, ['a b c']),
  ],
};
