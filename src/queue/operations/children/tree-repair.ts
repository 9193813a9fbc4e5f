/** Finds the buried children below a waiting job, down its tree, for a retry of that job. It changes nothing. */
import { QUEUE_GROUP } from '../../engine/index.ts';
import type { StuckChildren, Subscription, Wait } from '../../engine/index.ts';
import { blameDamage, defineOnLeader, LEADERSHIP_LOST, ok, queueError } from '../../service/index.ts';
import type { LeaderCall, PartitionRef, Result } from '../../service/index.ts';
import type { Call, OperationContext } from '../operation.ts';
import { deniedChildren } from './access.ts';
import { answerStuck } from './answers.ts';
import type { Link } from './answers.ts';
import { currentPlace } from './places.ts';

const PARENTS_MAX = 20_000;
const PARENTS_AT_ONCE = 256;
const TOO_LARGE = queueError(
  'too-large',
  `the tree has more than ${PARENTS_MAX} waiting jobs: retry those further down`,
);
const UNKNOWN_QUEUE = queueError('unavailable', "a child's queue is not known on this node yet, or is being restored");

type Parent = Pick<Link, 'caller' | 'offset'>;
/** `idle`: the job is not waiting. */
type OpenWait =
  | ({ readonly kind: 'waiting' } & Pick<Wait, 'token' | 'knownAt' | 'onFailure' | 'batches'>)
  | { readonly kind: 'idle' };

export interface BuriedChildren {
  readonly target: PartitionRef;
  readonly offsets: readonly number[];
}

async function openWait({ waits }: Subscription, offset: number): Promise<OpenWait | null> {
  const found = await waits.find(offset);
  if (found === null) return null;
  if (found.wait === null || found.deadline === null) return { kind: 'idle' };
  const { token, knownAt, onFailure, batches } = found.wait;
  return { kind: 'waiting', token, knownAt, onFailure, batches };
}

export class TreeRepair {
  readonly #wait: LeaderCall<number, OpenWait>;
  readonly #stuck: LeaderCall<Link, StuckChildren>;

  constructor({ queues, engine, image }: OperationContext) {
    const define = <Request, Response>(
      method: string,
      serve: (subscription: Subscription, request: Request) => Promise<Response | null>,
    ): LeaderCall<Request, Response> =>
      defineOnLeader(
        queues.leaders,
        () => engine,
        method,
        async (leader, request: Request) => {
          const subscription = leader.subscription(QUEUE_GROUP);
          const response = subscription && (await serve(subscription, request));
          return response === null
            ? blameDamage(engine, leader.partition, LEADERSHIP_LOST, 'unavailable')
            : ok(response);
        },
      );
    this.#wait = define('repair-wait', openWait);
    this.#stuck = define('repair-stuck', (children, link: Link) => answerStuck(image(), children, link));
  }

  /** The caller needs read on each queue that it passes through, and write on those with buried children. */
  async buriedBelow(call: Call, root: Parent): Promise<Result<readonly BuriedChildren[]>> {
    const [parents, buried] = [[root], [] as BuriedChildren[]];
    for (let next = 0; next < parents.length;) {
      if (parents.length > PARENTS_MAX) return TOO_LARGE;
      const some = parents.slice(next, next + PARENTS_AT_ONCE);
      next += some.length;
      const results = await Promise.all(some.map((parent) => this.#visit(call, parent, parents, buried)));
      const error = results.find((result) => result.kind === 'error');
      if (error !== undefined) return error;
    }
    return ok(buried);
  }

  async #visit(call: Call, parent: Parent, parents: Parent[], buried: BuriedChildren[]): Promise<Result> {
    const found = await this.#wait(parent.caller, parent.offset);
    if (found.kind === 'error') return found;
    const wait = found.value;
    if (wait.kind === 'idle') return ok(null);
    const results = await Promise.all(
      wait.batches.map(async (batch): Promise<Result> => {
        const target = currentPlace(call.context.image(), batch, wait.knownAt);
        if (target === null || target === 'deleted') return target === null ? UNKNOWN_QUEUE : ok(null);
        const stuck = await this.#stuck(target, { ...parent, token: wait.token, first: batch.first, last: batch.last });
        if (stuck.kind === 'error') return stuck;
        const [offsets, { waiting }] = [wait.onFailure === 'bury' ? stuck.value.buried : [], stuck.value];
        if (offsets.length + waiting.length === 0) return ok(null);
        if (offsets.length > 0) buried.push({ target, offsets });
        for (const offset of waiting) if (parents.length <= PARENTS_MAX) parents.push({ caller: target, offset });
        const denial = offsets.length > 0 ? deniedChildren(call, 'write', batch.topic) : null;
        return deniedChildren(call, 'read', batch.topic) ?? denial ?? ok(null);
      }),
    );
    return results.find((result) => result.kind === 'error') ?? ok(null);
  }
}
