/** Redrives dead letters in steps, and reports how many moved, were skipped or still wait. */
import type { Send, ShowProgress } from '../parts/confirmation.ts';
import type { Result } from '../parts/result.tsx';
import { apiUrl } from '../state/api.ts';
import type { Api } from '../state/api.ts';
import { count, counted } from '../state/format.ts';

/** @param selections by dead-letter queue, the fields that narrow the redrive to some of its messages */
export async function redrive(
  send: Send,
  selections: ReadonlyMap<string, object>,
  showProgress: ShowProgress,
): Promise<Result> {
  let [redriven, skipped, waiting] = [0, 0, 0];
  for (const [topic, only] of selections) {
    for (let cursor: string | null | undefined; cursor !== null;) {
      const step: Api<'Redriven'> = await send(apiUrl(['queues', topic, 'redrive']), {
        method: 'POST',
        body: { ...only, cursor },
      });
      redriven += step.redriven;
      skipped += step.skipped;
      waiting += step.waiting ?? 0;
      ({ cursor } = step);
      showProgress(`Redrove ${counted(redriven, 'message')}`);
    }
  }
  const done = `Redrove ${counted(redriven, 'message')}`;
  const left = skipped === 0 ? '' : `; skipped ${count(skipped)} that a consumer holds or whose origin is gone`;
  if (waiting > 0) {
    const text = `${counted(waiting, 'message')} ${waiting === 1 ? 'waits' : 'wait'} for room or for a leader, and will then move`;
    return { outcome: 'waiting', text: `${text}; this redrive released ${count(redriven)}${left}` };
  }
  if (redriven === 0) return { outcome: 'unchanged', text: `no dead letter could be redriven${left}` };
  return { outcome: skipped === 0 ? 'done' : 'partial', text: `${done}${left}` };
}
