/**
 * Pages through the unfinished messages of a subscription, by partition and offset, and searches them.
 *
 * The leader filters, so only matches cross the network. A call examines a bounded number of messages and returns a cursor.
 */
import { HEADERS, headerText, readDeadLetter } from '../../message/index.ts';
import { hasFields } from '../../replication/rpc/index.ts';
import type { Subscription } from '../engine/index.ts';
import { LEADERSHIP_LOST, ok, payloadBytes, peekOffsets, withSubscription } from '../service/index.ts';
import type {
  LeaderCall,
  MessageId,
  MessageState,
  PeekedMessage,
  QueueError,
  Result,
  Source,
} from '../service/index.ts';
import type { Call, OperationContext } from './operation.ts';

interface Match {
  /** Default: any. */
  readonly state?: MessageState | undefined;
  /** Bytes in the key, the value or a header's value. */
  readonly contains?: Uint8Array | undefined;
  /** Only dead letters, and of those only the ones from this topic and group, if given. */
  readonly deadLetters?: Partial<Source> | undefined;
  /** With `deadLetters`: only those of these messages. */
  readonly origins?: { readonly partition: number; readonly offsets: readonly number[] } | undefined;
  /** With `deadLetters`. */
  readonly tag?: string | undefined;
  readonly appendedBefore?: number | undefined;
}

export interface BrowseOptions extends Match {
  /** From 1 to 1,000. */
  readonly max: number;
  /** Default: the first message. */
  readonly from?: MessageId | undefined;
}

export interface BrowsedPage {
  readonly messages: readonly PeekedMessage[];
  /** Null at the end. A page can be short or empty before that. */
  readonly next: MessageId | null;
}

interface ScanRequest extends Match {
  readonly group: string;
  readonly from: number;
  readonly max: number;
}

interface Scanned {
  readonly messages: readonly PeekedMessage[];
  readonly next: number | null;
  readonly bytesRead: number;
}

export const SCAN_MESSAGES = 1000;
/** The budget of one call. The scan that exceeds a byte limit is the last. */
const LIMITS = { scans: 100, bytesRead: 64 << 20, bytesReturned: 4 << 20 };

const bufferOf = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

function matches({ key, value, headers, appendedAt }: PeekedMessage, match: Match): boolean {
  const { contains, deadLetters, origins, tag, appendedBefore = Infinity } = match;
  if (deadLetters !== undefined) {
    const letter = readDeadLetter(headers);
    if (letter === null) return false;
    const { topic = letter.origin.topic, group = letter.group } = deadLetters;
    if (topic !== letter.origin.topic || group !== letter.group) return false;
    if (appendedAt >= appendedBefore || (tag !== undefined && tag !== headerText(headers, HEADERS.tag))) return false;
    const { partition, offset } = letter.origin;
    if (origins !== undefined && (origins.partition !== partition || !origins.offsets.includes(offset))) return false;
  }
  if (contains === undefined || contains.length === 0) return true;
  const wanted = bufferOf(contains);
  return [key, value, ...headers.map((header) => header.value)].some(
    (part) => part !== null && bufferOf(part).includes(wanted),
  );
}

/** Null if leadership was lost. */
async function scan(subscription: Subscription, request: ScanRequest): Promise<Scanned | null> {
  const { state, max } = request;
  // Listing by state would skip any number of other messages in one turn of the event loop.
  const listed = subscription.list(null, request.from, SCAN_MESSAGES);
  const inState = listed.filter((each) => each.state === (state ?? each.state)).map(({ offset }) => offset);
  const isSearch = request.deadLetters !== undefined || (request.contains?.length ?? 0) > 0;
  const read = await peekOffsets(subscription, isSearch ? inState : inState.slice(0, max));
  if (read === null) return null;
  const messages = read.filter((each) => each.state === (state ?? each.state) && matches(each, request)).slice(0, max);
  // If none could be read, those that were asked for have been finished in the meantime.
  const last = (messages.length === max ? messages : read).at(-1)?.offset ?? inState[0];
  const end = listed.length < SCAN_MESSAGES ? null : (listed.at(-1)?.offset ?? 0) + 1;
  const next = inState.find((offset) => offset > (last ?? -1)) ?? end;
  return { messages, next, bytesRead: read.reduce((sum, each) => sum + payloadBytes(each), 0) };
}

const isScanRequest = hasFields({
  group: (group) => typeof group === 'string',
  from: Number.isSafeInteger,
  max: Number.isSafeInteger,
});

export class Browser {
  readonly #scan: LeaderCall<ScanRequest, Scanned>;

  constructor(context: OperationContext) {
    this.#scan = context.queues.leaders.define<ScanRequest, Scanned>(
      'browse',
      async (partition, request) => {
        const found = await new Promise<Subscription | QueueError>((resolve, reject) =>
          withSubscription(context.engine, partition, { group: request.group }, resolve, reject),
        );
        if ('kind' in found) return found;
        const scanned = await scan(found, request);
        return scanned === null ? LEADERSHIP_LOST : ok(scanned);
      },
      isScanRequest,
    );
  }

  async page(
    { topic, group }: Pick<Call, 'topic' | 'group'>,
    options: BrowseOptions,
    scansMax = LIMITS.scans,
  ): Promise<Result<BrowsedPage>> {
    const { max, from = { partition: 0, offset: 0 }, ...match } = options;
    const { id: topicId, partitions } = topic;
    const messages: PeekedMessage[] = [];
    let { partition, offset } = from;
    let [scans, bytesRead, bytesReturned] = [0, 0, 0];
    while (partition < partitions.length) {
      const isSpent = scans >= scansMax || bytesRead >= LIMITS.bytesRead || bytesReturned >= LIMITS.bytesReturned;
      if (isSpent || messages.length === max) return ok({ messages, next: { partition, offset } });
      const scanned = await this.#scan(
        { topicId, partition },
        { ...match, group, from: offset, max: max - messages.length },
      );
      if (scanned.kind === 'error') return scanned;
      scans += 1;
      bytesRead += scanned.value.bytesRead;
      for (const message of scanned.value.messages) bytesReturned += payloadBytes(message);
      messages.push(...scanned.value.messages);
      [partition, offset] = scanned.value.next === null ? [partition + 1, 0] : [partition, scanned.value.next];
    }
    return ok({ messages, next: null });
  }
}
