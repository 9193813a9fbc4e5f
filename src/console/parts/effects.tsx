/** Shows what a change would delete, fail or stop, as the node has computed it. */
import type { VNode } from 'preact';
import { apiUrl, request } from '../state/api.ts';
import type { Api, Query, RequestError } from '../state/api.ts';
import { visible } from '../state/format.ts';
import { asRequestError, useLive } from '../state/live.ts';
import { Notice } from './basics.tsx';

export interface PreviewRequest {
  /** Below `/preview`. */
  readonly path: readonly string[];
  readonly query?: Query;
  readonly body?: unknown;
}

/** The node responds within 4 s. */
const TIMEOUT_MS = 8000;
const REFRESH_MS = 10_000;

const urlOf = ({ path, query }: PreviewRequest): string => apiUrl(['preview', ...path], query);
const optionsOf = ({ body }: PreviewRequest) => ({ method: 'POST', body, timeoutMs: TIMEOUT_MS });
const isRefusal = ({ status }: RequestError): boolean => status >= 400 && status < 429;
const notComputed = ({ message }: RequestError): Api<'Preview'> => ({
  effects: [],
  unknown: [`its effects: ${message}`],
});

export const isHarmless = ({ effects, unknown }: Api<'Preview'>): boolean => effects.length + unknown.length === 0;

/** Rejects only if the change would be refused. */
export function readPreview(change: PreviewRequest): Promise<Api<'Preview'>> {
  return request<Api<'Preview'>>(urlOf(change), optionsOf(change)).catch((error: unknown) => {
    const failure = asRequestError(error);
    if (isRefusal(failure)) throw failure;
    return notComputed(failure);
  });
}

export function Refusal({ reason }: { reason: string }): VNode {
  return <Notice tone="bad">This would be refused: {visible(reason)}</Notice>;
}

export function Effects({ effects, unknown }: Api<'Preview'>): VNode | null {
  if (isHarmless({ effects, unknown })) return null;
  return (
    <section class="effects" aria-label="Effects">
      {effects.length > 0 && (
        <ul>
          {effects.map(({ text, indirect }, at) => (
            <li key={at} class={indirect ? 'indirect' : undefined}>
              This {visible(text)}.
            </li>
          ))}
        </ul>
      )}
      {unknown.map((text) => (
        <Notice key={text} tone="warn">
          Could not work out {visible(text)}
        </Notice>
      ))}
    </section>
  );
}

/** For a form whose fields do not alter its change. It stays current while the form is open. */
export function useEffects(change: PreviewRequest | null): {
  /** Its effects are not shown yet, or it would be refused. */
  readonly isBlocked: boolean;
  readonly view: VNode | null;
} {
  const options = { ...(change && optionsOf(change)), costly: true };
  const { data, error } = useLive<Api<'Preview'>>(change && urlOf(change), REFRESH_MS, options);
  if (error !== null && isRefusal(error)) return { isBlocked: true, view: <Refusal reason={error.message} /> };
  if (error !== null) return { isBlocked: false, view: <Effects {...notComputed(error)} /> };
  if (change === null || data !== null) return { isBlocked: false, view: data && <Effects {...data} /> };
  return { isBlocked: true, view: <p class="muted">Working out what this affects…</p> };
}
