/**
 * Lets a watch or a read end at any moment. By itself, a generator notices an abort only while it waits, and `return()` only while
 * it does not, so it would keep its place and its request on the server.
 */
import { onAbort } from '../platform/ports/index.ts';
import { LogError } from './errors.ts';
import { abortError } from './pending-calls.ts';

/** `link` takes the caller's signal, and returns one that `return()` and `throw()` also abort. The generator calls it first. */
export function cancellable<Item>(
  generate: (link: (signal: AbortSignal | undefined) => AbortSignal) => AsyncGenerator<Item, void>,
): AsyncGenerator<Item, void> {
  type Result = IteratorResult<Item, void>;
  // oxlint-disable-next-line no-restricted-globals -- only the caller aborts it
  const ending = new AbortController();
  let unlisten: (() => void) | undefined;
  let unreported: LogError | null = null;
  let isReturned = false;
  const items = generate((signal) => {
    if (signal?.aborted === true) ending.abort(signal.reason);
    else if (signal !== undefined)
      unlisten = onAbort(signal, () => {
        unreported = abortError(signal);
        ending.abort(signal.reason);
        void finish();
      });
    return ending.signal;
  });
  const [next, finish, raise] = [items.next.bind(items), items.return.bind(items), items.throw.bind(items)];
  const onError = (error: unknown): Result => {
    unlisten?.();
    unreported = null;
    if (isReturned && error instanceof LogError && error.code === 'aborted') return { done: true, value: undefined };
    throw error;
  };
  const onResult = (result: Result): Result => {
    if (result.done !== true) return result;
    unlisten?.();
    return unreported === null ? result : onError(unreported);
  };
  const leave = (): void => {
    isReturned = true;
    unlisten?.();
    ending.abort('the iteration has ended');
  };
  items.next = () => next().then(onResult, onError);
  items.return = (value) => (leave(), finish(value));
  items.throw = (error: unknown) => (leave(), raise(error));
  return items;
}
