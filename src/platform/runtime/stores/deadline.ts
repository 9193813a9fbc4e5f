/** Ends a call to a store at its deadline or on its signal, whether or not the work behind it can be stopped. */
import { storeTimeoutMs } from '../../ports/index.ts';
import type { StoreCall, StoreError } from '../../ports/index.ts';

export type Failure = (kind: 'unreachable' | 'cancelled', cause: string) => StoreError;

/** The signal that `work` gets aborts when the call has failed in either way. */
export async function withDeadline<T>(
  call: StoreCall,
  bytes: number,
  failure: Failure,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  if (call.signal?.aborted === true) throw failure('cancelled', 'cancelled');
  const controller = new AbortController();
  const ended = new Promise<never>((_resolve, reject) =>
    controller.signal.addEventListener('abort', () => reject(controller.signal.reason)),
  );
  const timeoutMs = storeTimeoutMs(call, bytes);
  const timer = setTimeout(() => controller.abort(failure('unreachable', `no response in ${timeoutMs} ms`)), timeoutMs);
  const cancel = (): void => controller.abort(failure('cancelled', 'cancelled'));
  call.signal?.addEventListener('abort', cancel);
  try {
    return await Promise.race([ended, work(controller.signal)]);
  } finally {
    clearTimeout(timer);
    call.signal?.removeEventListener('abort', cancel);
  }
}
