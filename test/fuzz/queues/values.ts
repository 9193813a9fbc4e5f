/** Field values for requests to live queues. Most name something that exists, so that a request gets past the first check. */
import type { Random } from '../../../raft/index.ts';
import { QUEUE_CONFIGS } from '../../../src/cluster/metadata/index.ts';
import { planStruct } from '../../../src/kafka-wire/plan.ts';
import type { FieldPlan, StructPlan } from '../../../src/kafka-wire/plan.ts';
import type { ApiSchema } from '../../../src/kafka-wire/index.ts';
import { HEADERS } from '../../../src/message/index.ts';
import { anyText, noise, once, pick, signed } from '../dice.ts';

/** What one request is about. Responses supply receipts and ids for later requests. */
export interface Subject {
  readonly topic: string;
  readonly topicId: string;
  readonly group: string;
  readonly partition: number;
  readonly offset: number;
  readonly token: number;
  /** Of a half message, or the cursor of a redrive. */
  readonly id: string;
}

export const SOURCES = [
  ['jobs', ''],
  ['jobs.dlq', ''],
  ['ordered', ''],
  ['timers', ''],
  ['events', 'g'],
  ['events', 'h'],
  ['plain', ''],
  ['__half.p', ''],
  ['__delayed', ''],
  ['__consumer_offsets', ''],
] as const;

const TOPICS = [...SOURCES.map(([topic]) => topic), 'missing'];
export const ACTIONS: readonly string[] = [
  'purge',
  'cancel',
  'kick-buried',
  'kick-delayed',
  'subscribe-earliest',
  'subscribe-latest',
  'configure',
  'unsubscribe',
];
const STATES = ['', 'ready', 'delayed', 'acquired', 'buried', 'forwarding', 'uncommitted'];
const SETTINGS = [
  ...'-1 0 1 2 50 5000 2147483647 9007199254740991 true false topic bury drop none key strict group all'.split(' '),
  ...['reject', 'drop-head', '', '0s', '1ms,365d', 'a || b', "a = 'b'", 'NOT (n > 1)', '1h', '3650d', 'a b'],
];
const ODD_TEXTS = ['', ' ', '\0', '__proto__', '..', 'é'.repeat(128), 'x'.repeat(255), 'x'.repeat(4000)];
const ODD_LONGS = [-1, -2, 2 ** 31, 2 ** 32, 2 ** 46, Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER];
/** A longer wait is valid, but would only make the run wait. */
const WAIT_MS_MAX = 200;

export class Values {
  readonly #random: Random;
  readonly #subject: Subject;
  /** One field in this many ignores its meaning. */
  readonly #wildness: number;

  constructor(random: Random, subject: Subject) {
    this.#random = random;
    this.#subject = subject;
    this.#wildness = pick(random, [3, 10, 50]);
  }

  request({ request, versions, flexible }: ApiSchema): Record<string, unknown> {
    return this.#struct(planStruct(request, versions[1], flexible !== null, 'number'));
  }

  text(name: string): string {
    const random = this.#random;
    const usual = once(random, this.#wildness) ? null : this.#usualText(name);
    return usual ?? pick(random, [anyText(random), pick(random, ODD_TEXTS), pick(random, TOPICS), 'g']);
  }

  number(name: string, bits: 8 | 16 | 32 | 64): number {
    const random = this.#random;
    if (!once(random, this.#wildness)) return this.#usualNumber(name);
    const wild = bits === 64 && once(random, 2) ? pick(random, ODD_LONGS) : signed(random, bits === 64 ? 32 : bits);
    return /wait/i.test(name) ? Math.min(wild, WAIT_MS_MAX) : wild;
  }

  header(): { readonly key: string; readonly value: string } {
    const random = this.#random;
    return { key: pick(random, [...Object.values(HEADERS), 'a', 'n']), value: this.text('value') };
  }

  config(): { readonly name: string; readonly value: string } {
    const { key, type } = pick(this.#random, QUEUE_CONFIGS);
    if (key.endsWith('.topic')) return { name: key, value: pick(this.#random, TOPICS) };
    const value = type.kind === 'choice' ? pick(this.#random, type.values) : this.text('value');
    return { name: key, value };
  }

  #usualText(name: string): string | null {
    const random = this.#random;
    const { topic, group, id } = this.#subject;
    const nearby = id.replace(/\d+$/, String(this.number('count', 64)));
    const choices: Readonly<Record<string, readonly string[]>> = {
      topic: [topic],
      topicName: [topic],
      subscribedTopicNames: [topic],
      group: [group],
      groupId: [group || 'g'],
      groupsNames: [group || 'g'],
      memberId: ['m'],
      consumerId: ['', 'c'],
      transactionalId: ['p'],
      id: [id, id, nearby],
      cursor: [id, id, nearby],
      action: ACTIONS,
      operation: ['findJob'],
      state: STATES,
      filter: ["a = 'b'", 'TRUE'],
      value: [...SETTINGS, ...TOPICS],
    };
    return choices[name] === undefined ? null : pick(random, choices[name]);
  }

  #usualNumber(name: string): number {
    const random = this.#random;
    const { partition, offset, token } = this.#subject;
    if (name.startsWith('partition')) return partition;
    if (/offset$/i.test(name)) return offset;
    if (name === 'token') return token;
    if (name === 'action' || name === 'acknowledgeTypes') return random.below(6);
    if (name.endsWith('Epoch')) return pick(random, [0, 0, 1, 1, 2, -1]);
    if (name === 'shareAcquireMode') return random.below(2);
    if (name.endsWith('Bytes')) return pick(random, [1, 1 << 20]);
    if (/wait/i.test(name)) return pick(random, [0, 50]);
    return pick(random, name.endsWith('Ms') ? [-1, 1, 100, 1000, 30_000] : [1, 3, 100]);
  }

  #struct({ plain, tagged }: StructPlan): Record<string, unknown> {
    return Object.fromEntries([...plain, ...tagged].map((field) => [field.name, this.#field(field)]));
  }

  #field(field: FieldPlan): unknown {
    const random = this.#random;
    if (field.nullable && once(random, field.name.endsWith('Id') ? 20 : 2)) return null;
    if (!field.array) return this.#item(field);
    const isRare = ['configs', 'forgottenTopicsData', 'acknowledgementBatches'].includes(field.name);
    return Array.from({ length: pick(random, isRare ? [0, 0, 0, 1, 2] : [0, 1, 1, 1, 1, 3]) }, () => this.#item(field));
  }

  #item({ name, type }: FieldPlan): unknown {
    const random = this.#random;
    if (name === 'configs') return this.config();
    if (name === 'input' && !once(random, 4)) return Buffer.from(JSON.stringify({ jobId: this.text('jobId') }));
    if (name === 'headers') {
      const { key, value } = this.header();
      return { key, value: Buffer.from(value) };
    }
    if (type.kind === 'struct') return this.#struct(type.struct);
    if (type.scalar === 'string') return this.text(name);
    if (type.scalar === 'bool') return once(random, name === 'commit' ? 2 : 10);
    if (type.scalar === 'uuid') return this.#subject.topicId;
    if (type.scalar === 'bytes') return once(random, 2) ? Buffer.from('k1') : noise(random, random.below(40));
    return this.number(name, ({ int8: 8, int16: 16, int64: 64 } as const)[type.scalar as string] ?? 32);
  }
}
